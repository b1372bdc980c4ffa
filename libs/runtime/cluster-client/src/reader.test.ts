/**
 * The reader against a leader that grants every round and storages of which some are silent. They
 * are below the floor, and know no term queries. `read-index` has the tests of those.
 */
import { MemoryBus } from '@kvstore/bus';
import type { FrameCodec } from '@kvstore/contract';
import {
  AnswerKind,
  decodeRead,
  decodeReadIndexRequest,
  encodeAnnouncement,
  encodeReadIndexReply,
  encodeReadReply,
  FrameKind,
  LEVEL_FLOOR,
  Limits,
  payloadBytes,
  ReadStatus,
  sealBeacon,
} from '@kvstore/contract';
import { DEFINITION_KINDS } from '@kvstore/features/apply';
import {
  decodeUtf8,
  encodeUtf8,
  logIndex,
  type LogIndex,
  type NodeId,
  nodeId,
  revision,
  SeededRandom,
  term,
} from '@kvstore/std';
import {
  announcementWith,
  beaconWith,
  eventually,
  framesOf,
  realClock,
  realTimers,
  testIdentity,
  testSubjects,
} from '@kvstore/testing';
import { BATCH_LIMITS } from './batch-limits.ts';
import { ClusterClient } from './cluster-client.ts';
import type { GetRequest } from './kv-cluster.ts';

const nodes = ['node-1', 'node-2', 'node-3'].map(nodeId);
const [leader, other] = nodes as [NodeId, NodeId, NodeId];
const NOTHING = new Uint8Array(0);

const get = (key: string, kind: 'linearizable' | 'lease' = 'linearizable'): GetRequest => ({
  namespace: 'default',
  key: encodeUtf8(key),
  atRevision: undefined,
  consistency: { kind },
  minRevision: undefined,
  // Only such reads are served below the floor.
  isForRules: true,
});

/** A leader, and storages in which there is no key. */
class ScriptedCluster {
  readonly bus = new MemoryBus();
  /** Storages that report themselves healthy and receive requests, but never answer. */
  readonly silent = new Set<NodeId>();
  /** How often the leader was asked for an index. */
  rounds = 0;
  /** The busy flag in the last index request. */
  isGatewayBusy = false;
  answerRound = (grant: () => void): unknown => grant();
  areStoragesHealthy = true;
  /** The most gets that one request has had. */
  largestBatch = 0;
  largestFrameBytes = 0;
  /** The index that the last read of a key had to wait for. */
  readonly awaited = new Map<string, LogIndex>();
  /** Keys that each storage was asked for. */
  readonly asked = new Map(nodes.map((node) => [node, [] as string[]]));
  /** How many reads of a request each storage has time for. */
  readonly answersMax = new Map<NodeId, number>();
  readonly #heartbeat: NodeJS.Timeout;

  constructor() {
    this.bus.subscribe(testSubjects.consensus(leader, 'read-index'), ({ payload, respond }) => {
      const codec = frames('consensus', leader);
      const { body } = codec.receive(payload, FrameKind.readIndex, decodeReadIndexRequest)!;
      this.isGatewayBusy = body.isBusy;
      this.rounds += 1;
      const granted = encodeReadIndexReply({ kind: 'granted', index: logIndex(1) });
      this.answerRound(() => respond(codec.seal(FrameKind.readIndexReply, term(1), granted)));
    });
    for (const node of nodes) this.#listen(node);
    this.#heartbeat = setInterval(() => this.#announce(), 5);
  }

  async stop(): Promise<void> {
    clearInterval(this.#heartbeat);
    await this.bus.close();
  }

  #listen(node: NodeId): void {
    const codec = frames('storage', node);
    this.bus.subscribe(testSubjects.storage(node, 'read'), ({ payload, respond }) => {
      const { reads, minIndex } = codec.receive(payload, FrameKind.read, decodeRead)!.body;
      this.largestBatch = Math.max(this.largestBatch, reads.length);
      this.largestFrameBytes = Math.max(this.largestFrameBytes, payloadBytes(payload).length);
      for (const { key } of reads) this.awaited.set(decodeUtf8(key), minIndex);
      this.asked.get(node)!.push(...reads.map(({ key }) => decodeUtf8(key)));
      if (this.silent.has(node)) return;
      const answered = reads.slice(0, this.answersMax.get(node));
      const answers = answered.map(() => ({ kind: AnswerKind.notFound, bytes: NOTHING }));
      const reply = { status: ReadStatus.served, revision: revision(1), answers };
      respond(codec.seal(FrameKind.readReply, term(0), encodeReadReply(reply)));
    });
  }

  #announce(): void {
    const announcement = encodeAnnouncement(
      announcementWith({ commitIndex: logIndex(1), archiveFrom: logIndex(2), members: nodes }),
    );
    const sealed = frames('consensus', leader).seal(FrameKind.announcement, term(1), announcement);
    this.bus.publish(testSubjects.announcement, sealed);
    for (const node of nodes) {
      const beacon = beaconWith({
        applied: logIndex(1),
        healthy: this.areStoragesHealthy,
        wallMs: Date.now(),
      });
      this.bus.publish(testSubjects.beacon, sealBeacon(frames('storage', node), beacon));
    }
  }
}

function frames(role: 'consensus' | 'storage', name: NodeId): FrameCodec {
  return framesOf(role, name);
}

describe('a reader', () => {
  let cluster: ScriptedCluster;
  let client: ClusterClient;
  const failures: unknown[] = [];
  /** The read index that the lease of a leader in this process allows. */
  let leased: LogIndex | undefined;

  const startClient = async (batchLimits = BATCH_LIMITS): Promise<void> => {
    client = new ClusterClient(DEFINITION_KINDS, {
      ...testIdentity,
      batchLimits,
      gateway: 'gateway-1',
      incarnation: 1,
      nodes,
      home: leader,
      lanes: { data: cluster.bus, control: cluster.bus },
      clock: realClock,
      timers: realTimers,
      random: new SeededRandom(1),
      lease: () => leased,
      onFatal: (error) => failures.push(error),
    });
    client.learnLevel(LEVEL_FLOOR - 1);
    client.start();
    await eventually('every storage is heard', async () => {
      const { kind } = await client.get(get('first'), 1_000);
      return kind === 'not-found';
    });
  };

  beforeEach(async () => {
    leased = undefined;
    cluster = new ScriptedCluster();
    await startClient();
  });

  afterEach(async () => {
    client.stop();
    await cluster.stop();
    expect(failures).toEqual([]);
  });

  test('cuts its batches at a lower limit', async () => {
    client.stop();
    await startClient({ ...BATCH_LIMITS, readsMax: 3 });
    const answers = Array.from({ length: 10 }, (_, n) => client.get(get(`k${n}`), 60_000));
    for (const { kind } of await Promise.all(answers)) expect(kind).toBe('not-found');
    expect(cluster.largestBatch).toBe(3);
  });

  test('for a stop, fails only the reads that wait for a future revision', async () => {
    for (const node of nodes) cluster.silent.add(node);
    const future = client.get({ ...get('a'), minRevision: revision(2) }, 600_000);
    const present = client.get({ ...get('b'), minRevision: revision(1) }, 600_000);
    client.endRevisionWaits();
    expect(await future).toMatchObject({ code: 'UNAVAILABLE', detail: 'the gateway is stopping' });
    cluster.silent.clear();
    expect(await present).toMatchObject({ kind: 'not-found' });
  });

  test('cuts a batch of long keys to fit a frame', async () => {
    const keys = Array.from({ length: 512 }, (_, n) => String(n).padEnd(1_024, 'k'));
    const answers = await Promise.all(keys.map((key) => client.get(get(key), 60_000)));
    for (const { kind } of answers) expect(kind).toBe('not-found');
    expect(cluster.largestFrameBytes).toBeLessThanOrEqual(Limits.frameBytesMax);
  });

  test('says that it is busy while two consecutive rounds have 32 reads', async () => {
    const said: boolean[] = [];
    for (const length of [15, 16, 16, 63, 1, 1]) {
      await Promise.all(Array.from({ length }, () => client.get(get('a'), 60_000)));
      said.push(cluster.isGatewayBusy);
    }
    expect(said).toEqual([false, false, true, true, true, false]);
  });

  test('starts the round of a single client at once, and gathers again when reads come together', async () => {
    const roundsFor = async (length: number): Promise<number> => {
      const before = cluster.rounds;
      await Promise.all(Array.from({ length }, () => client.get(get('a'), 60_000)));
      return cluster.rounds - before;
    };
    for (let read = 0; read < 8; read++) await roundsFor(1);
    // The round of the first read has begun when the others arrive, so they may not use it.
    expect(await roundsFor(3)).toBe(2);
    expect(await roundsFor(3)).toBe(1);
  });

  test('does not ask the leader in a loop while no storage is healthy', async () => {
    cluster.areStoragesHealthy = false;
    await eventually(
      'it has no storage',
      () => client.notReadyReason?.includes('storage') === true,
    );
    const [before, startMs] = [cluster.rounds, performance.now()];
    expect(await client.get(get('a'), 300)).toMatchObject({ code: 'DEADLINE_EXCEEDED' });
    // It wakes the leader at most every 100 ms.
    expect(cluster.rounds - before).toBeLessThanOrEqual(1 + (performance.now() - startMs) / 100);
    const waiting = client.get(get('a'), 60_000);
    cluster.areStoragesHealthy = true;
    expect(await waiting).toMatchObject({ kind: 'not-found' });
  });

  test('does not retry a read at a storage that did not answer it, whatever it is batched with', async () => {
    cluster.silent.add(leader);
    const asking = performance.now();
    const answers = [client.get(get('first asked'), 5_000)];
    await eventually('it waits there', () => cluster.asked.get(leader)!.includes('first asked'));
    await eventually('it is given up soon', () => performance.now() - asking > 200);
    // Keep sending new reads that have the same index as the retried one.
    for (let read = 0; performance.now() - asking < 400; read++) {
      answers.push(client.get(get(`key-${read}`), 5_000));
      await new Promise(setImmediate);
    }
    for (const answer of await Promise.all(answers)) expect(answer.kind).toBe('not-found');
    const asked = cluster.asked.get(leader)!;
    expect(asked.length).toBeGreaterThan(1);
    expect(asked.filter((key, at) => asked.indexOf(key) !== at)).toEqual([]);
  });

  test('comes back to a storage when no other has answered', async () => {
    for (const node of nodes) cluster.silent.add(node);
    const answer = client.get(get('late'), 5_000);
    const timesAsked = (): number =>
      [...cluster.asked.values()].flat().filter((key) => key === 'late').length;
    await eventually('all have been asked', () => timesAsked() === nodes.length);
    cluster.silent.delete(other);
    expect((await answer).kind).toBe('not-found');
  });

  test("uses the lease's index for all eligible reads of a turn, without asking the leader", async () => {
    leased = logIndex(1);
    const before = cluster.rounds;
    const keys = ['a', 'b', 'c'];
    const answers = await Promise.all(keys.map((key) => client.get(get(key, 'lease'), 5_000)));
    expect(answers.map(({ kind }) => kind)).toEqual(keys.map(() => 'not-found'));
    expect(cluster.rounds).toBe(before);
    leased = logIndex(12);
    await client.get(get('later', 'lease'), 5_000);
    expect([...keys, 'later'].map((key) => cluster.awaited.get(key))).toEqual([1, 1, 1, 12]);
  });

  test('asks the leader when there is no lease, and for linearizable reads always', async () => {
    const before = cluster.rounds;
    expect((await client.get(get('a', 'lease'), 5_000)).kind).toBe('not-found');
    expect(cluster.rounds).toBe(before + 1);
    leased = logIndex(12);
    expect((await client.get(get('b'), 5_000)).kind).toBe('not-found');
    expect(cluster.rounds).toBe(before + 2);
    expect(['a', 'b'].map((key) => cluster.awaited.get(key))).toEqual([1, 1]);
  });

  test('keeps the index of a retried read, so that a lagging storage can reach it', async () => {
    cluster.silent.add(leader);
    leased = logIndex(3);
    const answer = client.get(get('a', 'lease'), 5_000);
    await eventually('it waits there', () => cluster.asked.get(leader)!.includes('a'));
    leased = logIndex(4);
    expect((await answer).kind).toBe('not-found');
    expect(cluster.awaited.get('a')).toBe(3);
  });

  test('uses an overdue answer of the leader, for the reads of that round alone', async () => {
    const held: (() => void)[] = [];
    cluster.answerRound = (grant) => held.push(grant);
    const early = client.get(get('early'), 60_000);
    await eventually('the round is overdue', () => held.length >= 3);
    const before = held.splice(0);
    const late = client.get(get('late'), 60_000);
    await eventually('newer rounds have begun', () => held.length >= 3);
    for (const grant of before) grant();
    expect((await early).kind).toBe('not-found');
    expect(cluster.awaited.has('late')).toBe(false);
    for (const grant of held) grant();
    expect((await late).kind).toBe('not-found');
  });

  test('asks for the rest of an answer that ended early, in order and each read once more', async () => {
    cluster.answersMax.set(leader, 1);
    const keys = ['a', 'b', 'c', 'd'];
    const answers = await Promise.all(keys.map((key) => client.get(get(key), 5_000)));
    expect(answers.map(({ kind }) => kind)).toEqual(keys.map(() => 'not-found'));
    const asked = cluster.asked.get(leader)!.filter((key) => keys.includes(key));
    expect(asked.join('')).toBe('abcdbcdcdd');
  });

  test('does not treat an empty answer as a partial one, and asks another storage', async () => {
    cluster.answersMax.set(leader, 0);
    expect((await client.get(get('nothing'), 5_000)).kind).toBe('not-found');
    const timesAsked = cluster.asked.get(leader)!.filter((key) => key === 'nothing').length;
    expect(timesAsked).toBe(1);
  });

  test('refuses reads at once while its queue is full, and accepts them again afterwards', async () => {
    for (let round = 0; round < 2; round++) {
      const taken = Array.from({ length: 65_536 }, () => client.get(get('key'), 30_000));
      expect(await client.get(get('key'), 30_000)).toMatchObject({ code: 'OVERLOADED' });
      expect(client.waitingReads).toBe(taken.length);
      const answers = await Promise.all(taken);
      expect(answers.filter(({ kind }) => kind !== 'not-found')).toEqual([]);
    }
  });
});
