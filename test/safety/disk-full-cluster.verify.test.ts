/** Full disks in a cluster: leadership goes where there is room, and stays where it is when there is none anywhere. */
import { mkdirSync, rmSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { Cluster, killLeftoverClusters, LAYOUTS } from '../support/cluster.ts';
import { replace, startReleased } from '../releases/upgrades/mixed-cluster.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { fillDisk, mountTmpfs } from '../support/host/tmpfs.ts';

const VALUE = Buffer.alloc(100_000, 1);

let directory: ReturnType<typeof temporaryDirectory>;
let mounts: { unmount(): void }[] = [];

beforeEach(() => {
  directory = temporaryDirectory();
});
afterEach(async () => {
  await killLeftoverClusters();
  for (const each of mounts) each.unmount();
  mounts = [];
  directory.remove();
});

function giveSmallDisks(...nodes: readonly string[]): void {
  for (const node of nodes) {
    const path = join(directory.path, node);
    mkdirSync(path);
    mounts.push(mountTmpfs(path, 'size=64m'));
  }
}

const ballastOf = (node: string): string => join(directory.path, node, 'ballast');

async function put(cluster: Cluster, key: string): Promise<number> {
  const url = `${cluster.http[0]}/api/v1/keys/${key}`;
  return (await fetch(url, { method: 'PUT', body: VALUE })).status;
}

test('a leader with a full disk hands over before a write fails, also with processes of the newest release', async () => {
  giveSmallDisks('node-1');
  const current = ['gateway-1', 'consensus-1', 'consensus-2', 'storage-1', 'storage-2'];
  const cluster = await startReleased(directory.path, { gateways: 1 });
  await replace(cluster, 'current', ...current);
  await cluster.untilReady();
  await cluster.untilEqual();
  expect(await cluster.command('transfer', 'node-1')).toMatchObject({ code: 0 });
  await fillDisk(ballastOf('node-1'));
  const answers = new Set<number>();
  for (let i = 0; i < 400; i++) answers.add(await put(cluster, `key-${i}`));
  expect([...answers]).toEqual([201]);
  const [group] = (await cluster.status()).groups;
  expect(group?.leader).not.toBe('node-1');
  expect(cluster.log('consensus-1')).toContain('the disk of this leader is full');
  cluster.expectNothingForbidden();
  cluster.expectAllRun();
});

test('when all disks are full, the leader does not change, and writes resume when there is space', async () => {
  const nodes = ['node-1', 'node-2', 'node-3'];
  giveSmallDisks(...nodes);
  const cluster = await Cluster.start({ dataDir: directory.path, args: LAYOUTS.nodes });
  for (const node of nodes) await fillDisk(ballastOf(node));
  await eventually('writes are refused', async () => (await put(cluster, 'key')) === 503);
  const term = async () => (await cluster.status()).groups[0]?.term;
  // The disks fill up one after the other, within a second or two.
  await pause(5_000);
  const before = await term();
  for (let i = 0; i < 20; i++) {
    expect(await put(cluster, 'key')).toBe(503);
    await pause(250);
  }
  expect(await term()).toBe(before);
  for (const node of nodes) rmSync(ballastOf(node));
  await eventually('writes go on', async () => (await put(cluster, 'key')) === 200);
});
