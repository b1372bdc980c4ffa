/** Tests how many entries a replica applies per event loop turn when applying is slow. */
import { MemoryBus } from '@kvstore/bus';
import {
  appendCommand,
  beginBatch,
  decodePull,
  encodeEntryBody,
  encodeLive,
  encodeAnnouncement,
  encodePullReply,
  FrameKind,
  type LogEntry,
} from '@kvstore/contract';
import {
  ApplyProgress,
  ByteWriter,
  DiskError,
  encodeUtf8,
  LOG_START,
  logIndex,
  logTimeMs,
  nextChain,
  nodeId,
  term,
} from '@kvstore/std';
import { type EncodableCommand, encodeCommand } from '@kvstore/state-machine';
import {
  announcementWith,
  framesOf,
  SlowReplicaStore,
  testSubjects,
  VirtualTime,
} from '@kvstore/testing';
import { replicaOn } from './replica.test-support.ts';
import type { Replica } from './replica.ts';

const node = nodeId('node-1');
const consensus = framesOf('consensus', node);
const CLUSTER_TAG = 1;
const COUNT = 20;

/** Builds a chain of consecutive entries with the given batches. */
function logOf(entries: readonly (readonly Uint8Array[])[]): readonly LogEntry[] {
  let at = LOG_START.chain;
  return entries.map((batches, i) => {
    const body = encodeEntryBody({ stamp: logTimeMs(i + 1), epoch: 0 }, batches);
    const [index, atTerm, kind] = [logIndex(i + 1), term(1), 1 as const];
    at = nextChain(at, index, atTerm, kind, body);
    return { index, term: atTerm, kind, chain: at, body };
  });
}

const log = logOf(Array.from({ length: COUNT }, () => []));

function batchOf(
  session: number,
  batchNo: number,
  commands: readonly EncodableCommand[],
): Uint8Array {
  const writer = new ByteWriter();
  beginBatch(writer, { session, batchNo, doneBelow: 1, commands: commands.length });
  for (const each of commands) appendCommand(writer, (into) => encodeCommand(into, each));
  return writer.finish();
}

const putOf = (key: string): EncodableCommand => ({
  kind: 'put',
  namespace: 'default',
  key: encodeUtf8(key),
  value: encodeUtf8('value'),
  contentType: 'text/plain',
  tags: [],
  ttlMs: undefined,
  conditions: [],
  principal: 'alice',
  idempotencyKey: undefined,
});

let time: VirtualTime;
let bus: MemoryBus;
let replica: Replica;
let store: SlowReplicaStore;
let progress: ApplyProgress;
/** The entries in the consensus log. */
let committed: readonly LogEntry[];
const failures: unknown[] = [];

beforeEach(() => {
  time = new VirtualTime();
  committed = log;
  bus = new MemoryBus();
  bus.subscribe(testSubjects.consensus(node, 'pull'), (message) => {
    const { from } = consensus.receive(message.payload, FrameKind.pull, decodePull)!.body;
    const body = encodePullReply({
      clusterTag: CLUSTER_TAG,
      commitIndex: logIndex(committed.length),
      firstIndex: logIndex(1),
      entries: committed.slice(from - 1),
    });
    message.respond(consensus.seal(FrameKind.pullReply, term(1), body));
  });
  store = new SlowReplicaStore(time);
  store.entryMs = 1;
  progress = new ApplyProgress();
  replica = replicaOn(bus, {
    node,
    clusterTag: CLUSTER_TAG,
    store,
    progress,
    clock: time,
    timers: time,
    onFatal: (error) => failures.push(error),
  });
  replica.start();
});
afterEach(async () => {
  await replica.stop();
  await bus.close();
  expect(failures).toEqual([]);
});

function publish(entries: readonly LogEntry[]): void {
  for (const entry of entries) {
    const body = encodeLive({ clusterTag: CLUSTER_TAG, entry, routes: [] });
    bus.publish(testSubjects.live, consensus.seal(FrameKind.live, term(1), body));
  }
}

/**
 * Runs turns until everything is applied. Returns the number of entries applied per turn, ignoring
 * turns without any.
 */
async function appliedPerTurn(): Promise<Set<number>> {
  const counts = new Set<number>();
  let before = store.applied.index;
  time.inbox = () => {
    if (store.applied.index > before) counts.add(store.applied.index - before);
    before = store.applied.index;
  };
  for (let turns = 0; turns < 100; turns++) {
    await new Promise(setImmediate);
    time.after(1, () => undefined);
    time.goTo(time.nowMs + 1);
  }
  return counts;
}

test('a slow entry is counted, and each of its commands is progress, even a refused one', async () => {
  committed = logOf([[batchOf(0, 1, [putOf('a'), putOf('b')])]]);
  store.entryMs = 5_000;
  publish(committed);
  await appliedPerTurn();
  expect([replica.counters.slowEntries, progress.steps, progress.entry]).toEqual([1, 2, undefined]);
});

test.each([
  ['that entry', ['put']],
  ['loading the state too', ['put', 'get']],
] as const)('after a shortage in %s, an entry is undone and applied again', async (_, calls) => {
  const shortage = (): never => {
    throw new DiskError('NO_RESOURCES', 'EMFILE');
  };
  const put = store.put.bind(store);
  for (const call of calls) store[call] = shortage;
  store.put = (...pair) => {
    put(...pair);
    shortage();
  };
  publish(log);
  await appliedPerTurn();
  expect([store.applied.index, [...store.scan({ from: new Uint8Array(0) })]]).toEqual([0, []]);
  expect(replica.isReadable).toBe(calls.length === 1);

  for (const call of calls) Reflect.deleteProperty(store, call);
  store.setStalled(false);
  await appliedPerTurn();
  expect(store.applied.index).toBeGreaterThan(0);
  publish(log);
  await appliedPerTurn();
  expect([store.applied.index, replica.isReadable]).toEqual([COUNT, true]);
});

test('live entries that come together are applied in order, as many in a turn as fit its time', async () => {
  publish(log);
  expect(await appliedPerTurn()).toEqual(new Set([2]));
  expect(store.applied).toMatchObject({ index: COUNT, chain: log.at(-1)!.chain });
  expect(replica.counters).toMatchObject({ entriesApplied: COUNT, entriesRefused: 0 });
  expect(replica.pullCount).toBe(0);
});

test('pulled entries are also applied in order, as many per turn as fit its time', async () => {
  const body = encodeAnnouncement(
    announcementWith({
      clusterTag: CLUSTER_TAG,
      commitIndex: logIndex(COUNT),
      chain: log.at(-1)!.chain,
      members: [node],
    }),
  );
  bus.publish(testSubjects.announcement, consensus.seal(FrameKind.announcement, term(1), body));
  expect(await appliedPerTurn()).toEqual(new Set([2]));
  expect(store.applied).toMatchObject({ index: COUNT, chain: log.at(-1)!.chain });
  expect(replica.counters).toMatchObject({ entriesApplied: COUNT, entriesRefused: 0 });
  expect(replica.pullCount).toBe(1);
});

test('an entry that exceeds the time limit of a turn is applied whole, and alone', async () => {
  store.entryMs = 10;
  publish(log);
  expect(await appliedPerTurn()).toEqual(new Set([1]));
  expect(store.applied).toMatchObject({ index: COUNT, chain: log.at(-1)!.chain });
});

test('an entry with many keys from the disk is applied once they were read over several turns', async () => {
  const session = 1_024;
  const puts = Array.from({ length: 200 }, (_, i) => putOf(`key-${i}`));
  committed = logOf([
    [batchOf(0, 1, [{ kind: 'register-session', ttlMs: 10_000 }])],
    [batchOf(session, 1, puts)],
  ]);
  store.entryMs = 0;
  store.readMs = 1;
  store.cache = new Set();
  publish(committed);
  const readsPerTurn = new Set<number>();
  let before = 0;
  time.inbox = () => {
    readsPerTurn.add(store.slowReads - before);
    before = store.slowReads;
  };
  for (let turns = 0; turns < 150; turns++) {
    await new Promise(setImmediate);
    time.after(1, () => undefined);
    time.goTo(time.nowMs + 1);
  }
  expect(readsPerTurn).toEqual(new Set([0, 2]));
  expect({ applied: store.applied.index, reads: store.slowReads }).toEqual({
    applied: 2,
    reads: 200,
  });
  expect(replica.status()).toMatchObject({ revision: 200, keys: 200 });
});

test('when the keys of an entry come from the disk, those of the next one are read over several turns', async () => {
  const keysOf = (entry: number): EncodableCommand[] =>
    Array.from({ length: 50 }, (_, i) => putOf(`key-${entry}-${i}`));
  // The session that the first command of the first entry registers.
  const session = 1_024;
  committed = logOf([
    [batchOf(0, 1, [{ kind: 'register-session', ttlMs: 10_000 }])],
    ...[1, 2, 3].map((n) => [batchOf(session, n, keysOf(n))]),
  ]);
  store.entryMs = 0;
  store.readMs = 1;
  store.cache = new Set();
  publish(committed);
  await new Promise(setImmediate);
  expect({ applied: store.applied.index, reads: store.slowReads }).toEqual({
    applied: 2,
    reads: 50,
  });
  const readsPerTurn = new Set<number>();
  let before = store.slowReads;
  time.inbox = () => {
    readsPerTurn.add(store.slowReads - before);
    before = store.slowReads;
  };
  for (let turns = 0; turns < 100; turns++) {
    time.after(1, () => undefined);
    time.goTo(time.nowMs + 1);
    await new Promise(setImmediate);
  }
  expect(readsPerTurn).toEqual(new Set([0, 2]));
  expect({ applied: store.applied.index, reads: store.slowReads }).toEqual({
    applied: 4,
    reads: 150,
  });
  expect(replica.status()).toMatchObject({ revision: 150, keys: 150 });
});

test('an entry that was slow without a read from the disk has nothing read ahead', async () => {
  const session = 1_024;
  committed = logOf([
    [batchOf(0, 1, [{ kind: 'register-session', ttlMs: 10_000 }])],
    ...[1, 2, 3].map((n) => [batchOf(session, n, [putOf('key')])]),
  ]);
  store.entryMs = 10;
  store.cache = new Set();
  jest.spyOn(store.cache, 'has').mockReturnValue(true);
  const newest = jest.spyOn(store, 'newest');
  publish(committed);
  for (let turns = 0; turns < 20; turns++) {
    time.after(1, () => undefined);
    time.goTo(time.nowMs + 1);
    await new Promise(setImmediate);
  }
  expect({ applied: store.applied.index, reads: newest.mock.calls.length }).toEqual({
    applied: 4,
    reads: 3,
  });
});

test('reading ahead ends after a thousand commands that needed no file', async () => {
  const session = 1_024;
  const puts = Array.from({ length: 50 }, (_, i) => putOf(`key-${i}`));
  const entries = Array.from({ length: 30 }, (_, i) => [batchOf(session, i + 1, puts)]);
  committed = logOf([[batchOf(0, 1, [{ kind: 'register-session', ttlMs: 10_000 }])], ...entries]);
  store.entryMs = 0;
  store.readMs = 1;
  store.cache = new Set();
  const newest = jest.spyOn(store, 'newest');
  publish(committed);
  await appliedPerTurn();
  expect(store.applied.index).toBe(committed.length);
  expect(newest.mock.calls.length - entries.length * puts.length).toBe(1_000);
});
