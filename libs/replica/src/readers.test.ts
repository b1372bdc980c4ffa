import { type NodeId, nodeId } from '@kvstore/std';
import { VirtualTime } from '@kvstore/testing';
import { Readers } from './readers.ts';

test('reads are reported at once, then once a second, and to a new leader while they are recent', () => {
  const [n1, n2] = [nodeId('node-1'), nodeId('node-2')];
  const time = new VirtualTime();
  const reported: NodeId[] = [];
  const readers = new Readers(time, (leader) => reported.push(leader));
  readers.heardLeader(n1);
  expect(reported).toEqual([]);
  readers.read();
  readers.read();
  readers.heardLeader(n1);
  expect(reported).toEqual([n1]);
  time.goTo(time.nowMs + 1_000);
  readers.read();
  readers.heardLeader(n2);
  time.goTo(time.nowMs + 2_000);
  readers.heardLeader(n1);
  expect(reported).toEqual([n1, n1, n2]);
});
