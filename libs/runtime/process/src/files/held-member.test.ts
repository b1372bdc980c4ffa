import { mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { NodeDisk } from '@kvstore/disk';
import { nodeId } from '@kvstore/std';
import { DataDirectory } from './data-directory.ts';
import { withStoredMember } from './held-member.ts';
import { writePeers } from './peers-file.ts';

const PEERS = ['node-1=kv-0:4300', 'node-2=kv-1:4300', 'node-3=kv-2:4300'];
let dataDir: string;

beforeEach(() => void (dataDir = mkdtempSync(join(tmpdir(), 'kvstore-held-'))));
afterEach(() => rmSync(dataDir, { recursive: true }));

async function begin(node: string): Promise<DataDirectory> {
  const path = join(dataDir, node, 'consensus');
  mkdirSync(path, { recursive: true });
  return DataDirectory.open(new NodeDisk(path), path, { cluster: 'dev', node: nodeId(node) });
}

/** Released versions did not record `linkAddress`. */
async function hold(node: string, linkAddress?: string): Promise<void> {
  await (await begin(node)).recordFoundedCluster('id', {});
  const known = { cluster: 'dev', endpoints: new Map(), linkAddress };
  await writePeers(new NodeDisk(join(dataDir, node)), known);
}

const start = () =>
  withStoredMember(
    { nodeId: 'node-1', peers: PEERS, linkAddress: 'kv-0', dataDir },
    { event() {} },
  );

test.each([undefined, 'kv-0', 'kv-7'])(
  'a node runs as the member that it holds, which last ran at %s',
  async (linkAddress) => {
    await hold('node-4', linkAddress);
    const peers = ['node-4=kv-0:4300', ...PEERS.slice(1)];
    expect(await start()).toMatchObject({ nodeId: 'node-4', peers });
  },
);

test('an empty folder that an earlier version began beside the member does not count', async () => {
  await Promise.all([hold('node-4'), begin('node-1')]);
  expect((await start()).nodeId).toBe('node-4');
});

test('a member stays with its volume when peers moves its name', async () => {
  await hold('node-2', 'kv-0');
  const peers = ['node-2=kv-0:4300', 'node-3=kv-2:4300'];
  expect(await start()).toMatchObject({ nodeId: 'node-2', peers });
});

test.each<[string, () => Promise<unknown>]>([
  ['is empty', async () => undefined],
  ['has a node that never was a member', () => begin('node-4')],
  ['has its own member and a former one', () => Promise.all([hold('node-1'), hold('node-4')])],
  ['is shared', () => hold('node-2', 'kv-1')],
  ['is shared, with a former member', () => Promise.all([hold('node-2'), hold('node-0', 'kv-0')])],
  [
    'has a member that was moved aside',
    () => hold('node-4').then(() => renameSync(join(dataDir, 'node-4'), join(dataDir, 'old'))),
  ],
])('peers names the node when the directory %s', async (_name, prepare) => {
  await prepare();
  expect(await start()).toMatchObject({ nodeId: 'node-1', peers: PEERS });
});

test('a node does not guess between several members', async () => {
  await Promise.all([hold('node-4'), hold('node-5')]);
  await expect(start()).rejects.toThrow('holds the members node-4, node-5');
});
