import { MeshPeers } from '@kvstore/bus';
import { eventually, MemoryDisk } from '@kvstore/testing';
import { encodeUtf8 } from '@kvstore/std';
import { persistPeers, readPeers } from './peers-file.ts';

const endpoint = { host: '10.0.0.2', port: 4300 };
const log = { event: () => undefined };

test('the peers that a node learns are remembered at its next start', async () => {
  const disk = new MemoryDisk();
  const nodes = async () => (await readPeers(disk)).endpoints;
  expect(await readPeers(disk)).toEqual({ cluster: undefined, endpoints: new Map() });
  const peers = new MeshPeers('node-1');
  const own = { host: '0.0.0.0', port: 4_300 };
  persistPeers({ cluster: 'dev', peers, ownEndpoint: own }, disk, log);
  peers.recordReached('node-2', endpoint);
  peers.recordReached('node-3', { host: '::1', port: 1 });
  await eventually('both are kept', async () => (await nodes()).size === 3);
  expect(await readPeers(disk)).toEqual({
    cluster: 'dev',
    endpoints: new Map([['node-1', own], ...peers.endpoints]),
  });
  peers.markDeparted('node-3');
  await eventually('one has left', async () => (await nodes()).size === 2);
  expect(await nodes()).toEqual(
    new Map([
      ['node-1', own],
      ['node-2', endpoint],
    ]),
  );
});

test.each([
  '',
  '{',
  '7',
  'null',
  '{"nodes":{"node-2":1,"Not A Name":"10.0.0.1:1","node-3":"nowhere"}}',
  '{"nodes":7}',
])('a damaged file such as %j yields no peers', async (text) => {
  const disk = new MemoryDisk();
  const file = await disk.create('peers.json');
  await file.write(0, encodeUtf8(text));
  await file.close();
  expect((await readPeers(disk)).endpoints.size).toBe(0);
});

test('a binary file yields no peers', async () => {
  const disk = new MemoryDisk();
  const file = await disk.create('peers.json');
  await file.write(0, Uint8Array.of(0x7b, 0xc3, 0x28, 0x7d));
  await file.close();
  expect((await readPeers(disk)).endpoints.size).toBe(0);
});
