/** Tests the limit on range reads in flight to storages. The test decides when each request is answered. */
import { setImmediate } from 'node:timers/promises';
import {
  type Bus,
  BusError,
  ConsensusOperation,
  encodeQueryReply,
  encodeReadIndexReply,
  FrameCodec,
  FrameKind,
  ReadStatus,
  Subjects,
} from '@kvstore/contract';
import type { Query } from '@kvstore/state-machine';
import { crash, logIndex, type NodeId, nodeId, revision, term } from '@kvstore/std';
import { eventually, range, VirtualTime } from '@kvstore/testing';
import type { AccessView } from './access-view.ts';
import { Reader, type ReaderOptions } from './reader.ts';
import type { Routing } from './routing.ts';
import { StorageReads, type StorageReadsOptions } from './storage-reads.ts';
import { waitingQuery } from './waiting-read.ts';

const [home, other] = [nodeId('node-1'), nodeId('node-2')];
const subjects = new Subjects('test', 'g0');
const codec = (role: 'gateway' | 'storage' | 'consensus'): FrameCodec =>
  new FrameCodec({
    cluster: 'test',
    group: 'g0',
    secret: new Uint8Array(32),
    sender: { role, name: home, incarnation: 1 },
  });
/** The shortest result: the revision does not exist yet. */
const FUTURE = Uint8Array.of(5);

function startBus() {
  const sent: { readonly subject: string; answer(status: ReadStatus): void }[] = [];
  const rounds = { count: 0 };
  const request = (subject: string) =>
    new Promise((resolve) => {
      if (subject === subjects.consensus(home, ConsensusOperation.readIndex)) {
        rounds.count += 1;
        const body = encodeReadIndexReply({ kind: 'granted', index: logIndex(1) });
        resolve(codec('consensus').seal(FrameKind.readIndexReply, term(1), body));
        return;
      }
      const answer = (status: ReadStatus): void => {
        const body = encodeQueryReply({ status, revision: revision(1), result: FUTURE });
        resolve(codec('storage').seal(FrameKind.queryReply, term(0), body));
      };
      sent.push({ subject, answer });
    });
  const routing = {
    term: term(1),
    leader: home,
    home,
    storagesByPreference: () => [home, other],
    recordSuccess() {},
    recordFailure() {},
    isLocalStorage: (storage: NodeId) => storage === home,
  };
  const options: StorageReadsOptions = {
    bus: { request } as unknown as Bus,
    frames: codec('gateway'),
    subjects,
    batchLimits: { readsMax: 1 } as StorageReadsOptions['batchLimits'],
    routing: routing as unknown as Routing,
    clock: new VirtualTime(),
    access: { revision: 0 } as AccessView,
    onFatal: (error) => {
      throw error;
    },
  };
  return { sent, rounds, options };
}

function start({ sent, options } = startBus()) {
  const reads = new StorageReads(options, { retryLater() {}, onBacklogSent() {} });
  const ask = (query: Query, count = 1) => {
    const how = { consistency: { kind: 'eventual' }, minRevision: undefined } as const;
    const waiting = Array.from({ length: count }, () => waitingQuery(query, how, 5_000, () => {}));
    reads.send(waiting, logIndex(0));
    return waiting;
  };
  return { sent, ask };
}

test('32 ranges are sent at a time, and each answer makes room for one that still waits', async () => {
  const { sent, ask } = start();
  const ranges = ask(range(), 40);
  expect(sent).toHaveLength(32);
  for (const late of ranges.slice(32, 35)) late.settled = true;
  for (let n = 0; n < 37; n++) {
    await eventually('a range is sent', () => sent.length === Math.min(37, 32 + n));
    sent[n]!.answer(ReadStatus.served);
  }
  await eventually('all are answered', () => ranges.every(({ settled }) => settled));
  expect(sent).toHaveLength(37);
});

test('other queries, and a range that waits for a future revision, do not wait for their turn', () => {
  const { sent, ask } = start();
  ask(range({ at: { revision: revision(9), logTime: undefined } }), 40);
  ask(range(), 40);
  ask({ kind: 'access' });
  expect(sent).toHaveLength(40 + 32 + 1);
});

test('ranges that wait are not sent to a storage that lagged on another range', async () => {
  const { sent, ask } = start();
  ask(range(), 34);
  sent[0]!.answer(ReadStatus.behind);
  sent[1]!.answer(ReadStatus.behind);
  await eventually('the rest is sent', () => sent.length === 34);
  const elsewhere = subjects.storage(other, 'read');
  expect(sent.slice(32).map(({ subject }) => subject)).toEqual([elsewhere, elsewhere]);
});

test.each([
  ['a range at the own storage does not count', range(), home, []],
  ['a range at another storage counts', range(), other, [other]],
  ['another query at the own storage counts', { kind: 'access' } as const, home, [home]],
])('the timeout of %s for the breaker', async (_, query, storage, expected) => {
  const started = startBus();
  const { bus, routing } = started.options;
  const failed: NodeId[] = [];
  bus.request = () => Promise.reject(new BusError('TIMEOUT', 'no answer'));
  routing.storagesByPreference = () => [storage];
  routing.recordFailure = (node) => void failed.push(node);
  start(started).ask(query);
  await setImmediate();
  expect(failed).toEqual(expected);
});

test('ranges share the round that starts when those of the round before are sent', async () => {
  const { sent, rounds, options } = startBus();
  // No sweep runs.
  const timers = {
    endOfTurn: (run: () => void) => queueMicrotask(run),
    after: () => ({ cancel() {} }),
  };
  const limits = { waitingReadsMax: 100, waitingQueriesMax: 100 };
  const reader = new Reader({ ...options, ...limits, timers } as unknown as ReaderOptions);
  const ask = async (
    query: Query,
    count: number,
    kind: 'linearizable' | 'eventual' = 'linearizable',
  ) => {
    const how = { consistency: { kind }, minRevision: undefined };
    for (let n = 0; n < count; n++) reader.query(query, how, 5_000).catch(crash);
    await setImmediate();
  };
  const answer = async (place: number) => {
    sent[place]!.answer(ReadStatus.served);
    await setImmediate();
  };

  await ask(range(), 34);
  await ask(range(), 1);
  expect([rounds.count, sent.length]).toEqual([1, 32]);
  await ask({ kind: 'access' }, 1);
  expect([rounds.count, sent.length]).toEqual([2, 33]);

  await ask(range(), 1);
  await ask(range(), 5, 'eventual');
  await ask(range(), 1);
  await answer(0);
  await answer(1);
  expect(rounds.count).toBe(2);
  await answer(2);
  expect(rounds.count).toBe(3);
  reader.stop();
});
