/** The writer against a leader that a test scripts, over the real bus. */
import { MemoryBus } from '@kvstore/bus';
import type { FrameCodec } from '@kvstore/contract';
import {
  decodeBatch,
  decodePropose,
  encodeAnnouncement,
  encodeOutcomesFrame,
  encodeProposeReply,
  FEATURE_LEVEL,
  FrameKind,
  Limits,
  OutcomeStatus,
  type ProposeReply,
  sealBeacon,
} from '@kvstore/contract';
import { DEFINITION_KINDS } from '@kvstore/features/apply';
import {
  type Clock,
  crash,
  encodeUtf8,
  logIndex,
  logTimeMs,
  type NodeId,
  nodeId,
  revision,
  SeededRandom,
  term,
  type Timers,
} from '@kvstore/std';
import {
  commandBytesMax,
  type Batch,
  type BatchOutcome,
  encodeOutcomes,
  type Outcome,
  RejectCode,
  rejected,
} from '@kvstore/state-machine';
import {
  announcementWith,
  beaconWith,
  eventually,
  framesOf,
  realClock,
  realTimers,
  testIdentity,
  testSubjects,
  VirtualTime,
} from '@kvstore/testing';
import { ClusterClient } from './cluster-client.ts';
import type { PutRequest } from './kv-cluster.ts';

const nodes = ['node-1', 'node-2'].map(nodeId) as [NodeId, NodeId];
const [node, other] = nodes;

const put = (key: string): PutRequest => ({
  kind: 'put',
  namespace: 'default',
  key: encodeUtf8(key),
  value: encodeUtf8('v'),
  contentType: 'text/plain',
  tags: [],
  ttlMs: undefined,
  conditions: [],
  principal: 'anonymous',
  idempotencyKey: undefined,
});

const outcomeOf = (batch: Batch): readonly Outcome[] =>
  batch.commands.map((command) =>
    command.kind === 'register-session'
      ? { kind: 'session-registered', session: 1024 }
      : command.kind === 'keep-alive'
        ? { kind: 'kept-alive' }
        : {
            kind: 'put',
            revision: revision(1),
            version: 1,
            createRevision: revision(1),
            createdAt: logTimeMs(1),
            updatedAt: logTimeMs(1),
            expiresAt: undefined,
          },
  );

/** A leader and home storage in one: answers proposals as `script` says. Another storage can be asked. */
class ScriptedNode {
  readonly bus = new MemoryBus();
  readonly proposed: Batch[] = [];
  /** What to do with the next batches; then everything commits and is applied. */
  readonly script: ((batch: Batch) => ProposeReply | 'silence')[] = [];
  sendsOutcomes = true;
  /** The batch whose commands are deferred when it is applied. */
  deferred: Batch | undefined;
  /** The batch whose first command is heavy. Its other commands are deferred. */
  heavy: { readonly batch: Batch; readonly hasRivals: boolean } | undefined;
  heavyOutcome: Outcome | undefined;
  /** The term in which this node leads. */
  term = 1;
  clusterTag = 1;
  /** The number of requests to the other storage. */
  questions = 0;
  readonly #consensus = framesOf('consensus', node);
  readonly #storages = nodes.map((name) => framesOf('storage', name)) as [FrameCodec, FrameCodec];
  readonly #heartbeat: NodeJS.Timeout;

  constructor() {
    this.bus.subscribe(testSubjects.consensus(node, 'propose'), ({ payload, respond }) => {
      const received = this.#consensus.receive(payload, FrameKind.propose, decodePropose);
      const batch = decodeBatch(received!.body.batch);
      this.proposed.push(batch);
      const next = batch.session === 0 ? undefined : this.script.shift();
      const reply = next?.(batch) ?? { kind: 'committed', index: logIndex(1) };
      if (reply === 'silence') return;
      respond(this.#consensus.seal(FrameKind.proposeReply, term(1), encodeProposeReply(reply)));
      if (reply.kind !== 'committed' || !this.sendsOutcomes) return;
      this.bus.publish(
        testSubjects.gatewayOutcomes('gateway-1'),
        outcomesFrame(this.#storages[0], batch, this.#outcomeOf(batch)),
      );
    });
    this.bus.subscribe(testSubjects.storage(other, 'outcomes'), ({ respond }) => {
      this.questions += 1;
      const batch = this.proposed.at(-1)!;
      respond(outcomesFrame(this.#storages[1], batch, this.#outcomeOf(batch)));
    });
    this.#heartbeat = setInterval(() => this.#announce(), 5);
  }

  /** Stops the heartbeats, so that no leader is announced any more. */
  fallSilent(): void {
    clearInterval(this.#heartbeat);
  }

  async stop(): Promise<void> {
    this.fallSilent();
    await this.bus.close();
  }

  #outcomeOf(batch: Batch): BatchOutcome {
    const deferral = rejected(RejectCode.deferred, revision(0), '');
    const outcomes = outcomeOf(batch);
    if (batch === this.deferred) return { kind: 'applied', outcomes: outcomes.map(() => deferral) };
    if (batch !== this.heavy?.batch) return { kind: 'applied', outcomes };
    const heavy = { position: 0, hasRivals: this.heavy.hasRivals };
    const [first] = outcomes as [Outcome];
    const rest = outcomes.slice(1).map(() => deferral);
    return { kind: 'applied', outcomes: [this.heavyOutcome ?? first, ...rest], heavy };
  }

  #announce(): void {
    const announcement = encodeAnnouncement(
      announcementWith({
        clusterTag: this.clusterTag,
        commitIndex: logIndex(1),
        archiveFrom: logIndex(2),
        members: nodes,
      }),
    );
    const sealed = this.#consensus.seal(FrameKind.announcement, term(this.term), announcement);
    this.bus.publish(testSubjects.announcement, sealed);
    const beacon = beaconWith({
      clusterTag: this.clusterTag,
      applied: logIndex(1),
      wallMs: Date.now(),
    });
    for (const storage of this.#storages) {
      this.bus.publish(testSubjects.beacon, sealBeacon(storage, beacon));
    }
  }
}

function outcomesFrame(storage: FrameCodec, batch: Batch, outcome: BatchOutcome): Uint8Array {
  const bytes = encodeOutcomes(outcome);
  const { session, batchNo } = batch;
  const batches = [{ batchNo, status: OutcomeStatus.decided, bytes }];
  return storage.seal(FrameKind.outcomes, term(0), encodeOutcomesFrame({ session, batches }));
}

describe('a writer', () => {
  let scripted: ScriptedNode;
  let client: ClusterClient;
  const failures: unknown[] = [];

  const startClient = (clock: Clock, timers: Timers, bounds = {}): void => {
    client = new ClusterClient(DEFINITION_KINDS, {
      ...bounds,
      ...testIdentity,
      gateway: 'gateway-1',
      incarnation: 1,
      nodes,
      home: node,
      lanes: { data: scripted.bus, control: scripted.bus },
      clock,
      timers,
      random: new SeededRandom(1),
      onNewCluster: () => client.learnLevel(FEATURE_LEVEL),
      onFatal: (error) => failures.push(error),
    });
    client.learnLevel(FEATURE_LEVEL);
    client.start();
  };
  /**
   * Replaces the client with one on virtual time, and returns a function that advances time.
   * `sleptMs` advances only the wall clock.
   */
  const startInVirtualTime = async (
    sleptMs: () => number = () => 0,
  ): Promise<(ms: number) => Promise<void>> => {
    client.stop();
    const time = new VirtualTime();
    const pass = async (ms: number): Promise<void> => {
      time.goTo(time.nowMs + ms);
      // What is on the bus is delivered, and answered, within this turn.
      await new Promise(setImmediate);
    };
    const clock = { monotonicMs: () => time.nowMs, wallMs: () => time.nowMs + sleptMs() };
    startClient(clock, time);
    await eventually('ready', async () => {
      await pass(10);
      return client.notReadyReason === undefined;
    });
    return pass;
  };

  beforeEach(async () => {
    scripted = new ScriptedNode();
    startClient(realClock, realTimers);
    await eventually('ready', () => client.notReadyReason === undefined);
  });
  afterEach(async () => {
    client.stop();
    await scripted.stop();
    expect(failures).toEqual([]);
  });

  const keysProposed = (): readonly string[] =>
    scripted.proposed.flatMap(({ commands }) =>
      commands.map((command) =>
        command.kind === 'put' ? Buffer.from(command.key).toString() : command.kind,
      ),
    );

  test.each([
    { writesMax: 3, writeBytesMax: Limits.batchBytesMax, largest: 3 },
    { writesMax: 512, writeBytesMax: 2.5 * commandBytesMax(put('k0')), largest: 2 },
    { writesMax: 512, writeBytesMax: 1, largest: 1 },
  ])('cuts its batches at lower limits: %j', async ({ largest, ...limits }) => {
    client.stop();
    startClient(realClock, realTimers, { batchLimits: { ...limits, readsMax: 1 } });
    await eventually('ready', () => client.notReadyReason === undefined);
    const keys = Array.from({ length: 10 }, (_, n) => `k${n}`);
    await Promise.all(keys.map((key) => client.write(put(key), 60_000)));
    expect(keysProposed()).toEqual(expect.arrayContaining(keys));
    expect(Math.max(...scripted.proposed.map(({ commands }) => commands.length))).toBe(largest);
  });

  test('batches the requests of up to five consecutive turns, as long as each turn adds more', async () => {
    const answers: Promise<unknown>[] = [];
    await new Promise<void>((resolve) => {
      const more = (): void => {
        if (answers.length === 8) {
          resolve();
          return;
        }
        // Scheduled first, so that the next request arrives before the writer checks its queue
        // again.
        setImmediate(more);
        answers.push(client.write(put(`key-${answers.length}`), 5_000));
      };
      more();
    });
    await Promise.all(answers);
    const sizes = scripted.proposed
      .filter(({ session }) => session !== 0)
      .map(({ commands }) => commands.length);
    expect(sizes).toEqual([5, 3]);
  });

  test('takes neither its session nor an unanswered write to another cluster', async () => {
    client.stop();
    startClient(realClock, realTimers, { diskTag: () => scripted.clusterTag });
    await eventually('ready', () => client.notReadyReason === undefined);
    scripted.script.push(() => {
      scripted.clusterTag = 2;
      return 'silence';
    });
    expect(await client.write(put('old'), 60_000)).toMatchObject({ code: 'COMMIT_UNKNOWN' });
    await client.write(put('new'), 60_000);
    const proposed = keysProposed();
    expect(proposed.slice(proposed.lastIndexOf('old'))).toContain('register-session');
  });

  test('never sends a command again that it has called certainly not applied', async () => {
    const refusing = { until: performance.now() + 150 };
    const notLeader = (): ProposeReply => ({ kind: 'not-leader', leader: node });
    for (let i = 0; i < 50; i++) {
      scripted.script.push(() =>
        performance.now() < refusing.until
          ? notLeader()
          : { kind: 'committed', index: logIndex(1) },
      );
    }
    const [impatient, patient] = [client.write(put('short'), 60), client.write(put('long'), 5_000)];
    expect(await impatient).toMatchObject({ kind: 'failure', code: 'DEADLINE_EXCEEDED' });
    const sentBefore = scripted.proposed.length;
    expect(await patient).toMatchObject({ kind: 'decided', outcome: { kind: 'put' } });
    const later = scripted.proposed.slice(sentBefore).flatMap(({ commands }) => commands);
    expect(
      later.map((command) => command.kind === 'put' && Buffer.from(command.key).toString()),
    ).not.toContain('short');
    expect(keysProposed().filter((key) => key === 'short').length).toBeGreaterThan(0);
  });

  test('says that the commit is unknown once a copy may be in the log', async () => {
    scripted.script.push(() => 'silence');
    expect(await client.write(put('a'), 60)).toMatchObject({ code: 'COMMIT_UNKNOWN' });
  });

  test('proposes the same bytes again when the leader does not answer', async () => {
    scripted.script.push(() => 'silence');
    expect(await client.write(put('a'), 5_000)).toMatchObject({ kind: 'decided' });
    const [first, second] = scripted.proposed.filter(({ session }) => session !== 0);
    expect(second).toEqual(first);
  });

  test('passes on a refusal when no other copy exists, with the reason', async () => {
    // The first refusal for a full disk makes the writer ask why, and try once more.
    const refuse = (): ProposeReply => ({ kind: 'refused', reason: 2 });
    scripted.script.push(refuse, refuse);
    expect(await client.write(put('a'), 30_000)).toMatchObject({ code: 'UNAVAILABLE' });
  });

  test('proposes a batch again when the leader had no room for it', async () => {
    scripted.script.push(() => ({ kind: 'refused', reason: 1 }));
    expect(await client.write(put('a'), 30_000)).toMatchObject({ kind: 'decided' });
  });

  test.each([
    [['a', 'a'], 1, ['failure', 'decided'], 'aa'],
    [['a', 'b'], 1, ['decided', 'decided'], 'aba'],
    [['a', 'b'], 2, ['decided', 'decided'], 'abab'],
  ])(
    'keeps the order of each key in the batches %j, of which %i are refused',
    async (keys, refused, kinds, proposed) => {
      scripted.proposed.length = 0;
      for (let i = 0; i < refused; i++)
        scripted.script.push(() => ({ kind: 'refused', reason: 1 }));
      const value = new Uint8Array(Limits.inlineBytesMax);
      const answers = keys.map((key) => client.write({ ...put(key), value }, 30_000));
      expect((await Promise.all(answers)).map(({ kind }) => kind)).toEqual(kinds);
      expect(keysProposed().join('')).toBe(proposed);
    },
  );

  test('answers OVERLOADED when the leader has no room until the deadline', async () => {
    const pass = await startInVirtualTime();
    for (let i = 0; i < 10; i++) scripted.script.push(() => ({ kind: 'refused', reason: 1 }));
    const answer = client.write(put('a'), 100);
    for (let ms = 0; ms < 120; ms += 5) await pass(5);
    expect(await answer).toMatchObject({ code: 'OVERLOADED' });
  });

  test('does not believe a refusal of a second copy while the first may be in the log', async () => {
    scripted.script.push(
      () => 'silence',
      () => ({ kind: 'refused', reason: 1 }),
    );
    expect(await client.write(put('a'), 400)).toMatchObject({ code: 'COMMIT_UNKNOWN' });
  });

  test('asks another storage 20 ms after the leader has answered when the home sends no outcome', async () => {
    const pass = await startInVirtualTime();
    scripted.sendsOutcomes = false;
    const answer = client.write(put('a'), 5_000);
    await pass(10);
    expect(keysProposed().at(-1)).toBe('a');
    await pass(19);
    expect(scripted.questions).toBe(0);
    await pass(1);
    expect(scripted.questions).toBe(1);
    expect(await answer).toMatchObject({ kind: 'decided' });
  });

  test('that knows no leader calls for one when there is something to write', async () => {
    const pass = await startInVirtualTime();
    scripted.fallSilent();
    await pass(1_500);
    let calls = 0;
    scripted.bus.subscribe('kv.test.g0.consensus.node-2.read-index', () => (calls += 1));
    const answer = client.write(put('a'), 5_000);
    await pass(10);
    expect(calls).toBe(1);
    client.stop();
    expect(await answer).toMatchObject({ code: 'UNAVAILABLE' });
  });

  test('sends a keep-alive as soon as a term begins, because a new term extends the session only briefly', async () => {
    const pass = await startInVirtualTime();
    await pass(100);
    const before = keysProposed().length;
    await pass(1_000);
    expect(keysProposed().slice(before)).toEqual([]);
    scripted.term = 2;
    await eventually('it is kept alive', async () => {
      await pass(1);
      return keysProposed().length > before;
    });
    await pass(1_000);
    expect(keysProposed().slice(before)).toEqual(['keep-alive']);
  });

  test('sends no keep-alive while a deferred write waits for a later batch, which could then overtake it', async () => {
    const pass = await startInVirtualTime();
    await pass(100);
    const before = keysProposed().length;
    const defer = (batch: Batch): ProposeReply => {
      scripted.deferred = batch;
      return { kind: 'committed', index: logIndex(1) };
    };
    scripted.script.push(defer, ...Array.from({ length: 20 }, () => () => 'silence' as const));
    const value = new Uint8Array(Limits.batchBytesMax);
    const answers = ['a', 'b'].map((key) => client.write({ ...put(key), value }, 60_000));
    const passUntil = (what: string, holds: () => boolean) =>
      eventually(what, () => pass(1).then(holds));
    await passUntil('a is deferred', () => client.deferredWrites === 1);
    scripted.term = 2;
    await passUntil('the term is known', () => client.leadership.term === 2);
    await pass(100);
    expect(
      keysProposed()
        .slice(before + 1)
        .filter((key) => key !== 'b'),
    ).toEqual([]);
    await pass(60_000);
    expect(await Promise.all(answers)).toMatchObject([
      { code: 'DEADLINE_EXCEEDED' },
      { code: 'COMMIT_UNKNOWN' },
    ]);
  });

  describe('after a heavy write that took 225 ms', () => {
    let pass: (ms: number) => Promise<void>;
    let answered: string[];
    const send = (key: string, partOf?: object, timeoutMs = 60_000): void => {
      client.write({ ...put(key), partOf }, timeoutMs).then(() => answered.push(key), crash);
    };
    const passInSteps = async (ms: number): Promise<void> => {
      for (let step = 0; step < ms; step += 5) await pass(5);
    };
    const applyHeavy = async (hasRivals: boolean, timeoutMs?: number): Promise<void> => {
      pass = await startInVirtualTime();
      await pass(100);
      answered = [];
      scripted.script.push((batch) => {
        scripted.heavy = { batch, hasRivals };
        pass(225).catch(crash);
        return { kind: 'committed', index: logIndex(1) };
      });
      const request = {};
      for (const key of ['heavy', 'sibling']) send(key, request, timeoutMs);
      await eventually('applied', () => pass(1).then(() => client.deferredWrites === 1));
    };

    test('holds its request for 400 ms, and lets pass all writes but those to its keys', async () => {
      await applyHeavy(false);
      send('other');
      send('sibling');
      await passInSteps(390);
      expect(answered).toEqual(['other']);
      await passInSteps(100);
      expect(answered).toEqual(['other', 'heavy', 'sibling', 'sibling']);
    });

    test.each([
      ['only briefly if nobody else writes', false, 60_000, 20],
      ['for the writers of other gateways', true, 60_000, 400],
      ['for half of the time that it has left', true, 425, 100],
    ])('holds it %s', async (_, hasRivals, timeoutMs, restMs) => {
      await applyHeavy(hasRivals, timeoutMs);
      await passInSteps(restMs * 0.75);
      expect(answered).toEqual([]);
      await passInSteps(restMs * 0.5);
      expect(answered[0]).toBe('heavy');
    });

    test('answers it at once if it is a copy from another region', async () => {
      scripted.heavyOutcome = { kind: 'mirrored', turn: 1 };
      await applyHeavy(true);
      expect(answered[0]).toBe('heavy');
    });

    test('answers it when the gateway stops', async () => {
      await applyHeavy(true);
      client.stop();
      await pass(0);
      expect(answered).toContain('heavy');
    });
  });

  test('writes under a new session when its machine slept for about as long as the old one lives', async () => {
    let sleptMs = 0;
    const pass = await startInVirtualTime(() => sleptMs);
    const before = keysProposed().length;
    sleptMs = 50_000;
    const answer = client.write(put('a'), 60_000);
    await eventually('written', async () => {
      await pass(1);
      return keysProposed().includes('a');
    });
    expect(await answer).toMatchObject({ kind: 'decided' });
    expect(keysProposed().slice(before)).toEqual(['register-session', 'a']);
  });

  test('limits the number of queued writes', async () => {
    for (let i = 0; i < 20_000; i++) scripted.script.push(() => 'silence');
    const answers = Array.from({ length: 20_000 }, (_, i) => client.write(put(`k${i}`), 100));
    const codes = await Promise.all(answers);
    const overloaded = codes.filter(
      (each) => each.kind === 'failure' && each.code === 'OVERLOADED',
    );
    expect(overloaded.length).toBe(20_000 - 16_384);
  });

  test('limits the bytes of queued writes, and frees them all once they are answered', async () => {
    const large = { ...put('large'), value: new Uint8Array(Limits.inlineBytesMax) };
    const room = Math.floor((64 * 1024 * 1024) / commandBytesMax(large));
    for (let round = 0; round < 2; round++) {
      const taken = Array.from({ length: room }, () => client.write(large, 30_000));
      expect(await client.write(large, 30_000)).toMatchObject({ code: 'OVERLOADED' });
      for (const answer of await Promise.all(taken)) expect(answer.kind).toBe('decided');
    }
  });

  test('limits the writes in flight, and sends the rest as answers arrive', async () => {
    client.stop();
    startClient(realClock, realTimers, { sentBytesMax: 1 });
    await eventually('ready', () => client.notReadyReason === undefined);
    scripted.proposed.length = 0;
    scripted.script.push(() => 'silence');
    const value = new Uint8Array(Limits.inlineBytesMax);
    const keys = ['a', 'b', 'c'];
    const answers = keys.map((key) => client.write({ ...put(key), value }, 30_000));
    for (const answer of await Promise.all(answers)) expect(answer.kind).toBe('decided');
    // The first write was proposed twice before anything else was proposed at all.
    expect(keysProposed()).toEqual(['a', 'a', 'b', 'c']);
  });
});
