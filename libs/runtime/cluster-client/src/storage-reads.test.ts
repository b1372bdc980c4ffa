/** Tests how queries take turns at storages. The test decides when each request is answered. */
import { setImmediate } from 'node:timers/promises';
import type { FrameCodec } from '@kvstore/contract';
import {
  type Bus,
  BusError,
  ConsensusOperation,
  encodeQueryReply,
  encodeReadIndexReply,
  FrameKind,
  LEVEL_FLOOR,
  ReadStatus,
} from '@kvstore/contract';
import type { Query } from '@kvstore/state-machine';
import { crash, logIndex, type NodeId, nodeId, revision, term } from '@kvstore/std';
import { eventually, framesOf, range, rethrow, testSubjects, VirtualTime } from '@kvstore/testing';
import type { AccessView } from './access-view.ts';
import { Reader, type ReaderOptions } from './reader.ts';
import type { Routing } from './routing.ts';
import { StorageReads, type StorageReadsOptions } from './storage-reads.ts';
import { waitingQuery, type WaitingRead } from './waiting-read.ts';

const [home, other] = [nodeId('node-1'), nodeId('node-2')];
const codec = (role: 'gateway' | 'storage' | 'consensus'): FrameCodec => framesOf(role, home);
/** The shortest result: the revision does not exist yet. */
const FUTURE = Uint8Array.of(5);

function startBus() {
  const sent: {
    readonly subject: string;
    readonly timeoutMs: number;
    answer(status: ReadStatus): void;
  }[] = [];
  const rounds = { count: 0 };
  const request = (subject: string, _frame: unknown, timeoutMs: number) =>
    new Promise((resolve) => {
      if (subject === testSubjects.consensus(home, ConsensusOperation.readIndex)) {
        rounds.count += 1;
        const body = encodeReadIndexReply({ kind: 'granted', index: logIndex(1) });
        resolve(codec('consensus').seal(FrameKind.readIndexReply, term(1), body));
        return;
      }
      const answer = (status: ReadStatus): void => {
        const body = encodeQueryReply({ status, revision: revision(1), result: FUTURE });
        resolve(codec('storage').seal(FrameKind.queryReply, term(0), body));
      };
      sent.push({ subject, timeoutMs, answer });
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
    subjects: testSubjects,
    batchLimits: { readsMax: 1 } as StorageReadsOptions['batchLimits'],
    routing: routing as unknown as Routing,
    clock: new VirtualTime(),
    access: { revision: 0 } as AccessView,
    onFatal: rethrow,
  };
  return { sent, rounds, options };
}

function start({ sent, options } = startBus()) {
  const retries: WaitingRead[] = [];
  const retryLater = (reads: readonly WaitingRead[]) => void retries.push(...reads);
  const reads = new StorageReads(options, { retryLater, onBacklogSent() {} });
  const sweepAfter = (ms: number) => {
    (options.clock as VirtualTime).goTo(options.clock.monotonicMs() + ms);
    reads.sweep();
    reads.send(retries.splice(0), logIndex(0));
  };
  const ask = (query: Query, count = 1) => {
    const how = { consistency: { kind: 'eventual' }, minRevision: undefined } as const;
    const waiting = Array.from({ length: count }, () => waitingQuery(query, how, 5_000, () => {}));
    reads.send(waiting, logIndex(0));
    return waiting;
  };
  return { sent, ask, sweepAfter };
}

const NAMESPACES: Query = { kind: 'namespaces', at: undefined, resumeAt: undefined };

test.each([range(), NAMESPACES, { kind: 'retention' } as const])(
  '32 queries of the kind $kind are sent at a time, and each answer makes room for another',
  async (query) => {
    const { sent, ask } = start();
    const ranges = ask(query, 40);
    expect(sent).toHaveLength(32);
    for (const late of ranges.slice(32, 35)) late.settled = true;
    for (let n = 0; n < 37; n++) {
      await eventually('a range is sent', () => sent.length === Math.min(37, 32 + n));
      sent[n]!.answer(ReadStatus.served);
    }
    await eventually('all are answered', () => ranges.every(({ settled }) => settled));
    expect(sent).toHaveLength(37);
  },
);

const rangeAt = (at: number) => range({ at: { revision: revision(at), logTime: undefined } });

test('lookups, access rules and queries for a future revision do not wait behind scans', () => {
  const { sent, ask } = start();
  ask(range(), 40);
  ask({ kind: 'retention' });
  ask({ kind: 'access' });
  ask(rangeAt(9));
  expect(sent).toHaveLength(32 + 3);
});

test('queries for an unseen revision wait for the first of them, but not for a higher one', async () => {
  const { sent, ask } = start();
  ask(rangeAt(9), 40);
  ask(rangeAt(1), 40);
  expect(sent).toHaveLength(2);
  sent[1]!.answer(ReadStatus.served);
  await setImmediate();
  expect(sent).toHaveLength(2 + 32);
});

test('a late query goes to each storage once, and a late answer counts', async () => {
  const { sent, ask, sweepAfter } = start();
  const [read] = ask(range());
  for (let sweeps = 0; sweeps < 3; sweeps++) sweepAfter(300);
  expect(sent.map(({ subject, timeoutMs }) => [subject, timeoutMs])).toEqual([
    [testSubjects.storage(home, 'read'), 5_000],
    [testSubjects.storage(other, 'read'), 1_000],
  ]);
  sent[0]!.answer(ReadStatus.served);
  await eventually('the query is answered', () => read!.settled);
});

test('the only storage gets neither copies nor further queries while it is busy', () => {
  const started = startBus();
  started.options.routing.storagesByPreference = () => [home];
  const { sent, ask, sweepAfter } = start(started);
  ask(range(), 900);
  for (let sweeps = 0; sweeps < 10; sweeps++) sweepAfter(300);
  expect(sent).toHaveLength(32);
});

test('ranges that wait are not sent to a storage that lagged on another range', async () => {
  const { sent, ask } = start();
  ask(range(), 34);
  sent[0]!.answer(ReadStatus.behind);
  sent[1]!.answer(ReadStatus.behind);
  await eventually('the rest is sent', () => sent.length === 34);
  const elsewhere = testSubjects.storage(other, 'read');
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
  const featureLevel = () => LEVEL_FLOOR - 1;
  const reader = new Reader({
    ...options,
    ...limits,
    timers,
    featureLevel,
  } as unknown as ReaderOptions);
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
