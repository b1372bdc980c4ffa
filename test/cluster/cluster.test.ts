/**
 * The cluster as separate processes over a real nats-server. Killing any process loses nothing, and
 * the others keep serving. Writes are numbered, so that a lost or duplicated write is detected.
 */
import { existsSync, statSync, truncateSync } from 'node:fs';
import { eventually } from '@kvstore/testing';
import { Cluster } from '../support/cluster.ts';
import { Counter } from '../support/workloads/counter.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const directory = directoryForEachTest();

test('eight processes lose nothing and apply nothing twice, whichever of them is killed', async () => {
  const cluster = await Cluster.start({
    dataDir: directory.path,
    args: ['--no-restart'],
  });
  expect(cluster.file.processes).toHaveLength(8);
  const counter = new Counter(cluster);
  await counter.advance();

  let idle = '';
  // A resting leader announces itself only once a second, so its loss is first noticed through an
  // unanswered request.
  await eventually('nothing is under way', async () => {
    // The leader is looked up each time, because it may change on a busy machine.
    idle = await cluster.leader();
    return (await cluster.metric(idle, 'kvstore_raft_is_resting')) === 1;
  });

  const victims = [
    [idle],
    [cluster.names('consensus').find((name) => name !== 'consensus-1') as string],
    ...cluster.names('storage').map((name) => [name]),
    cluster.names('gateway'),
    cluster.names('nats'),
    cluster.names('consensus', 'storage'),
  ];
  for (const names of victims) {
    await cluster.kill(...names);
    const everything = names.length > 1 || /gateway|nats/.test(names[0] ?? '');
    if (!everything) await counter.advance();
    await cluster.startAgain(...names);
    await cluster.untilReady();
    await counter.advance();
  }
  await cluster.untilEqual();
  expect(await cluster.stop()).toBe(0);
});

test('the logs of running processes are rotated, and logging continues in the new files', async () => {
  const cluster = await Cluster.start({
    dataDir: directory.path,
    layout: 'nodes',
    args: ['--nodes', '1', '--nats', '1', '--no-restart'],
  });
  const logs = ['node-1', 'nats-1'].map((name) => cluster.member(name).log);
  const fullBytes = 16 * 1024 * 1024;
  for (const log of logs) truncateSync(log, fullBytes);
  await eventually('rotated', () => logs.every((log) => existsSync(`${log}.1`) && existsSync(log)));
  cluster.expectAllRun();
  expect(await cluster.stop()).toBe(0);
  for (const log of logs) {
    expect(statSync(`${log}.1`).size).toBeGreaterThanOrEqual(fullBytes);
    expect(statSync(log).size).toBeGreaterThan(0);
    expect(statSync(log).size).toBeLessThan(fullBytes);
  }
});
