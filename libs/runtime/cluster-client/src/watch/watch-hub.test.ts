/** Watchers over two replicas of one log: the events that each receives are compared with the log itself. */
import { type Failure, failure } from '@kvstore/contract';
import { APPLY_FEATURES } from '@kvstore/features/apply';
import {
  type ChangePosition,
  type Query,
  type Command,
  decodeResult,
  encodeQuery,
  FEATURE_LEVEL,
  StateMachine,
} from '@kvstore/state-machine';
import {
  decodeUtf8,
  encodeUtf8,
  logIndex,
  logTimeMs,
  type Revision,
  SeededRandom,
  term,
  type Timers,
} from '@kvstore/std';
import {
  changes,
  eventually,
  MemoryOrderedStore,
  realClock,
  realTimers,
  rethrow,
} from '@kvstore/testing';
import type { QueryAnswer, QueryOptions } from '../kv-cluster.ts';
import type { ChangeSource, NextChanges } from './change-source.ts';
import { WatchHub } from './watch-hub.ts';
import type { WatchRange } from './watch-range.ts';
import type { Delivered, Watch, WatchSink } from './watch.ts';
import type { WatchedRevision } from './watched-revision.ts';

type Edit = readonly [key: string, value: string | undefined];

/** Applies one log to some replicas, of which the later ones may lag. Answers from any of them. */
class Replicas implements ChangeSource {
  readonly log: (readonly Edit[])[] = [];
  readonly machines: readonly StateMachine[];
  /** Entries that each replica has applied. */
  readonly #applied: number[];
  readonly #waiting: (() => void)[] = [];
  /** The index of the replica that answers. */
  home = 0;
  failing: Failure | undefined;
  bytesMax = 1_000_000;

  constructor(count = 1) {
    this.machines = Array.from({ length: count }, () => {
      const machine = new StateMachine(new MemoryOrderedStore(), APPLY_FEATURES);
      apply(machine, 0, [{ kind: 'register-session', ttlMs: 1e12 }]);
      apply(machine, SESSION, [{ kind: 'raise-level', level: FEATURE_LEVEL, sessions: 'any' }]);
      return machine;
    });
    this.#applied = this.machines.map(() => 0);
  }

  /** Writes the edits as one revision. */
  write(...edits: readonly Edit[]): void {
    this.log.push(edits);
    this.catchUp(0);
  }

  /** Skips revisions, as before a restore. There must be no keys. */
  advance(to: Revision): void {
    const write = { principal: 'p', namespace: 'default', idempotencyKey: undefined, digest: 0 };
    const [machine] = this.machines as [StateMachine];
    apply(machine, SESSION, [{ kind: 'advance-revision', ...write, to }]);
    expect(machine.revision).toBe(to);
    for (const wake of this.#waiting.splice(0)) wake();
  }

  catchUp(replica: number): void {
    const machine = this.machines[replica] as StateMachine;
    for (const edits of this.log.slice(this.#applied[replica]))
      apply(machine, SESSION, [commandOf(edits)]);
    this.#applied[replica] = this.log.length;
    for (const wake of this.#waiting.splice(0)) wake();
  }

  async query<Asked extends Query>(
    query: Asked,
    { consistency, minRevision = 0 as Revision }: QueryOptions,
  ): Promise<QueryAnswer<Asked>> {
    await new Promise((resolve) => setImmediate(resolve));
    if (this.failing !== undefined) return this.failing;
    const replica = consistency.kind === 'linearizable' ? 0 : this.home;
    const machine = this.machines[replica] as StateMachine;
    if (machine.revision < minRevision) return failure('DEADLINE_EXCEEDED', 'it lags');
    const result = this.#read(machine, query);
    if (!('kind' in result)) return { kind: 'answered', result, revision: machine.revision };
    return result.kind === 'future'
      ? failure('INVALID_ARGUMENT', 'of another history')
      : failure('REVISION_COMPACTED', 'gone');
  }

  async nextChanges(at: ChangePosition, waitMs: number): Promise<NextChanges> {
    await new Promise((resolve) => setImmediate(resolve));
    if (this.failing !== undefined) return { kind: 'failed' };
    const machine = this.machines[this.home] as StateMachine;
    if (machine.revision < at.revision) {
      await new Promise<void>((resolve) => {
        this.#waiting.push(resolve);
        setTimeout(resolve, waitMs).unref();
      });
    }
    if (machine.revision < at.revision) return { kind: 'none', revision: machine.revision };
    const result = this.#read(machine, changes(0, { at }));
    return 'kind' in result
      ? { kind: 'unreadable' }
      : { kind: 'changes', result, revision: machine.revision };
  }

  #read<Asked extends Query>(machine: StateMachine, query: Asked) {
    // Encode the query as for a real storage, which rejects numbers above 2^53-1.
    encodeQuery(query);
    const limited: Asked = { ...query, bytesMax: this.bytesMax };
    const result = machine.query(limited, () => false);
    return decodeResult<Asked>(query.kind, result);
  }
}

/** The session id that the first command of the first entry creates. */
const SESSION = 1024;
let batchNo = 0;

function apply(machine: StateMachine, session: number, commands: readonly Command[]): void {
  batchNo += 1;
  machine.apply({
    index: logIndex(machine.appliedIndex + 1),
    term: term(1),
    opening: false,
    stamp: logTimeMs(1_000),
    batches: [{ session, batchNo, doneBelow: batchNo, commands }],
  });
}

function commandOf(edits: readonly Edit[]): Command {
  const write = { principal: 'p', namespace: 'default', idempotencyKey: undefined, digest: 0 };
  const content = { contentType: 't', tags: [], ttlMs: undefined };
  const success = edits.map(([name, value]) => {
    const key = encodeUtf8(name);
    if (value === undefined) return { kind: 'delete', key } as const;
    return { kind: 'put', key, value: encodeUtf8(value), ...content } as const;
  });
  return { kind: 'transaction', ...write, compares: [], success, failure: [] };
}

const prefix = (text: string): WatchRange => ({
  namespace: 'default',
  kind: 'prefix',
  prefix: encodeUtf8(text),
});

/** Accepts `room` revisions, then none until it is emptied. */
class Sink implements WatchSink {
  readonly delivered: string[] = [];
  #last = 0;
  opened: number | undefined;
  ended: Failure | undefined;
  endedAt: number | undefined;
  room = Infinity;
  declines = (): boolean => false;
  newest: WatchedRevision | undefined;
  watch: Watch | undefined;

  open(revision: Revision): void {
    expect(this.opened).toBeUndefined();
    this.opened = revision;
  }

  deliver(watched: WatchedRevision): Delivered {
    if (this.declines()) return 'declined';
    this.newest = watched;
    const { revision, changes: all } = watched;
    expect(this.room).toBeGreaterThan(0);
    expect(revision).toBeGreaterThan(this.#last);
    this.#last = revision;
    this.delivered.push(`${revision} ${all.map(textOf).join(' ')}`);
    return --this.room > 0;
  }

  end(why: Failure, delivered: Revision | undefined): void {
    expect(this.ended).toBeUndefined();
    this.ended = why;
    this.endedAt = delivered;
  }

  take(room: number): void {
    this.room = room;
    this.watch?.resume();
  }
}

function textOf({ key, record }: WatchedRevision['changes'][number]): string {
  return `${decodeUtf8(key)}=${record.kind === 'value' ? decodeUtf8(record.value) : '-'}`;
}

let hub: WatchHub;

function hubOver(source: ChangeSource, timers: Timers = realTimers): WatchHub {
  hub = new WatchHub({
    source,
    clock: realClock,
    timers,
    random: new SeededRandom(1),
    onFatal: rethrow,
  });
  return hub;
}

afterEach(() => hub.stop(failure('UNAVAILABLE', 'over')));

function watch(range: WatchRange, after?: number, sink = new Sink()): Sink {
  const request = { range, after: after as Revision | undefined, timeoutMs: 5_000 };
  sink.watch = hub.watch(request, sink);
  return sink;
}

const isOpen = (sink: Sink) => (): boolean => sink.opened !== undefined;

test('a watcher receives the changes after it opened, and another can replay earlier ones', async () => {
  const source = new Replicas();
  source.write(['a/1', 'before']);
  hubOver(source);
  const now = watch(prefix('a/'));
  const past = watch(prefix('a/'), 0);
  await eventually('both are open', () => isOpen(now)() && isOpen(past)());
  expect([now.opened, past.opened]).toEqual([1, 0]);
  source.write(['a/1', 'x'], ['b', 'y'], ['a/2', 'z']);
  source.write(['b', 'elsewhere']);
  source.write(['a/1', undefined]);
  await eventually(
    'both were told',
    () => now.delivered.length === 2 && past.delivered.length === 3,
  );
  expect(now.delivered).toEqual(['2 a/1=x a/2=z', '4 a/1=-']);
  expect(past.delivered).toEqual(['1 a/1=before', ...now.delivered]);
  await eventually('the mark moves on', () => now.watch?.delivered === 4);
});

test('a watcher with a backlog does not make the hub read it', async () => {
  const source = new Replicas();
  for (let n = 0; n < 20; n++) source.write(['a', String(n)]);
  source.bytesMax = 1;
  const polled: number[] = [];
  hubOver({
    query: (query, options) => source.query(query, options),
    nextChanges: (at, waitMs) => (polled.push(at.revision), source.nextChanges(at, waitMs)),
  });
  const sink = watch(prefix('a'), 0);
  await eventually('the hub polls', () => polled.length > 0);
  expect([polled[0], sink.delivered.length]).toEqual([21, 20]);
});

test('a watch selects a key, a prefix or a bounded range within one namespace', async () => {
  const source = new Replicas();
  hubOver(source);
  const range = (from: string, to?: string): WatchRange => ({
    namespace: 'default',
    kind: 'range',
    from: encodeUtf8(from),
    to: to === undefined ? undefined : encodeUtf8(to),
  });
  const key: WatchRange = { namespace: 'default', kind: 'key', key: encodeUtf8('b') };
  const ranges = [key, prefix('b'), prefix(''), range('b', 'c'), range('b/2'), range('c', 'b')];
  const listening = [...ranges, { ...prefix('b'), namespace: 'other' }].map((each) => watch(each));
  await eventually('all are open', () => listening.every((sink) => isOpen(sink)()));
  const names = ['a', 'b', 'b/1', 'b/2', 'c'];
  for (const name of names) source.write([name, name]);
  await eventually('all were told', () => listening.every((sink) => sink.watch?.delivered === 5));
  const expected = ['b', 'b b/1 b/2', 'a b b/1 b/2 c', 'b b/1 b/2', 'b/2 c', '', ''];
  const keysOf = ({ delivered }: Sink): string =>
    delivered.map((each) => each.split('=')[1]).join(' ');
  expect(listening.map(keysOf)).toEqual(expected);
  const catchingUp = ranges.map((each) => watch(each, 0));
  await eventually('all caught up', () => catchingUp.every((sink) => sink.watch?.delivered === 5));
  expect(catchingUp.map(keysOf)).toEqual(expected.slice(0, -1));
});

test('the changes of a revision are rendered once for all watchers of a range', async () => {
  const source = new Replicas();
  hubOver(source);
  let shown = 0;
  const show = ({ revision }: WatchedRevision): number => (shown += 1) && revision;
  const seen: number[] = [];
  class Showing extends Sink {
    override deliver(revision: WatchedRevision): Delivered {
      seen.push(revision.renderCached(show));
      return super.deliver(revision);
    }
  }
  const sinks = [1, 2, 3].map(() => watch(prefix('a'), undefined, new Showing()));
  await eventually('all listen', () => sinks.every((sink) => isOpen(sink)()));
  source.write(['a', '1']);
  await eventually('all were told', () => seen.length === 3);
  expect([seen, shown]).toEqual([[1, 1, 1], 1]);
});

test('watchers that catch up share a revision that is larger than one answer', async () => {
  const source = new Replicas();
  source.write(['a', '1'], ['b', '2'], ['c', '3']);
  source.bytesMax = 1;
  hubOver(source);
  const sinks = [watch(prefix(''), 0), watch(prefix(''), 0), watch(prefix('b'), 0)] as const;
  await eventually('all were told', () => sinks.every(({ newest }) => newest !== undefined));
  expect(sinks.flatMap(({ delivered }) => delivered)).toEqual([
    '1 a=1 b=2 c=3',
    '1 a=1 b=2 c=3',
    '1 b=2',
  ]);
  expect(sinks[0].newest).toBe(sinks[1].newest);
});

test('a declined revision does not count as delivered, and comes again', async () => {
  const source = new Replicas();
  hubOver(source);
  const sink = watch(prefix(''));
  let offers = 0;
  sink.declines = () => ++offers === 1;
  await eventually('it is open', isOpen(sink));
  source.write(['a', '1']);
  await eventually('it has declined', () => offers === 1);
  expect(sink.watch?.delivered).toBe(0);
  sink.take(Infinity);
  await eventually('it was told', () => offers === 2);
  expect(sink.delivered).toEqual(['1 a=1']);
});

test('many watchers are notified in batches', async () => {
  const source = new Replicas();
  const gathering: (() => void)[] = [];
  hubOver(source, {
    ...realTimers,
    after(ms, callback) {
      if (ms !== 10) return realTimers.after(ms, callback);
      gathering.push(callback);
      return { cancel: () => undefined };
    },
  });
  const sinks = Array.from({ length: 100 }, () => watch(prefix('a')));
  await eventually('all listen', () => sinks.every((sink) => isOpen(sink)()));
  source.write(['b', 'of no concern']);
  source.write(['a', '1']);
  await eventually('what comes next gathers', () => gathering.length === 1);
  for (const value of ['2', '3', '4']) source.write(['a', value]);
  expect(sinks.every(({ delivered }) => delivered.length === 1)).toBe(true);
  gathering.shift()?.();
  await eventually('all were told', () => sinks.every(({ delivered }) => delivered.length === 4));
  await eventually('it gathers again', () => gathering.length === 1);
});

test.each([900, 2 ** 53 - 1])(
  'a start revision in the future (%d) is treated as belonging to another history',
  async (after) => {
    const source = new Replicas();
    source.write(['a', '1']);
    hubOver(source);
    const sink = watch(prefix('a'), after);
    await eventually('it ended', () => sink.ended !== undefined);
    expect([sink.ended?.code, sink.opened, sink.endedAt]).toEqual([
      'INVALID_ARGUMENT',
      undefined,
      undefined,
    ]);
  },
);

test('a store that was recreated ends its watchers', async () => {
  const source = new Replicas(2);
  hubOver(source);
  for (let i = 0; i < 20; i++) source.write(['a', `${i}`]);
  const sink = watch(prefix('a'));
  await eventually('it is open', isOpen(sink));
  const anew = new Replicas();
  anew.write(['a', 'anew']);
  source.query = (query, options) => anew.query(query, options);
  source.nextChanges = (at) => anew.nextChanges(at, 5);
  await eventually('it ended', () => sink.ended !== undefined);
  expect([sink.ended?.code, sink.endedAt]).toEqual(['INVALID_ARGUMENT', 20]);
  const next = watch(prefix('a'));
  await eventually('the next one opens', isOpen(next));
  anew.write(['a', 'again']);
  await eventually('it is delivered', () => next.delivered.length === 1);
});

test('after a restore the old watchers end, and new ones are notified without reading by themselves', async () => {
  const source = new Replicas();
  source.write(['a', '1'], ['b', '1']);
  source.write(['a', undefined], ['b', undefined]);
  hubOver(source);
  const old = [prefix('a'), prefix('b')].map((range) => watch(range));
  await eventually('they are open', () => old.every((sink) => isOpen(sink)()));
  const to = 1_000_000 as Revision;
  source.advance(to);
  const next = watch(prefix('a'));
  await eventually('they ended', () => old.every(({ ended }) => ended !== undefined));
  expect(old.map(({ ended, endedAt }) => [ended?.code, endedAt])).toEqual([
    ['REVISION_COMPACTED', 2],
    ['REVISION_COMPACTED', 2],
  ]);
  await eventually('the next one is open', isOpen(next));
  expect(next.opened).toBe(to);
  await eventually('the hub has moved on', () => hub.delivered >= to);
  let reads = 0;
  const query = source.query.bind(source);
  source.query = (asked, options) => {
    reads += 1;
    return query(asked, options);
  };
  for (let n = 1; n <= 20; n++) {
    source.write(['a', `${n}`]);
    await eventually('it is told', () => next.delivered.length === n);
  }
  expect(reads).toBeLessThan(3);
});

test('no event is lost, duplicated or reordered, despite slow watchers and storages that lag, fail or truncate answers', async () => {
  const random = new SeededRandom(11);
  const source = new Replicas(3);
  hubOver(source);
  const ranges = ['', 'a', 'b', 'c/', 'c/1'].map(prefix);
  const sinks: (readonly [Sink, WatchRange])[] = [];
  for (let step = 0; step < 600; step++) {
    const names = ['a', 'b', 'c/1', 'c/2', 'c/11', 'd'].filter(() => random.below(3) === 0);
    const edits = names.map((name) => [name, `${step}`] as const);
    if (edits.length > 0) source.write(...edits);
    if (random.below(10) === 0) source.catchUp(1 + random.below(2));
    if (random.below(40) === 0) source.home = random.below(3);
    if (random.below(60) === 0) source.failing = failure('UNAVAILABLE', 'for a moment');
    else if (random.below(5) === 0) source.failing = undefined;
    source.bytesMax = random.below(4) === 0 ? 1 : 1_000_000;
    if (sinks.length < 40 && random.below(8) === 0) {
      const range = ranges[random.below(ranges.length)] as WatchRange;
      const after = random.below(2) === 0 ? undefined : random.below(source.log.length + 1);
      sinks.push([watch(range, after), range]);
    }
    for (const [sink] of sinks) if (random.below(9) === 0) sink.take(1 + random.below(20));
    await new Promise((resolve) => setImmediate(resolve));
  }
  source.failing = undefined;
  source.catchUp(1);
  source.catchUp(2);
  const last = source.log.length;
  for (const [sink] of sinks) sink.take(Infinity);
  const isDone = ([sink]: readonly [Sink, WatchRange]): boolean =>
    sink.ended !== undefined || sink.watch?.delivered === last;
  await eventually('all have caught up', () => sinks.every(isDone));
  const opened = sinks.filter(([sink]) => sink.opened !== undefined);
  // A watcher whose first read failed got an error instead of opening.
  expect(opened.length).toBeGreaterThan(10);
  for (const [sink, range] of opened) {
    expect(sink.ended).toBeUndefined();
    const wanted = range.kind === 'prefix' ? decodeUtf8(range.prefix) : '';
    const expected = source.log.flatMap((edits, at) => {
      const matching = edits.filter(([key]) => key.startsWith(wanted));
      const isAfter = at + 1 > (sink.opened ?? 0) && matching.length > 0;
      return isAfter ? [`${at + 1} ${matching.map((edit) => edit.join('=')).join(' ')}`] : [];
    });
    expect(sink.delivered).toEqual(expected);
  }
});

test('a closed hub ends its watchers, and accepts no new ones', async () => {
  hubOver(new Replicas());
  const sink = watch(prefix('a'));
  await eventually('it is open', isOpen(sink));
  hub.stop(failure('UNAVAILABLE', 'stopping'));
  expect([sink.ended?.code, sink.endedAt, hub.watcherCount]).toEqual(['UNAVAILABLE', 0, 0]);
  const late = watch(prefix('a'));
  await eventually('it was refused', () => late.ended !== undefined);
});
