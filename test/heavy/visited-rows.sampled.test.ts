/** History and refusals as factors of work. These tests count the rows that are read, not time. */
import { APPLY_FEATURES } from '@kvstore/features/apply';
import type { LsmStore } from '@kvstore/lsm';
import {
  type ChangesQuery,
  type Command,
  decodeResult,
  encodeIndexSpec,
  FEATURE_LEVEL,
  type IndexChangesQuery,
  type IndexQuery,
  type IndexResult,
  KEY_RULES,
  type OrderedStore,
  type Outcome,
  type RangeQuery,
  RejectCode,
  StateMachine,
} from '@kvstore/state-machine';
import {
  assert,
  encodeUtf8,
  logIndex,
  logTimeMs,
  prefixEnd,
  type Revision,
  term,
  xxh32,
} from '@kvstore/std';
import { amount, changes, openMemoryStore, positionAt, range } from '@kvstore/testing';
import { TermReader } from '../../libs/features/src/indexes/apply/terms.ts';
import {
  addIndex,
  indexQuery,
} from '../../libs/model/state-machine/src/features/indexes.test-support.ts';
import {
  applied,
  del,
  put,
  write,
} from '../../libs/model/state-machine/src/machine.test-support.ts';
import { deleteOf, nested } from '../../libs/model/state-machine/src/nested/nested.test-support.ts';
import { RELEASED_LEVELS } from '../releases/fixtures.ts';
import { times } from './contents.ts';

const REMOVED = amount(3_000, 100_000, 20_000);
const LIVE = 10;
/** Enough for the live keys, their index rows, and runs of removed keys that are too short to skip. */
const ROWS_MAX = 10 * LIVE;
const KEY_ORDERS = {
  sequential: (n: number) => `k${1e6 + n}`,
  random: (n: number) => `k${xxh32(encodeUtf8(String(n)), 0)}-${n}`,
};
const SEATS_INDEX = addIndex('seats', ['each:number:/seats'], { isUnique: true });
const seats = (count: number): string => JSON.stringify({ seats: times(count, (n) => n) });

let engine: LsmStore;
let machine: StateMachine;
let session = 0;
let visitedRows = 0;

function counted<Result>(result: Result): Result {
  visitedRows += 1;
  return result;
}

const countingStore: OrderedStore = {
  get: (key) => counted(engine.get(key)),
  first: (from, length) => counted(engine.first(from, length)),
  newest: (from, length) => counted(engine.newest(from, length)),
  newestHead: (from, length) => counted(engine.newestHead(from, length)),
  *scan(bounds) {
    for (const pair of engine.scan(bounds)) yield counted(pair);
  },
  cursor(bounds) {
    const cursor = engine.cursor(bounds);
    return { next: (skip) => counted(cursor.next(skip)), close: () => cursor.close() };
  },
  put: (key, value) => engine.put(key, value),
  delete: (key) => engine.delete(key),
};

async function start(level = FEATURE_LEVEL): Promise<void> {
  engine = await openMemoryStore({ keys: KEY_RULES });
  restart();
  session = 0;
  const [registered] = run({ kind: 'register-session', ttlMs: 60_000 });
  assert(registered?.kind === 'session-registered', 'registration failed');
  ({ session } = registered);
  run({ kind: 'raise-level', level, sessions: 'any' });
}
afterEach(() => engine.close());

function restart(): void {
  machine = new StateMachine(countingStore, APPLY_FEATURES);
}

/** Applies one entry, which moves log time by a millisecond. */
function run(...commands: readonly Command[]): readonly Outcome[] {
  const index = logIndex(machine.appliedIndex + 1);
  const batches = [{ session, batchNo: index, doneBelow: index, commands }];
  const { outcomes } = machine.apply({
    index,
    term: term(1),
    opening: false,
    stamp: logTimeMs(index),
    batches,
  });
  engine.endEntry(positionAt(index), 1);
  return applied(outcomes);
}

/** Reads pages up to the query's limit, and returns the number of keys. */
function read(query: RangeQuery | IndexQuery): number {
  let { at, resumeAt } = query;
  let count = 0;
  do {
    const bytes = machine.query({ ...query, at, resumeAt }, () => false);
    const result = decodeResult<typeof query>(query.kind, bytes);
    const page = 'page' in result ? result.page : result;
    assert(page !== undefined && 'count' in page, 'the query was refused');
    count += page.count;
    ({ at, resumeAt } = page);
  } while (resumeAt !== undefined && count < query.limit);
  return count;
}

function rowsOf(work: () => unknown): number {
  visitedRows = 0;
  work();
  return visitedRows;
}

describe.each(Object.entries(KEY_ORDERS))('among removed %s keys', (_order, keyOf) => {
  const job = (n: number, ttlMs?: number) => put(keyOf(n), '{"state":"open"}', { ttlMs });
  const liveJobs = times(LIVE, (n) => job(REMOVED + n));

  test('only the first read after a start visits them', async () => {
    await start();
    run(addIndex('state', ['/state']));
    for (let n = 0; n < REMOVED; n += 2) {
      run(job(n), del(keyOf(n)), job(n + 1, 1));
      if (n === REMOVED / 2) await engine.flush();
    }
    run(...liveJobs);
    for (const reverse of [false, true]) {
      for (const query of [
        range({ reverse }),
        range({ reverse, give: 'count', prefix: encodeUtf8('k') }),
        range({ reverse, give: 'count', prefix: encodeUtf8('k'), countsRest: true }),
        indexQuery('state', { reverse, equal: ['open'] }),
      ]) {
        restart();
        const readAll = () => expect(read(query)).toBe(LIVE);
        expect(rowsOf(readAll)).toBeGreaterThan(REMOVED);
        expect(rowsOf(readAll)).toBeLessThan(ROWS_MAX);
      }
    }
    const all = { from: encodeUtf8('k'), to: undefined, notAfter: undefined };
    for (const command of [
      { kind: 'delete-range', ...write, ...all } as const,
      nested([deleteOf('k', 'l')]),
    ]) {
      restart();
      run(command, ...liveJobs);
      expect(rowsOf(() => run(command))).toBeLessThan(ROWS_MAX);
      expect(machine.statistics.keys).toBe(0);
      run(...liveJobs);
    }
  }, 300_000);

  test('a queue stays cheap, also for a read that its writers have overtaken', async () => {
    await start();
    run(...times(LIVE, (n) => job(n)));
    const rowsByJob = times(REMOVED, (n) =>
      rowsOf(() => {
        const at = { revision: machine.revision, logTime: undefined };
        run(job(n + LIVE), del(keyOf(n)));
        assert(read(range({ at })) === LIVE, 'the read must find the jobs of its revision');
      }),
    );
    const lastTenth = rowsByJob.slice(-REMOVED / 10);
    expect(lastTenth.reduce((sum, rows) => sum + rows) / lastTenth.length).toBeLessThan(ROWS_MAX);
  }, 300_000);
});

test('a burst of ascending puts amid removed keys does not make reads visit them again', async () => {
  await start();
  const keyOf = KEY_ORDERS.sequential;
  for (let n = 0; n < REMOVED; n++) run(put(keyOf(n), ''), del(keyOf(n)));
  read(range());
  run(...times(200, (n) => put(`${keyOf(REMOVED / 2)}/${keyOf(n)}`, '')));
  expect(rowsOf(() => expect(read(range())).toBe(200))).toBeLessThan(200 + ROWS_MAX);
}, 300_000);

test.each([RELEASED_LEVELS.de9cc9d3, FEATURE_LEVEL])(
  'at level %i, refused puts visit the former holders of unique values at most once',
  async (level) => {
    const [holders, seatCount, puts] = [amount(100, 2_200), amount(20, 100), amount(50, 200)];
    await start(level);
    run(SEATS_INDEX);
    for (let n = 0; n < holders; n++) run(put(`k${n}`, seats(seatCount)), put(`k${n}`, '{}'));
    run(put('holder', `{"seats":[${seatCount - 1}]}`));
    const refuseAll = () =>
      expect(run(...times(puts, (n) => put(`new${n}`, seats(seatCount))))).toMatchObject(
        times(puts, () => ({ code: RejectCode.uniqueViolation })),
      );
    expect(rowsOf(refuseAll)).toBeLessThan(puts * seatCount);
    restart();
    expect(rowsOf(refuseAll)).toBeLessThan((holders + puts) * seatCount);
  },
  300_000,
);

test.each([false, true])(
  'a count of keys with 256 elements reads each key once (reverse: %s)',
  async (reverse) => {
    const keys = amount(50, 100);
    await start();
    run(addIndex('seats', ['each:number:/seats']));
    for (let n = 0; n < keys; n++) run(put(`k${n}`, seats(256)));
    const count = () => expect(read(indexQuery('seats', { countOnly: true, reverse }))).toBe(keys);
    expect(rowsOf(count)).toBeLessThan(keys * (256 + 2));
  },
);

describe('watchers that resume before many changes of other keys', () => {
  const UNRELATED = amount(6_000, 500_000, 60_000);
  const WATCHERS = 30;

  function changesOf(prefix: string, after: Revision): ChangesQuery {
    const from = encodeUtf8(prefix);
    return changes(after, { namespace: 'default', from, to: prefixEnd(from, from.length) });
  }

  /** Each watcher reads one page in turn, as in a gateway. Returns the revisions that each has found. */
  function catchUp(queries: readonly (ChangesQuery | IndexChangesQuery)[]): number[][] {
    const found = queries.map((): number[] => []);
    const waiting = [...queries.entries()];
    for (const [n, query] of waiting) {
      const result = decodeResult<typeof query>(
        query.kind,
        machine.query(query, () => false),
      );
      const page = 'page' in result ? result.page : result;
      assert(page !== undefined && 'next' in page, 'the query was refused');
      found[n]!.push(...page.changes.map(({ record }) => record.modRevision));
      if (page.next.revision > machine.revision) continue;
      const at = page.next;
      if (query.kind === 'changes') waiting.push([n, { ...query, at }]);
      else waiting.push([n, { ...query, changes: { ...query.changes, at } }]);
    }
    return found;
  }

  /** Writes the unrelated changes, with `command` after each third. Returns the revisions of those. */
  function writeAround(command: Command, unrelated: (n: number) => Command): number[] {
    return times(3, () => {
      for (let n = 0; n < UNRELATED / 3; n += 100) run(...times(100, (m) => unrelated(n + m)));
      run(command);
      return machine.revision;
    });
  }

  test('do not read them if their prefixes have few keys', async () => {
    await start();
    run(...times(WATCHERS, (n) => put(`user/${n}/name`, '')));
    const queries = times(WATCHERS, (n) => changesOf(`user/${n}/`, machine.revision));
    const revisions = writeAround(put('user/0/name', ''), (n) => put(`user/${n % 99}x`, ''));
    const expected = [revisions, ...times(WATCHERS - 1, () => [])];
    expect(rowsOf(() => expect(catchUp(queries)).toEqual(expected))).toBeLessThan(WATCHERS * 50);
  }, 300_000);

  test('share one visit of the keys of a large prefix', async () => {
    const keys = UNRELATED / 6;
    await start();
    for (let n = 0; n < keys; n += 100) run(...times(100, (m) => put(`quiet/${n + m}`, '')));
    const after = machine.revision;
    const revisions = writeAround(put('quiet/7', ''), (n) => put(`busy/${n}`, ''));
    const queries = times(WATCHERS, (n) => changesOf('quiet/', (after + n) as Revision));
    const rows = rowsOf(() => expect(catchUp(queries)).toEqual(queries.map(() => revisions)));
    expect(rows).toBeLessThan(4 * keys + WATCHERS * 50);
  }, 300_000);

  test('do not read them if their live query matches few keys', async () => {
    const room = (key: string, name: string) => put(key, JSON.stringify({ room: name }));
    const index = addIndex('room', ['/room']);
    await start();
    run(index);
    run(room('mine', 'quiet'));
    const { readyAt, spec } = decodeResult<IndexQuery>(
      'index',
      machine.query(indexQuery('room'), () => false),
    ) as IndexResult;
    assert(spec !== undefined, 'the index is not ready');
    const terms = new TermReader(spec.fields).rangeOf(indexQuery('room', { equal: ['quiet'] }));
    assert(typeof terms !== 'string', 'the query does not fit');
    const build = { namespace: 'default', name: 'room', body: encodeIndexSpec(spec), readyAt };
    const all = changes(machine.revision, { namespace: 'default' });
    const revisions = writeAround(room('mine', 'quiet'), (n) => room(`other${n}`, 'busy'));
    const query = { kind: 'index-changes', build, terms, changes: all } as const;
    expect(rowsOf(() => expect(catchUp([query])).toEqual([revisions]))).toBeLessThan(100);
  }, 300_000);
});
