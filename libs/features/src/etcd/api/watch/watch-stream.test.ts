/** A stream over a store in memory that answers late, and a client that reads slowly, checked against the store's log. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { type KvEntry, WatchedRevision } from '@kvstore/cluster-client';
import { type Failure, failure } from '@kvstore/contract';
import { AnswerBudget, WatchMemory, type WatchOutput } from '@kvstore/service';
import type { Change, StoredRecord } from '@kvstore/state-machine';
import { crash, type Revision } from '@kvstore/std';
import { Dice, eventually, forSeeds } from '@kvstore/testing';
import { type CreateRequest, NO_WATCH, type StreamResponse } from './watch-messages.ts';
import type { WatchSource } from './watch-source.ts';
import { rangeOf, WatchStream } from './watch-stream.ts';

const KEYS = ['a', 'b', 'c', 'd', 'e', 'f'];
const LIMITS = {
  batchEventsMax: 3,
  queueBytesMax: 2_000,
  fragmentBytes: 700,
  responseBytesMax: 10_000,
};
const NOTHING = Buffer.alloc(0);
const CREATE: CreateRequest = {
  kind: 'create',
  id: 0n,
  key: Buffer.from('a'),
  rangeEnd: Buffer.of(0),
  startRevision: 0,
  withPuts: true,
  withDeletes: true,
  withPrevious: true,
  withProgress: false,
  allowsFragments: false,
};

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

interface Follower {
  readonly output: WatchOutput;
  readonly covers: (key: string) => boolean;
  delivered: Revision;
  isPaused: boolean;
}

/** Revision n is `log[n - 1]`. The value of a put is its revision. */
class Store implements WatchSource {
  readonly namespace = 'etcd';
  readonly budget = new AnswerBudget();
  readonly memory = new WatchMemory(this.budget);
  readonly log: Change[][] = [];
  readonly followers = new Set<Follower>();
  watermark = 0;
  failure: Failure | undefined;
  readonly #dice: Dice;

  constructor(dice: Dice) {
    this.#dice = dice;
    this.write(['a']);
  }

  write(keys: readonly string[]): void {
    const modRevision = this.log.length + 1;
    const recordOf = (key: string): object => {
      const before = this.entryAt(key, modRevision - 1);
      const version = (before?.version ?? 0) + 1;
      const createRevision = before?.createRevision ?? modRevision;
      if (version > 1 && this.#dice.oneIn(3)) return { kind: 'tombstone', modRevision };
      const put = {
        kind: 'value',
        createRevision,
        modRevision,
        version,
        value: Buffer.from(`${modRevision}`),
      };
      return this.#dice.oneIn(5) ? { ...put, value: NOTHING, chunks: {} } : put;
    };
    const { namespace } = this;
    this.log.push(
      keys.map((key) => ({
        namespace,
        key: Buffer.from(key),
        record: recordOf(key) as StoredRecord,
      })),
    );
  }

  entryAt(key: string, revision: number): KvEntry | undefined {
    const isOfKey = (change: Change): boolean => text(change.key) === key;
    const record = this.log.slice(0, revision).flat().findLast(isOfKey)?.record;
    return record?.kind === 'value' ? record : undefined;
  }

  /** Takes a follower one revision further. */
  advance(follower: Follower): void {
    if (follower.isPaused || follower.delivered === this.log.length) return;
    const revision = (follower.delivered = (follower.delivered + 1) as Revision);
    const changes = this.log[revision - 1]?.filter(({ key }) => follower.covers(text(key))) ?? [];
    if (changes.length === 0) return;
    follower.isPaused = !follower.output.changes(new WatchedRevision(revision, changes));
  }

  history: WatchSource['history'] = () => {
    const [currentRevision, oldest] = [
      this.log.length as Revision,
      (this.watermark + 1) as Revision,
    ];
    return this.#late(this.failure ?? { kind: 'history', currentRevision, oldest });
  };

  watch: WatchSource['watch'] = (range, after, output) => {
    const covers = (key: string): boolean => {
      if (range.kind === 'range') return key >= text(range.from);
      return key === text(range.kind === 'key' ? range.key : range.prefix);
    };
    const follower = { output, covers, delivered: after, isPaused: true };
    this.followers.add(follower);
    this.#late(undefined)
      .then(() => {
        follower.isPaused = false;
        output.open(after);
      })
      .catch(crash);
    return {
      get delivered() {
        return follower.delivered;
      },
      resume: () => void (follower.isPaused = false),
      close: () => void this.followers.delete(follower),
    };
  };

  readPrevious: WatchSource['readPrevious'] = ({ key, record: { modRevision: revision } }) => {
    const entry = this.entryAt(text(key), revision - 1) as KvEntry;
    const gone = failure('REVISION_COMPACTED', '', { extra: { oldest: this.watermark } });
    return this.#late(revision <= this.watermark ? gone : { kind: 'found', entry, revision });
  };

  value: WatchSource['value'] = ({ modRevision }) => this.#late(Buffer.from(`${modRevision}`));

  async #late<const Result>(result: Result): Promise<Result> {
    do await nextTurn();
    while (this.#dice.oneIn(2));
    return result;
  }
}

function opened(dice = new Dice(1), limits = LIMITS) {
  const store = new Store(dice);
  const client = {
    responses: [] as StreamResponse[],
    ends: [] as Failure[],
    isFull: false,
    isSlow: false,
  };
  const send = (response: StreamResponse): boolean => {
    if (client.isFull) client.ends.push(failure('INTERNAL', 'sent to a full output'));
    client.responses.push(response);
    client.isFull = client.isSlow && dice.oneIn(3);
    return !client.isFull;
  };
  const output = {
    connection: { unsentBytes: 0, disconnect: jest.fn() },
    send,
    end: (why: Failure) => void client.ends.push(why),
  };
  const stream = new WatchStream(
    store,
    output,
    (error) => failure('INTERNAL', String(error)),
    limits,
  );
  const drain = (): void => {
    client.isFull = false;
    stream.resume();
  };
  const until = (what: string, condition: () => boolean): Promise<void> =>
    eventually(what, async () => {
      for (let turn = 0; turn < 200 && !condition(); turn++) {
        for (const follower of store.followers) store.advance(follower);
        drain();
        await nextTurn();
      }
      return condition();
    });
  return { store, client, stream, drain, until };
}

/** Throws unless every response is what the log requires at that position. Returns the number of events. */
function check(store: Store, requests: CreateRequest[], responses: StreamResponse[]): number {
  const watches = new Map<bigint, { request: CreateRequest; due: string[]; told: number }>();
  const shown = (key: Uint8Array, revision: number, value: unknown, before: unknown): string =>
    JSON.stringify([revision, text(key), value, before]);
  const nextDue = (due: string[]): number => Number(/\d+/.exec(due[0] ?? '')?.[0] ?? Infinity);
  const dueOf = (request: CreateRequest, start: number): string[] =>
    store.log.slice(start - 1).flatMap((changes) =>
      changes.flatMap(({ key, record: { kind, modRevision } }) => {
        const order = Buffer.compare(key, request.key);
        if (request.rangeEnd.length === 0 ? order !== 0 : order < 0) return [];
        if (!(kind === 'value' ? request.withPuts : request.withDeletes)) return [];
        const before = request.withPrevious ? store.entryAt(text(key), modRevision - 1) : undefined;
        const value = kind === 'value' ? `${modRevision}` : null;
        return shown(key, modRevision, value, before && `${before.modRevision}`);
      }),
    );
  let count = 0;
  for (const { id, revision, events, isCreated, isCanceled, isFragment } of responses) {
    const watch = watches.get(id);
    if (isCreated) {
      const request = requests.shift() as CreateRequest;
      const start = request.startRevision || revision + 1;
      expect(watch).toBeUndefined();
      watches.set(id, { request, due: dueOf(request, start), told: start - 1 });
    } else if (isCanceled) {
      watches.delete(id);
    } else if (events === undefined) {
      for (const each of id === NO_WATCH ? watches.values() : [watch]) {
        if (each === undefined) throw new Error(`progress of watch ${id}, which is not open`);
        expect(revision).toBeGreaterThanOrEqual(Math.max(1, each.told));
        expect(revision).toBeLessThan(nextDue(each.due));
      }
    } else {
      if (watch === undefined) throw new Error(`events of watch ${id}, which is not open`);
      const got = events.map(({ key, record, previous }) => {
        const value = record.kind === 'value' ? text(record.value) : null;
        return shown(key, record.modRevision, value, previous && text(previous.value));
      });
      expect(events.at(-1)?.record.modRevision).toBe(revision);
      expect(got).toEqual(watch.due.splice(0, got.length));
      expect(nextDue(watch.due) === revision).toBe(isFragment === true);
      expect(isFragment && !watch.request.allowsFragments).toBeFalsy();
      watch.told = revision;
      count += got.length;
    }
  }
  return count;
}

test('every event comes once, in order and complete, and progress never overtakes an event', async () => {
  let events = 0;
  await forSeeds(40, async (dice) => {
    const { store, client, stream, drain, until } = opened(dice);
    const requests: CreateRequest[] = [];
    const create = (request: CreateRequest): void => {
      requests.push(request);
      stream.receive(request);
    };
    client.isSlow = true;
    for (let step = 0; step < 400; step++) {
      const followers = [...store.followers];
      if (dice.oneIn(8))
        store.write([...new Set([dice.pick(KEYS), ...dice.list(6, () => dice.pick(KEYS))])]);
      if (dice.oneIn(30)) {
        create({
          ...CREATE,
          key: Buffer.from(dice.pick(KEYS)),
          rangeEnd: dice.pick([NOTHING, Buffer.of(0)]),
          startRevision: dice.oneIn(2) ? 0 : 1 + dice.below(store.log.length + 4),
          withPuts: !dice.oneIn(6),
          withDeletes: !dice.oneIn(6),
          withPrevious: dice.oneIn(2),
          withProgress: dice.oneIn(2),
          allowsFragments: dice.oneIn(2),
        });
      }
      if (dice.oneIn(40)) stream.receive({ kind: 'cancel', id: BigInt(dice.below(12)) });
      if (dice.oneIn(10)) stream.receive({ kind: 'progress' });
      if (dice.oneIn(200)) store.watermark = dice.below(store.log.length);
      if (dice.oneIn(4)) drain();
      for (const follower of followers) {
        if (dice.oneIn(3)) store.advance(follower);
        const isOpen = !follower.isPaused && store.followers.has(follower);
        if (isOpen && dice.oneIn(20)) follower.output.progress(follower.delivered);
      }
      if (dice.oneIn(2)) await nextTurn();
    }
    for (let n = 0; n < 4; n++) store.write(['a']);
    create(CREATE);
    stream.receive({ kind: 'progress' });
    await until('the progress is the present', () =>
      client.responses.some(({ id, revision }) => id === NO_WATCH && revision === store.log.length),
    );
    stream.close();
    expect(store.budget.heldBytes).toBe(0);
    events += check(store, requests, client.responses);
    expect(client.ends).toEqual([]);
  });
  expect(events).toBeGreaterThan(5_000);
});

test('a client that does not read pauses its watches', async () => {
  const { store, client, stream, until } = opened();
  stream.receive(CREATE);
  await until('it is created', () => client.responses.length === 1);
  client.isSlow = true;
  const [follower] = [...store.followers] as [Follower];
  for (let n = 0; n < 200; n++) {
    store.write(['a']);
    store.advance(follower);
    await nextTurn();
  }
  expect(follower.delivered).toBeLessThan(40);
  await until('all has come', () => client.responses.length === 201);
  stream.close();
  expect(store.followers.size).toBe(0);
});

test('a watch whose previous value is compacted is canceled, and gets no event without it', async () => {
  const { store, client, stream, until } = opened();
  stream.receive(CREATE);
  await until('it is created', () => client.responses.length === 1);
  for (let n = 0; n < 3; n++) store.write(['a']);
  store.watermark = 3;
  await until('it is canceled', () => client.responses.length > 1);
  expect(client.responses.slice(1)).toMatchObject([
    { id: 0n, isCanceled: true, compactRevision: 4 },
  ]);
  expect(store.followers.size).toBe(0);
});

test('a revision that is too large for one response cancels its watch, and names the limit', async () => {
  const { store, client, stream, until } = opened(undefined, {
    ...LIMITS,
    responseBytesMax: 1_000,
  });
  stream.receive(CREATE);
  await until('it is created', () => client.responses.length === 1);
  store.write(KEYS);
  await until('it is canceled', () => client.responses.length > 1);
  const cancelReason = { detail: expect.stringContaining('1000 bytes') as string };
  expect(client.responses.slice(1)).toMatchObject([{ isCanceled: true, cancelReason }]);
});

test('a refusal cancels one watch, and a transient failure ends the stream', async () => {
  const { store, client, stream, until } = opened();
  store.failure = failure('PERMISSION_DENIED', 'no');
  stream.receive(CREATE);
  await until('it is refused', () => client.responses.length === 1);
  expect(client.responses).toMatchObject([{ id: NO_WATCH, isCreated: true, isCanceled: true }]);
  store.failure = failure('UNAVAILABLE', 'no leader');
  stream.receive(CREATE);
  await until('the stream ends', () => client.ends.length === 1);
  expect(client.ends).toEqual([store.failure]);
});

test('requests that pile up end the stream', () => {
  const { client, stream } = opened();
  for (let n = 0; n < 20_000; n++) stream.receive(CREATE);
  expect(client.ends).toMatchObject([{ code: 'OVERLOADED' }]);
});

test.each([
  ['a', '', 'key'],
  ['a/', 'a0', 'prefix'],
  ['a', 'c', 'range'],
  ['b', '\0', 'range'],
  ['b', 'b', undefined],
])('key %j with range end %j is a watch of kind %s', (key, end, kind) => {
  expect(rangeOf('etcd', Buffer.from(key), Buffer.from(end))?.kind).toBe(kind);
});
