/** Tests how much time an event loop turn spends on reads, over a store that is as slow as a disk. */
import type { FrameCodec } from '@kvstore/contract';
import {
  AnswerKind,
  decodeOutcomesFrame,
  decodeReadReply,
  encodeOutcomesQuery,
  EARLY_READ,
  EARLY_READ_REPLY,
  type EarlyReadReply,
  encodeRead,
  FrameKind,
  OutcomeStatus,
  READ,
  type ReadAnswer,
  ReadStatus,
  unwrapReadReply,
} from '@kvstore/contract';
import { APPLY_FEATURES } from '@kvstore/features/apply';
import { type Command, decodeRecord, StateMachine } from '@kvstore/state-machine';
import {
  decodeUtf8,
  encodeUtf8,
  logIndex,
  logTimeMs,
  type Revision,
  revision,
  term,
} from '@kvstore/std';
import { framesOf, SlowReplicaStore, VirtualTime } from '@kvstore/testing';
import { ReadServer } from './read-server.ts';
import { Waiters } from './waiters.ts';

const codec = (role: 'gateway' | 'storage'): FrameCodec => framesOf(role, 'node-1');

/** The session that the first command of the first entry registers. */
const SESSION = 1_024;
const KEYS = Array.from({ length: 64 }, (_, i) => `key-${i}`);

/** A virtual clock that counts how often it is read. */
class WatchedTime extends VirtualTime {
  looks = 0;

  override monotonicMs(): number {
    this.looks += 1;
    return super.monotonicMs();
  }
}

/** A machine in which every key has its own name as its value. */
function filledMachine(store: SlowReplicaStore): StateMachine {
  const machine = new StateMachine(store, APPLY_FEATURES);
  const puts = KEYS.map((key): Command => ({
    kind: 'put',
    namespace: 'default',
    key: encodeUtf8(key),
    value: encodeUtf8(key),
    contentType: 'text/plain',
    tags: [],
    ttlMs: undefined,
    conditions: [],
    principal: 'alice',
    idempotencyKey: undefined,
    digest: 0,
  }));
  const entry = { term: term(1), opening: false, stamp: logTimeMs(1) };
  const register: Command = { kind: 'register-session', ttlMs: 10_000 };
  const registration = { session: 0, batchNo: 1, doneBelow: 1, commands: [register] };
  const { outcomes } = machine.apply({ ...entry, index: logIndex(1), batches: [registration] });
  const [first] = outcomes;
  const registered = first?.kind === 'applied' ? first.outcomes[0] : undefined;
  if (registered?.kind !== 'session-registered') throw new Error('no session was registered');
  const { session } = registered;
  const batch = { session, batchNo: 1, doneBelow: 1, commands: puts };
  machine.apply({ ...entry, index: logIndex(2), batches: [batch] });
  return machine;
}

class Harness {
  readonly time = new WatchedTime();
  readonly store = new SlowReplicaStore(this.time);
  readonly machine = filledMachine(this.store);
  readonly failures: unknown[] = [];
  reachedRevision: Revision = this.machine.revision;
  /** The answers in order, each with its event loop turn. */
  readonly answers: { turn: number; by: string; status: ReadStatus; values: string[] }[] = [];
  #turn = 0;
  /** Requests that arrive in the next turn. */
  readonly #arriving: (() => void)[] = [];
  readonly #server = new ReadServer({
    frames: codec('storage'),
    waiters: new Waiters(this.time, this.time),
    readers: { recordRead: () => undefined },
    clock: this.time,
    timers: this.time,
    served: {
      isServing: () => true,
      clusterTag: () => 7,
      appliedPosition: () => ({ index: this.machine.appliedIndex, revision: this.reachedRevision }),
      need: () => undefined,
      tryConfineError: (error: unknown) => error instanceof RangeError,
      onFailure: (error) => this.failures.push(error),
      stateMachine: () => this.machine,
    },
  });

  constructor() {
    this.time.inbox = () => {
      for (const arrive of this.#arriving.splice(0)) arrive();
    };
  }

  /** Reads as a gateway does: requests the remaining keys again until all are answered. */
  ask(by: string, keys: readonly string[], waitMs = 250): void {
    const reads = keys.map((key) => ({
      namespace: 'default',
      key: encodeUtf8(key),
      atRevision: undefined,
    }));
    const awaited = { minIndex: logIndex(2), minRevision: revision(1), waitMs };
    this.#server.onRead({
      subject: 'read',
      payload: codec('gateway').seal(FrameKind.read, term(1), encodeRead({ ...awaited, reads })),
      isRequest: true,
      respond: (answer) => {
        const frame = codec('gateway').open(answer, FrameKind.readReply)!;
        const reply = decodeReadReply(frame.body);
        const values = reply.answers.map(({ kind, bytes }) => {
          const record = decodeRecord(bytes);
          expect(kind).toBe(AnswerKind.found);
          return record.kind === 'value' ? decodeUtf8(record.value) : record.kind;
        });
        this.answers.push({ turn: this.#turn, by, status: reply.status, values });
        const rest = keys.slice(values.length);
        if (values.length > 0 && rest.length > 0) this.#arriving.push(() => this.ask(by, rest));
      },
    });
  }

  askEarly(key: string): EarlyReadReply | undefined {
    const gateway = codec('gateway');
    const reads = [{ namespace: 'default', key: encodeUtf8(key), atRevision: undefined }];
    const batch = { minIndex: logIndex(0), minRevision: revision(0), waitMs: 250, reads };
    let reply: EarlyReadReply | undefined;
    this.#server.onRead({
      subject: 'read',
      payload: gateway.wrap(EARLY_READ, term(1), batch),
      isRequest: true,
      respond: (answer) => (reply = gateway.unwrap(answer, EARLY_READ_REPLY)?.body.body),
    });
    return reply;
  }

  /** Asks for one key as a gateway of the same thread does. */
  askByValue(key: string, atRevision?: Revision): ReadAnswer | undefined {
    const gateway = codec('gateway');
    const reads = [{ namespace: 'default', key: encodeUtf8(key), atRevision }];
    const batch = { minIndex: logIndex(2), minRevision: revision(1), waitMs: 250, reads };
    let answer: ReadAnswer | undefined;
    this.#server.onRead({
      subject: 'read',
      payload: gateway.wrap(READ, term(1), batch),
      isRequest: true,
      respond: (reply) => {
        answer = unwrapReadReply(gateway, reply)?.body.answers[0];
      },
    });
    return answer;
  }

  /** Asks for the outcomes of these batches. Calls `heard` with the known batches of each answer. */
  askOutcomes(batches: readonly number[], heard: (known: number[], turn: number) => void): void {
    const query = encodeOutcomesQuery({ session: SESSION, minIndex: logIndex(2), batches });
    this.#server.onOutcomesQuery({
      subject: 'outcomes',
      payload: codec('gateway').seal(FrameKind.outcomesQuery, term(1), query),
      isRequest: true,
      respond: (answer) => {
        const frame = codec('gateway').open(answer, FrameKind.outcomes)!;
        const outcomes = decodeOutcomesFrame(frame.body).batches;
        expect(outcomes.map(({ batchNo }) => batchNo)).toEqual(batches);
        const known = outcomes.filter(({ status }) => status !== OutcomeStatus.behind);
        heard(
          known.map(({ batchNo }) => batchNo),
          this.#turn,
        );
      },
    });
  }

  turns(count: number): void {
    for (let turn = 0; turn < count; turn++) {
      this.#turn += 1;
      this.time.after(0, () => undefined);
      this.time.goTo(this.time.nowMs);
    }
  }

  valuesOf(by: string): string[] {
    return this.answers.filter((answer) => answer.by === by).flatMap(({ values }) => values);
  }
}

test('reads from the cache are answered at once, and the clock is checked only every few reads', () => {
  const harness = new Harness();
  harness.time.looks = 0;
  harness.ask('a', KEYS);
  expect(harness.answers).toEqual([{ turn: 0, by: 'a', status: ReadStatus.served, values: KEYS }]);
  expect(harness.time.looks).toBeLessThanOrEqual(KEYS.length / 3);
  harness.time.looks = 0;
  harness.ask('b', ['key-1']);
  expect(harness.time.looks).toBe(2);
});

test('a record that is answered as a value survives the reuse of the memory of the store', () => {
  const harness = new Harness();
  const record = Uint8Array.of(1, 2, 3);
  harness.machine.get = () => ({ kind: 'found', record });
  const answer = harness.askByValue('key-1');
  record.fill(0);
  expect(answer?.bytes).toEqual(Uint8Array.of(1, 2, 3));
});

test('revision 0 is the present in a read that arrives as a value, as it is on the wire', () => {
  expect(new Harness().askByValue('key-1', revision(0))?.kind).toBe(AnswerKind.found);
});

test('an answer ends when its time is up, and the rest is answered in order, each once', () => {
  const harness = new Harness();
  harness.store.readMs = 0.75;
  harness.ask('a', KEYS);
  harness.turns(400);
  expect(harness.valuesOf('a')).toEqual(KEYS);
  for (const { values } of harness.answers) expect(values.length).toBeLessThanOrEqual(3);
  expect(harness.answers).toHaveLength(Math.ceil(KEYS.length / 3));
});

test('a read that exceeds the time limit of a turn is answered alone', () => {
  const harness = new Harness();
  harness.store.readMs = 3;
  harness.ask('a', KEYS.slice(0, 5));
  expect(harness.valuesOf('a')).toEqual(['key-0']);
  harness.turns(100);
  expect(harness.answers.map(({ values }) => values.length)).toEqual([1, 1, 1, 1, 1]);
  expect(harness.valuesOf('a')).toEqual(KEYS.slice(0, 5));
});

test('reads that wait take turns, and no turn begins more than fit its time', () => {
  const harness = new Harness();
  harness.store.readMs = 1;
  for (const by of ['a', 'b', 'c']) harness.ask(by, KEYS.slice(0, 6));
  harness.turns(200);
  const readIn = new Map<number, number>();
  for (const { turn, values } of harness.answers) {
    readIn.set(turn, (readIn.get(turn) ?? 0) + values.length);
  }
  expect(Math.max(...readIn.values())).toBe(2);
  expect(harness.answers.map(({ by }) => by).join('')).toBe('abcabcabc');
  for (const by of ['a', 'b', 'c']) expect(harness.valuesOf(by)).toEqual(KEYS.slice(0, 6));
});

test('a read that waits too long, or whose state was replaced meanwhile, is redirected to another storage', () => {
  const harness = new Harness();
  harness.store.readMs = 20;
  harness.ask('first', ['key-0']);
  harness.ask('second', ['key-1']);
  harness.ask('short', ['key-2'], 10);
  harness.ask('replaced', ['key-3']);
  harness.turns(9);
  harness.reachedRevision = revision(0);
  harness.turns(50);
  const statuses = Object.fromEntries(harness.answers.map(({ by, status }) => [by, status]));
  expect(statuses).toEqual({
    first: ReadStatus.served,
    second: ReadStatus.served,
    short: ReadStatus.behind,
    replaced: ReadStatus.behind,
  });
});

test('a storage that has too many reads waiting says so', () => {
  const harness = new Harness();
  harness.store.readMs = 2;
  for (let asked = 0; asked < 1_026; asked++) harness.ask('a', ['key-0']);
  expect(harness.answers.map(({ status }) => status)).toEqual([
    ReadStatus.served,
    ReadStatus.overloaded,
  ]);
});

test('outcome requests take turns with reads, and an answer has only the outcomes found within its time limit', () => {
  const harness = new Harness();
  harness.store.getMs = 1;
  const told: { readonly known: number[]; readonly turn: number }[] = [];
  for (let asked = 0; asked < 3; asked++) {
    harness.askOutcomes([1, 2, 3, 4], (known, turn) => told.push({ known, turn }));
  }
  harness.turns(50);
  expect(told.map(({ known }) => known)).toEqual([
    [1, 2],
    [1, 2],
    [1, 2],
  ]);
  expect(new Set(told.map(({ turn }) => turn)).size).toBe(3);
});

test('an unexpected error fails its read, and not the replica', () => {
  const harness = new Harness();
  jest.spyOn(harness.machine, 'get').mockImplementationOnce(() => {
    throw new RangeError('Array buffer allocation failed');
  });
  expect(harness.askByValue('missing')?.kind).toBe(AnswerKind.failed);
  expect(harness.askByValue('missing')?.kind).toBe(AnswerKind.notFound);
  expect(harness.failures).toEqual([]);
});

test('the reply to an early read names the cluster, and the index of the state that was read', () => {
  expect(new Harness().askEarly('absent')).toMatchObject({
    status: ReadStatus.served,
    answers: [{ kind: AnswerKind.notFound }],
    clusterTag: 7,
    applied: 2,
  });
});
