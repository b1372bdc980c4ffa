import { logIndex, type NodeId, nodeId, revision } from '@kvstore/std';
import { VirtualTime } from '@kvstore/testing';
import { FREQUENT_READS, Readers } from './readers.ts';

const [n1, n2] = [nodeId('node-1'), nodeId('node-2')];
const WATCH = { index: logIndex(0), revision: revision(7) };
const EVENTUAL = { index: logIndex(0), revision: revision(0) };
const LINEARIZABLE = { index: logIndex(3), revision: revision(7) };

function readersUnder(leader: NodeId) {
  const time = new VirtualTime();
  const reported: NodeId[] = [];
  const readers = new Readers(time, (to) => reported.push(to));
  readers.recordLeader(leader);
  return { time, reported, readers };
}

test('a watch is reported at once, then once a second, and to a new leader while it is recent', () => {
  const { time, reported, readers } = readersUnder(n1);
  expect(reported).toEqual([]);
  readers.recordRead(WATCH);
  readers.recordRead(WATCH);
  readers.recordLeader(n1);
  expect(reported).toEqual([n1]);
  time.goTo(time.nowMs + 1_000);
  readers.recordRead(WATCH);
  readers.recordLeader(n2);
  time.goTo(time.nowMs + 2_000);
  readers.recordLeader(n1);
  expect(reported).toEqual([n1, n1, n2]);
});

test('eventual reads are reported only when they are frequent', () => {
  const { time, reported, readers } = readersUnder(n1);
  for (let second = 0; second < 5; second++) {
    time.goTo(time.nowMs + 1_000);
    for (let read = 1; read < FREQUENT_READS; read++) readers.recordRead(EVENTUAL);
  }
  expect(reported).toEqual([]);
  readers.recordRead(EVENTUAL);
  expect(reported).toEqual([n1]);
});

test('linearizable reads are never reported', () => {
  const { reported, readers } = readersUnder(n1);
  for (let read = 0; read <= FREQUENT_READS; read++) readers.recordRead(LINEARIZABLE);
  expect(reported).toEqual([]);
});
