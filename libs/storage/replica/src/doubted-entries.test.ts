/** Entries that do not continue a replica's chain, and when they fence it. */
import { MemoryBus } from '@kvstore/bus';
import type { FrameCodec } from '@kvstore/contract';
import {
  decodePull,
  encodeEntryBody,
  encodeLive,
  encodeAnnouncement,
  encodePullReply,
  FrameKind,
  FrameRefusal,
  type LogEntry,
} from '@kvstore/contract';
import {
  chain,
  LOG_START,
  logIndex,
  logTimeMs,
  nextChain,
  type NodeId,
  nodeId,
  term,
} from '@kvstore/std';
import { announcementWith, eventually, framesOf, testSubjects } from '@kvstore/testing';
import { replicaOn } from './replica.test-support.ts';
import type { Replica } from './replica.ts';

const [n1, n2, n3] = [nodeId('node-1'), nodeId('node-2'), nodeId('node-3')];
const [OURS, THEIRS] = [1, 2];
const codec = (node: NodeId): FrameCodec => framesOf('consensus', node);

/** A chain of `count` entries. Different values of `of` give different histories. */
function logOf(count: number, of: number): LogEntry[] {
  const entries: LogEntry[] = [];
  let at = LOG_START.chain;
  for (let i = 1; i <= count; i++) {
    const body = encodeEntryBody({ stamp: logTimeMs(i), epoch: of }, []);
    const [index, atTerm, kind] = [logIndex(i), term(1), 1 as const];
    at = nextChain(at, index, atTerm, kind, body);
    entries.push({ index, term: atTerm, kind, chain: at, body });
  }
  return entries;
}
const [log, other] = [logOf(20, 1), logOf(20, 2)];

let bus: MemoryBus;
let replica: Replica;
let failures: unknown[];
let entriesPerPull: number;
/** The entries and the cluster tag with which each node's consensus answers pulls. */
let logs: Map<NodeId, { readonly entries: readonly LogEntry[]; readonly clusterTag: number }>;

beforeEach(() => {
  bus = new MemoryBus();
  failures = [];
  entriesPerPull = 3;
  logs = new Map([n1, n2, n3].map((node) => [node, { entries: log, clusterTag: OURS }]));
  for (const node of [n1, n2, n3]) {
    const receiving = codec(node);
    bus.subscribe(testSubjects.consensus(node, 'pull'), (message) => {
      const { from } = receiving.receive(message.payload, FrameKind.pull, decodePull)!.body;
      const { entries, clusterTag } = logs.get(node)!;
      const body = encodePullReply({
        clusterTag,
        commitIndex: logIndex(entries.length),
        firstIndex: logIndex(1),
        entries: entries.filter(({ index }) => index >= from).slice(0, entriesPerPull),
      });
      message.respond(receiving.seal(FrameKind.pullReply, term(1), body));
    });
  }
  replica = replicaOn(bus, {
    node: n1,
    clusterTag: OURS,
    consensusNodes: [n1, n2, n3],
    onFatal: (error) => failures.push(error),
  });
  replica.start();
});
afterEach(async () => {
  await replica.stop();
  await bus.close();
  expect(failures).toEqual([]);
});

function publish(entry: LogEntry, clusterTag = OURS): void {
  const body = encodeLive({ clusterTag, entry, routes: [] });
  bus.publish(testSubjects.live, codec(n1).seal(FrameKind.live, term(1), body));
}

function announcement(commitIndex: number, at = log[commitIndex - 1]!.chain): void {
  const body = encodeAnnouncement(
    announcementWith({
      clusterTag: OURS,
      commitIndex: logIndex(commitIndex),
      chain: at,
      members: [n1, n2, n3],
    }),
  );
  bus.publish(testSubjects.announcement, codec(n1).seal(FrameKind.announcement, term(1), body));
}

const applied = (): number => replica.status().appliedIndex;
const reached = (index: number): Promise<void> =>
  eventually(`${index} is applied`, () => applied() === index);

test('a live entry of another cluster is ignored', async () => {
  publish(other[0]!, THEIRS);
  publish(other[4]!, THEIRS);
  publish(log[0]!);
  await reached(1);
  expect(replica.frames.refusalCounts.get(FrameRefusal.foreign)).toBe(2);
  for (const entry of log.slice(1, 6)) publish(entry);
  await reached(6);
  expect(replica.counters).toMatchObject({ fences: 0, entriesRefused: 0 });
});

test('a live entry that does not continue the chain is dropped, along with the buffered entries, and pulled instead', async () => {
  publish(other[6]!);
  publish(other[7]!);
  announcement(12);
  await reached(12);
  expect(replica.status().chain).toBe(log[11]!.chain);
  expect(replica.counters).toMatchObject({ fences: 0, entriesRefused: 1 });
  publish(other[12]!);
  announcement(15);
  await reached(15);
  expect(replica.counters).toMatchObject({ fences: 0, entriesRefused: 2 });
});

test('one consensus process alone fences no storage: another one is asked', async () => {
  logs.set(n1, { entries: other, clusterTag: OURS });
  announcement(12);
  await reached(12);
  expect(replica.counters.fences).toBe(0);
});

test('the answer of another cluster to a pull does not count against the storage', async () => {
  for (const node of [n1, n2]) logs.set(node, { entries: other, clusterTag: THEIRS });
  announcement(12);
  await reached(12);
  expect(replica.counters).toMatchObject({ fences: 0, entriesRefused: 0 });
});

test('a storage is fenced if the entries of two consensus nodes do not continue its chain', async () => {
  announcement(3);
  await reached(3);
  entriesPerPull = 1;
  for (const node of [n1, n2, n3]) logs.set(node, { entries: other, clusterTag: OURS });
  announcement(12, other[11]!.chain);
  await eventually('it is fenced', () => replica.counters.fences > 0);
  expect(replica.fenceReason).toContain('does not continue the chain');
  await reached(12);
  expect(replica.status().chain).toBe(other[11]!.chain);
});

test('a storage is fenced by an announcement with a different chain at its position', async () => {
  announcement(3);
  await reached(3);
  announcement(3, chain(12));
  await eventually('it is fenced', () => replica.counters.fences === 1);
});
