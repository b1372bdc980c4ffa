/**
 * A cluster of one process for each node: the same guarantees, data and commands as with a process
 * for each service.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, longTest, some } from '@kvstore/testing';
import { Cluster } from '../support/cluster.ts';
import { Counter } from '../support/workloads/counter.ts';
import { root } from '../support/member.ts';
import { optionalFeatures, useOptionalFeatures } from '../support/clusters/optional-features.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const NODES = ['--layout', 'nodes'];

const directory = directoryForEachTest();

const BUSES = [
  ['joined directly', 0],
  ['over nats-servers', 1],
] as const;

test.each(some(BUSES, 1))(
  '%s: nothing is lost or applied twice, whichever node is killed',
  async (_, nats) => {
    const cluster = await Cluster.start({
      dataDir: directory.path,
      args: [...NODES, '--no-restart', '--nats', String(nats)],
    });
    expect(cluster.names('node', 'nats')).toHaveLength(3 + nats);
    expect(cluster.file.processes).toHaveLength(3 + nats);
    const counter = new Counter(cluster);
    await counter.advance();
    for (const node of [await cluster.leader(), ...cluster.names('nats')]) {
      await cluster.kill(node);
      if (!node.startsWith('nats')) await counter.advance();
      await cluster.startAgain(node);
      await cluster.untilReady();
      await counter.advance();
    }
    await cluster.untilEqual();
    cluster.expectNothingForbidden();
    expect(await cluster.stop()).toBe(0);
  },
);

longTest()(
  'a node serves every metric of the processes that it stands for, each once',
  async () => {
    const cluster = await Cluster.start({
      dataDir: join(directory.path, 'data'),
      args: [...NODES, '--nodes', '1', '--nats', '1'],
      env: await optionalFeatures(directory.path),
    });
    await useOptionalFeatures(cluster.http[0] as string);
    const sections = readFileSync(join(root, 'docs/reference/metrics.md'), 'utf8').split('\n## ');
    const expected = sections
      .filter((section) => !section.startsWith('Backup'))
      .flatMap((section) => [...section.matchAll(/^\| `(\w+)`/gm)].map(([, name]) => name))
      // These metrics exist only with TLS, a witness, gateway threads or several nats-servers.
      .filter(
        (name) =>
          !/^kvstore_(tls_|gateway_failover_|gateway_thread_connections|nats_server_failing)/.test(
            name ?? '',
          ),
      );
    expect(expected.length).toBeGreaterThan(100);
    let page = '';
    let served: (string | undefined)[] = [];
    const missing = () => expected.filter((name) => !served.includes(name));
    await eventually(
      () => `the node serves ${missing().join(', ')}`,
      async () => {
        page = await cluster.metrics('node-1');
        served = [...page.matchAll(/^# TYPE (\w+)/gm)].map(([, name]) => name);
        return missing().length === 0;
      },
    );
    expect(served.toSorted()).toEqual([...new Set(served)].toSorted());
    expect(page).toContain('nodejs_eventloop_utilization_ratio{thread="consensus"}');
  },
);

longTest()('one data directory serves both layouts', async () => {
  const { path: dataDir } = directory;
  for (const [round, args] of [[], NODES, []].entries()) {
    const cluster = await Cluster.start({ dataDir, args });
    const [http] = cluster.http as readonly [string];
    for (let before = 0; before < round; before++) {
      const answer = await fetch(`${http}/api/v1/keys/round-${before}`);
      expect(await answer.text()).toContain(`value ${before}`);
    }
    const put = { method: 'PUT', body: `value ${round}` };
    expect((await fetch(`${http}/api/v1/keys/round-${round}`, put)).status).toBe(201);
    expect(await cluster.stop()).toBe(0);
  }
});

test('nodes come and go, each with its gateway', async () => {
  const cluster = await Cluster.start({ dataDir: directory.path, args: NODES });
  const [first] = cluster.http as readonly [string];
  await fetch(`${first}/api/v1/keys/a`, { method: 'PUT', body: '1' });
  expect(await cluster.command('add')).toMatchObject({
    code: 0,
    output: expect.stringContaining('node-4 is a voter') as string,
  });
  expect(cluster.http).toHaveLength(4);
  await eventually('the new gateway serves', async () => {
    const answer = await fetch(`${cluster.http[3]}/api/v1/keys/a`).catch(() => undefined);
    return answer?.status === 200;
  });
  const watch = await fetch(`${first}/api/v1/watch/?key=a`);
  expect(await cluster.command('remove', 'node-1')).toMatchObject({ code: 0 });
  expect(await watch.text()).toContain('the gateway is stopping');
  expect(cluster.names('node')).toEqual(['node-2', 'node-3', 'node-4']);
  await cluster.untilReady();
  expect((await fetch(`${cluster.http[0]}/api/v1/keys/a`)).status).toBe(200);
  const refused = await cluster.command('add', 'gateway');
  expect(refused).toMatchObject({
    code: 1,
    output: expect.stringContaining('every node') as string,
  });
});
