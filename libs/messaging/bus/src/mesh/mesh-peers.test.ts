import { MeshPeers } from './mesh-peers.ts';

test('both addresses of each peer are tried, even if two peers are dialled in turn', () => {
  const peers = new MeshPeers('a');
  for (const name of ['b', 'c']) {
    peers.recordReached(name, { host: `old-${name}`, port: 1 });
    peers.recordReported(name, { host: `new-${name}`, port: 1 });
  }
  const hosts = ['b', 'c', 'b', 'c'].map((name) => peers.nextEndpoint(name)?.host);
  expect(hosts).toEqual(['new-b', 'new-c', 'old-b', 'old-c']);
});
