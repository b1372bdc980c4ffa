/** Whom a gateway asks for a linearizable get, and which answers it counts. The test gives each answer. */
import { setImmediate } from 'node:timers/promises';
import {
  AnswerKind,
  type Bus,
  BusError,
  claimedKind,
  EARLY_READ_REPLY,
  encodeReadIndexReply,
  FEATURE_LEVEL,
  FrameCodec,
  FrameKind,
  LEVEL_FLOOR,
  type Payload,
  payloadBytes,
  READ,
  ReadStatus,
  type SenderRole,
  Subjects,
  TERM_REPLY,
  type UnconfirmedIndex,
  wrapReadReply,
} from '@kvstore/contract';
import { crash, encodeUtf8, logIndex, nodeId, revision, term } from '@kvstore/std';
import { VirtualTime } from '@kvstore/testing';
import { TrustedAccess } from '../access-view.ts';
import { BATCH_LIMITS } from '../batch-limits.ts';
import { Reader, type ReaderOptions } from '../reader.ts';
import type { Routing } from '../routing.ts';
import { SKIPPED_ROUNDS_MAX } from './early-read-pace.ts';
import { LATE_MS, SURVEY_PERIOD_MS } from './index-requests.ts';

const TAG = 7;
const TERM = 3;
const INDEX = 10;
const KIND_NAMES = new Map<number | undefined, string>([
  [FrameKind.termQuery, 'term'],
  [FrameKind.readIndex, 'round'],
  [FrameKind.earlyRead, 'early'],
  [FrameKind.read, 'read'],
]);
const NOT_FOUND = {
  status: ReadStatus.served,
  revision: revision(1),
  answers: [{ kind: AnswerKind.notFound, bytes: new Uint8Array(0) }],
};

function codecOf(role: SenderRole, name: string, incarnation = 1): FrameCodec {
  const sender = { role, name, incarnation };
  return new FrameCodec({ cluster: 'c', group: 'g0', secret: new Uint8Array(16), sender });
}

interface Answer {
  readonly term?: number;
  readonly clusterTag?: number;
  readonly incarnation?: number;
  readonly sender?: string;
  readonly unconfirmed?: UnconfirmedIndex | undefined;
}

/** Members are named by single letters. `a` leads, and its storage is the gateway's home. */
class Gateway {
  readonly time = new VirtualTime();
  /** The unanswered requests, by names such as `term b`. */
  readonly open = new Map<string, PromiseWithResolvers<Payload> & { readonly frame: Payload }>();
  wakeCalls = 0;
  served = 0;
  readonly #reader: Reader;
  readonly #voters: string;

  constructor(voters = 'abc', others = '', options: Partial<ReaderOptions> = {}) {
    this.#voters = voters;
    const home = nodeId('a');
    const routing = {
      term: term(TERM),
      clusterTag: TAG,
      leader: home,
      home,
      members: idsOf(voters + others),
      storagesByPreference: () => [home],
      isLocalStorage: () => true,
      recordSuccess() {},
      recordFailure() {},
      wakeFollowers: () => (this.wakeCalls += 1),
    };
    const request: Bus['request'] = (subject, frame) => {
      const pending = { ...Promise.withResolvers<Payload>(), frame };
      this.open.set(`${KIND_NAMES.get(claimedKind(frame))} ${subject.split('.').at(-2)}`, pending);
      return pending.promise;
    };
    this.#reader = new Reader({
      bus: { request } as Bus,
      frames: codecOf('gateway', 'g'),
      subjects: new Subjects('c', 'g0'),
      routing: routing as unknown as Routing,
      access: new TrustedAccess(),
      batchLimits: BATCH_LIMITS,
      featureLevel: () => FEATURE_LEVEL,
      waitingReadsMax: 100,
      waitingQueriesMax: 100,
      clock: this.time,
      timers: this.time,
      onFatal: crash,
      ...options,
    });
  }

  get asked(): readonly string[] {
    return [...this.open.keys()];
  }

  async get(kind: 'linearizable' | 'lease' = 'linearizable'): Promise<void> {
    this.open.clear();
    const key = { namespace: 'default', key: encodeUtf8('k') };
    const request = {
      ...key,
      atRevision: undefined,
      minRevision: undefined,
      consistency: { kind },
    };
    this.#reader.get(request, 60_000).then(() => (this.served += 1), crash);
    await this.pass(0);
  }

  async pass(ms: number): Promise<void> {
    // The end of a turn comes only after a timer.
    this.time.after(ms, () => undefined);
    this.time.goTo(this.time.nowMs + ms);
    await setImmediate();
  }

  async answerTerm(member: string, answer: Answer = {}): Promise<void> {
    const { clusterTag = TAG, incarnation, sender = member } = answer;
    const reply = { clusterTag, term: term(answer.term ?? TERM), unconfirmed: answer.unconfirmed };
    const frame = codecOf('consensus', sender, incarnation).wrap(TERM_REPLY, reply.term, reply);
    await this.#answer(`term ${member}`, frame);
  }

  async answerAsLeader(voters = this.#voters, outgoing = ''): Promise<void> {
    const configuration = { voters: idsOf(voters), outgoing: idsOf(outgoing) };
    await this.answerTerm('a', { unconfirmed: { index: logIndex(INDEX), ...configuration } });
  }

  async answerEarly(applied = INDEX, clusterTag = TAG): Promise<void> {
    const body = { ...NOT_FOUND, applied: logIndex(applied), clusterTag };
    const reply = { accessRevision: 0, body };
    await this.#answer('early a', codecOf('storage', 'a').wrap(EARLY_READ_REPLY, term(0), reply));
  }

  /** Returns the index that the read waited for. */
  async answerRead(): Promise<number> {
    const storage = codecOf('storage', 'a');
    const { minIndex } = storage.unwrap(this.open.get('read a')!.frame, READ)!.body;
    await this.#answer('read a', wrapReadReply(storage, 0, NOT_FOUND));
    return minIndex;
  }

  async grantRound(): Promise<void> {
    const body = encodeReadIndexReply({ kind: 'granted', index: logIndex(INDEX) });
    const frame = codecOf('consensus', 'a').seal(FrameKind.readIndexReply, term(TERM), body);
    await this.#answer('round a', frame);
  }

  async refuse(name: string): Promise<void> {
    this.#take(name).reject(new BusError('NO_RESPONDERS', name));
    await setImmediate();
  }

  /** A whole get, which these voters confirm in this order. */
  async getConfirmedBy(voters: string): Promise<void> {
    await this.get();
    for (const voter of voters) await this.answerTerm(voter);
    await this.answerAsLeader();
    await this.answerEarly();
  }

  async #answer(name: string, frame: Payload): Promise<void> {
    this.#take(name).resolve(payloadBytes(frame));
    await setImmediate();
  }

  #take(name: string): PromiseWithResolvers<Payload> {
    const pending = this.open.get(name);
    if (pending === undefined) throw new Error(`"${name}" is not among ${this.asked.join()}`);
    this.open.delete(name);
    return pending;
  }
}

function idsOf(letters: string) {
  return letters.split('').map(nodeId);
}

test('a get is served by the answers to requests that were all sent at once', async () => {
  const gateway = new Gateway();
  await gateway.get();
  expect(gateway.asked).toEqual(['term a', 'term b', 'term c', 'early a']);
  await gateway.answerEarly();
  await gateway.answerAsLeader();
  expect(gateway.served).toBe(0);
  await gateway.answerTerm('c');
  expect(gateway.served).toBe(1);
  expect(gateway.asked).toEqual(['term b']);
  expect(gateway.wakeCalls).toBe(0);
});

test('between two surveys, only the quickest voters are asked', async () => {
  const gateway = new Gateway('abcde', 'l');
  await gateway.getConfirmedBy('lecb');
  await gateway.getConfirmedBy('ec');
  expect([gateway.served, gateway.asked]).toEqual([2, []]);
  await gateway.pass(SURVEY_PERIOD_MS);
  await gateway.get();
  expect(gateway.asked).toContain('term d');
});

test.each<[string, string, Answer]>([
  ['a learner', 'l', {}],
  ['a voter of a later term', 'b', { term: TERM + 1 }],
  ['a voter of an earlier term', 'b', { term: TERM - 1 }],
  ['a voter of another cluster', 'b', { clusterTag: TAG + 1 }],
  ['an earlier start of a voter', 'b', { incarnation: 0 }],
  ['the leader in the name of a voter', 'b', { sender: 'a' }],
])('%s does not confirm the leader', async (_, member, answer) => {
  const gateway = new Gateway('abc', 'l');
  await gateway.getConfirmedBy('b');
  await gateway.pass(SURVEY_PERIOD_MS);
  await gateway.get();
  await gateway.answerEarly();
  await gateway.answerAsLeader();
  await gateway.answerTerm(member, answer);
  expect(gateway.served).toBe(1);
  await gateway.answerTerm('c');
  expect(gateway.served).toBe(2);
});

test.each([
  ['both halves of a joint configuration', 'ade', 'abc', 'de', 'b'],
  ['both halves, also if the old one answers first', 'ade', 'abc', 'bc', 'd'],
  ['a majority without a leader that is no voter', 'bcd', '', 'b', 'c'],
])('a get needs %s', async (_, voters, outgoing, tooFew, last) => {
  const gateway = new Gateway('abcde');
  await gateway.get();
  await gateway.answerEarly();
  await gateway.answerAsLeader(voters, outgoing);
  for (const voter of tooFew) await gateway.answerTerm(voter);
  expect(gateway.served).toBe(0);
  await gateway.answerTerm(last);
  expect(gateway.served).toBe(1);
});

test.each<[string, (gateway: Gateway) => Promise<void>]>([
  ['is stalled', (gateway) => gateway.pass(LATE_MS + 10)],
  ['is down', (gateway) => gateway.refuse('term b')],
])('if the chosen voter %s, the leader confirms itself, and another is chosen', async (_, fail) => {
  const gateway = new Gateway();
  await gateway.getConfirmedBy('b');
  await gateway.get();
  await gateway.answerEarly();
  await gateway.answerAsLeader();
  await fail(gateway);
  await gateway.grantRound();
  await gateway.getConfirmedBy('c');
  await gateway.getConfirmedBy('c');
  expect([gateway.served, gateway.asked]).toEqual([4, []]);
  expect(gateway.wakeCalls).toBe(0);
});

test('a gateway that reaches only the leader waits for the voters once in a period', async () => {
  const gateway = new Gateway();
  await gateway.get();
  await gateway.answerEarly();
  await gateway.answerAsLeader();
  await gateway.pass(LATE_MS + 10);
  await gateway.grantRound();
  await gateway.get();
  expect(gateway.asked).toEqual(['round a', 'early a']);
  await gateway.grantRound();
  await gateway.answerEarly();
  await gateway.pass(SURVEY_PERIOD_MS);
  await gateway.getConfirmedBy('b');
  expect(gateway.served).toBe(3);
});

test('a leader that names no index yet is asked for a round at once', async () => {
  const gateway = new Gateway();
  await gateway.get();
  await gateway.answerTerm('a');
  expect(gateway.asked).toContain('round a');
});

test.each([
  ['below the index', INDEX - 1, TAG],
  ['of another cluster', INDEX, TAG + 1],
])('a storage whose early answer is %s is asked again', async (_, applied, clusterTag) => {
  const gateway = new Gateway('a');
  await gateway.get();
  await gateway.answerEarly(applied, clusterTag);
  await gateway.answerAsLeader();
  expect(gateway.served).toBe(0);
  expect(await gateway.answerRead()).toBe(INDEX);
  expect(gateway.served).toBe(1);
});

test('a storage that is always behind is rarely asked early, and again once it has caught up', async () => {
  const gateway = new Gateway('a');
  const earlyReadsAmong = async (gets: number, applied: number): Promise<number> => {
    let count = 0;
    for (let get = 0; get < gets; get++) {
      await gateway.get();
      const isEarly = gateway.open.has('early a');
      count += Number(isEarly);
      if (isEarly) await gateway.answerEarly(applied);
      await gateway.answerAsLeader();
      if (gateway.open.has('read a')) await gateway.answerRead();
    }
    return count;
  };
  expect(await earlyReadsAmong(200, INDEX - 1)).toBeLessThanOrEqual(10);
  expect(await earlyReadsAmong(100, INDEX)).toBeGreaterThanOrEqual(100 - SKIPPED_ROUNDS_MAX);
  expect(gateway.served).toBe(300);
});

test('a busy gateway does not ask the storage early', async () => {
  const gateway = new Gateway('abc', '', { busyReadsMin: 1 });
  await gateway.get();
  expect(gateway.asked).toEqual(['term a', 'term b', 'term c']);
});

test.each<[string, Partial<ReaderOptions>, 'linearizable' | 'lease']>([
  ['below the floor', { featureLevel: () => LEVEL_FLOOR - 1 }, 'linearizable'],
  ['for a lease that has run out', { lease: () => undefined }, 'lease'],
])('the leader confirms itself %s', async (_, options, kind) => {
  const gateway = new Gateway('abc', '', options);
  await gateway.get(kind);
  expect(gateway.asked).toEqual(['round a']);
});
