/**
 * A store whose values are in value files. These tests count the values that are read, not time.
 * Every entry is also applied to a replica whose references have no heads, which must agree.
 */
import { APPLY_FEATURES } from '@kvstore/features/apply';
import { lsmConfig, type LsmStore, type SegmentMetadata } from '@kvstore/lsm';
import {
  type Command,
  decodeResult,
  FEATURE_LEVEL,
  KEY_RULES,
  keyAttributesQuery,
  type Outcome,
  type Query,
  type RangeQuery,
  type ReadPoint,
  StateMachine,
  tagBytesOf,
} from '@kvstore/state-machine';
import { assert, encodeUtf8, logIndex, logTimeMs, revision, term, xxh32 } from '@kvstore/std';
import { amount, MemoryEngineFiles, openMemoryStore, positionAt, range } from '@kvstore/testing';
import {
  folderQuota,
  quota,
} from '../../libs/model/state-machine/src/features/definitions.test-support.ts';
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
import {
  deleteOf,
  nested,
  span,
} from '../../libs/model/state-machine/src/nested/nested.test-support.ts';
import { markRestored } from '../../libs/model/state-machine/src/restore/restored-records.ts';
import { VALUE_LEVEL } from '../../libs/storage/lsm/src/segment/segment-metadata.ts';
import { times } from './contents.ts';

const KEYS = amount(300, 20_000, 3_000);
const FOLDERS = 30;
const TTL_MS = 1e6;
const TIMEOUT_MS = 300_000;
const DOCUMENT = JSON.stringify({ state: 'open', text: 'x'.repeat(2_000) });
const TAGS = [
  { name: 'owner', value: 'Zoë' },
  { name: 'note', value: 'n'.repeat(200) },
];
const SLASH = encodeUtf8('/');
const NONE = new Uint8Array(0);
const FIRST_FOLDER = { from: encodeUtf8('f0/'), to: encodeUtf8('f00') };

/** The keys are not written in their order. */
const keyOf = (n: number) => `f${n % FOLDERS}/${xxh32(encodeUtf8(String(n)), 0)}-${n}`;

class Replica {
  /** The block cache is off, so each of these reads is one value. */
  valuesRead = 0;
  machine!: StateMachine;
  store!: LsmStore;

  async open(hasHeads: boolean): Promise<this> {
    const files = new MemoryEngineFiles();
    const open = files.segments.open.bind(files.segments);
    files.segments.open = async (metadata: SegmentMetadata) => {
      const source = await open(metadata);
      const block = (number: number) => {
        if (metadata.level === VALUE_LEVEL) this.valuesRead += 1;
        return source.block(number);
      };
      return { ...source, block };
    };
    const { filters, history } = KEY_RULES;
    this.store = await openMemoryStore({
      files,
      config: lsmConfig({ blockCacheBytes: 0 }),
      keys: hasHeads ? KEY_RULES : { filters, history },
    });
    this.restart();
    return this;
  }

  restart(): void {
    this.machine = new StateMachine(this.store, APPLY_FEATURES);
  }
}

let withHeads: Replica;
let withoutHeads: Replica;
let session = 0;
let nowMs = 0;

/** Applies one entry to both replicas. */
function run(...commands: readonly Command[]): readonly Outcome[] {
  const index = logIndex(withHeads.machine.appliedIndex + 1);
  const batches = [{ session, batchNo: index, doneBelow: index, commands }];
  const entry = { index, term: term(1), opening: false, stamp: logTimeMs(++nowMs), batches };
  const [first, second] = [withHeads, withoutHeads].map(({ machine, store }) => {
    const { outcomes } = machine.apply(entry);
    store.endEntry(positionAt(index), 1);
    return { outcomes, work: machine.lastEntryWork, statistics: machine.statistics };
  });
  expect(second).toEqual(first);
  return applied(first!.outcomes);
}

/** Every third key has a time to live, and every third a lease. Every other key has tags. */
async function grow(...definitions: readonly Command[]): Promise<void> {
  [withHeads, withoutHeads] = [await new Replica().open(true), await new Replica().open(false)];
  [session, nowMs] = [0, 0];
  const [registered] = run({ kind: 'register-session', ttlMs: 10 * TTL_MS });
  assert(registered?.kind === 'session-registered', 'registration failed');
  ({ session } = registered);
  run({ kind: 'raise-level', level: FEATURE_LEVEL, sessions: 'any' });
  for (const definition of definitions) run(definition);
  for (let start = 0; start < KEYS; start += 100) {
    const grant = { kind: 'lease-grant', ...write, ttlMs: TTL_MS } as const;
    const [granted] = run({ ...grant, wide: { id: BigInt(-1 - start) } });
    assert(granted?.kind === 'leased', 'the grant failed');
    const lifetimes = [{}, { ttlMs: TTL_MS }, { lease: granted.lease }];
    const optionsOf = (n: number) => ({ ...lifetimes[n % 3], tags: n % 2 === 0 ? [] : TAGS });
    run(...times(100, (n) => put(keyOf(start + n), DOCUMENT, optionsOf(n))));
  }
  await flushAndRestart();
}

async function flushAndRestart(): Promise<void> {
  for (const replica of [withHeads, withoutHeads]) {
    await replica.store.flush();
    replica.restart();
  }
}

async function close(): Promise<void> {
  await withHeads.store.close();
  await withoutHeads.store.close();
}

function valuesReadBy(work: () => unknown): number {
  withHeads.valuesRead = 0;
  work();
  return withHeads.valuesRead;
}

/** The values that a query's first page reads. Both replicas must return the same page. */
function valuesReadFor(query: Query): number {
  const ask = ({ machine }: Replica) => machine.query(query, () => false);
  const count = valuesReadBy(() => ask(withHeads));
  const page = ask(withHeads);
  expect(decodeResult(query.kind, page)).not.toHaveProperty('kind');
  // A replica that reads values uses up its work budget sooner, which cuts a long page elsewhere.
  if (KEYS < 1_000) expect(ask(withoutHeads)).toEqual(page);
  return count;
}

describe.each(['written', 'restored'])('queries of %s records', (origin) => {
  beforeAll(async () => {
    await grow(addIndex('state', ['/state']));
    if (origin === 'written') return;
    run(put('after', ''), del('after'));
    for (const { store, machine } of [withHeads, withoutHeads])
      markRestored(store, machine.revision);
    run(put('after', ''), del('after'));
    await flushAndRestart();
  }, TIMEOUT_MS);
  afterAll(close);

  const prefix = encodeUtf8('f');
  const RANGES: readonly [string, Partial<RangeQuery>, number][] = [
    ['a count', { give: 'count', prefix }, 0],
    ['a count of the namespace', { give: 'count' }, 0],
    ['a count by the cache', { give: 'count', prefix, countsRest: true }, 0],
    ['a listing of keys', { give: 'keys' }, 0],
    ['a listing of attributes', { give: 'attributes' }, 0],
    ['a listing of folders', { delimiter: SLASH }, 0],
    ['a page of entries', { limit: 10 }, 10],
    ['a page with the count of its range', { limit: 10, countsRest: true }, 10],
    ['a page that its bytes end', { bytesMax: 5_000 }, 2],
  ];

  test.each(RANGES)('%s reads only the values that it returns', (_, options, returned) => {
    for (const reverse of [false, true])
      expect(valuesReadFor(range({ ...options, reverse }))).toBe(returned);
  });

  test('the attributes of one key read no value', () => {
    for (const key of [keyOf(0), keyOf(1), keyOf(2), 'missing'])
      expect(valuesReadFor(keyAttributesQuery('default', encodeUtf8(key), undefined))).toBe(0);
  });

  test('namespaces and usage read no value', () => {
    const current = { at: undefined, resumeAt: undefined };
    const at = { revision: withHeads.machine.revision, logTime: withHeads.machine.logTime };
    const usage = { kind: 'usage', namespace: 'default', prefix: NONE, delimiter: SLASH } as const;
    expect(valuesReadFor({ kind: 'namespaces', ...current })).toBe(0);
    expect(valuesReadFor({ kind: 'namespaces', ...current, at })).toBe(0);
    expect(valuesReadFor({ ...usage, ...current })).toBe(0);
  });

  test.each([
    [{ countOnly: true }, 0],
    [{ keysOnly: true }, 0],
    [{ limit: 10 }, 10],
  ])('an index query with %j reads %i values', (options, returned) => {
    expect(valuesReadFor(indexQuery('state', { equal: ['open'], ...options }))).toBe(returned);
  });

  test('a page of changes reads only the values that it returns', () => {
    const at = { revision: revision(withHeads.machine.revision - 50), taken: 0 };
    const all = { namespace: 'default', from: NONE, to: undefined };
    expect(valuesReadFor({ kind: 'changes', ...all, at, bytesMax: 5_000 })).toBe(2);
  });
});

describe('queries of keys with superseded versions', () => {
  /** More than a walk steps over before it seeks. */
  const MANY_VERSIONS = 40;
  const points = new Map<string, ReadPoint>();
  const pointNow = ({ machine } = withHeads) => ({
    revision: machine.revision,
    logTime: machine.logTime,
  });

  beforeAll(async () => {
    await grow();
    points.set('before the overwrites', pointNow());
    for (let version = 0; version < MANY_VERSIONS; version++) {
      run(...times(version < 3 ? 100 : 5, (n) => put(keyOf(n), DOCUMENT)));
      if (version === 1) points.set('amid them', pointNow());
    }
    run(...times(10, (n) => del(keyOf(50 + n))));
    points.set('after them', pointNow());
    await flushAndRestart();
  }, TIMEOUT_MS);
  afterAll(close);

  test.each(['before the overwrites', 'amid them', 'after them'])(
    'a read %s loads only the values that it returns',
    (moment) => {
      const at = points.get(moment);
      for (const reverse of [false, true]) {
        for (const give of ['count', 'keys', 'attributes'] as const)
          expect(valuesReadFor(range({ give, reverse, at }))).toBe(0);
        expect(valuesReadFor(range({ limit: 10, countsRest: true, reverse, at }))).toBe(10);
      }
      expect(valuesReadFor(keyAttributesQuery('default', encodeUtf8(keyOf(0)), at))).toBe(0);
      const all = { namespace: 'default', prefix: NONE, delimiter: SLASH, resumeAt: undefined };
      expect(valuesReadFor({ kind: 'usage', ...all, at })).toBe(0);
    },
  );

  test('a page of history reads only the values that it returns', () => {
    const key = { namespace: 'default', key: encodeUtf8(keyOf(0)) };
    expect(
      valuesReadFor({ kind: 'history', ...key, below: undefined, limit: 3, bytesMax: 1e6 }),
    ).toBe(3);
  });
});

describe('apply', () => {
  beforeEach(() => grow(), TIMEOUT_MS);
  afterEach(close);

  const settle = () => {
    while (withHeads.machine.hasBackgroundWork) run();
  };

  test('deletes ranges without their values', () => {
    const deleteFolders = () => {
      run({ kind: 'delete-range', ...write, ...FIRST_FOLDER, notAfter: undefined });
      run(nested([deleteOf('f1/', 'f10')]));
    };
    withoutHeads.valuesRead = 0;
    expect(valuesReadBy(deleteFolders)).toBe(0);
    const deleted = KEYS - withHeads.machine.statistics.keys;
    expect(deleted).toBe(2 * Math.ceil(KEYS / FOLDERS));
    expect(withoutHeads.valuesRead).toBeGreaterThanOrEqual(deleted);
  });

  test('reads the values of a range only to compare them', () => {
    const folder = span('f0/', 'f00');
    const relation = 'not-equal';
    const compare = (compares: ReturnType<typeof nested>['compares']) => () =>
      expect(run(nested([], { compares }))).not.toMatchObject([{ kind: 'rejected' }]);
    const attributes = compare([
      { ...folder, relation, target: 'version', operand: 0 },
      { ...folder, relation, target: 'lease', operand: 7n },
      { ...span(keyOf(2)), relation: 'equal', target: 'lease', operand: -1n },
      { ...span(keyOf(2)), relation, target: 'value', operand: NONE },
    ]);
    // Only the last comparison reads a value, so all before it have held.
    expect(valuesReadBy(attributes)).toBe(1);
    const values = compare([{ ...folder, relation, target: 'value', operand: NONE }]);
    expect(valuesReadBy(values)).toBe(Math.ceil(KEYS / FOLDERS));
  });

  test('counts the keys of a new quota without their values', () => {
    const count = () => {
      run(quota({ keys: KEYS }));
      settle();
    };
    expect(valuesReadBy(count)).toBe(0);
    expect(run(put('another', ''))).toMatchObject([{ kind: 'rejected' }]);
  });

  test('keeps a quota for folders without the values of its keys', () => {
    const usage = () => {
      const folder = encodeUtf8(keyOf(1));
      const query = { kind: 'folder-usage', namespace: 'default', prefix: 'f1/', folder } as const;
      const [first, second] = [withHeads, withoutHeads].map(({ machine }) =>
        decodeResult(
          query.kind,
          machine.query(query, () => false),
        ),
      );
      expect(second).toEqual(first);
      return first;
    };
    const bytes = keyOf(1).length + DOCUMENT.length + tagBytesOf(TAGS);
    withHeads.valuesRead = 0;
    for (const prefix of ['f0/', 'f1/', 'f2/', 'f3/']) run(folderQuota(prefix, { keys: 1 }));
    settle();
    expect(usage()).toMatchObject({ keys: 1, bytes });
    run(put(keyOf(1), ''), del(keyOf(2)), del(keyOf(3)));
    expect(usage()).toMatchObject({ keys: 1, bytes: keyOf(1).length });
    run({ kind: 'delete-range', ...write, ...FIRST_FOLDER, notAfter: undefined });
    nowMs += 2 * TTL_MS;
    while (withHeads.machine.statistics.keys > 0.34 * KEYS) run();
    expect(withHeads.valuesRead).toBe(0);
  });

  test('removes expired keys and leases without their values', () => {
    nowMs += 2 * TTL_MS;
    const expire = () => {
      while (withHeads.machine.statistics.keys > 0.34 * KEYS) run();
    };
    expect(valuesReadBy(expire)).toBe(0);
  });
});

test(
  'a key between removed ones is looked up without its value',
  async () => {
    await grow();
    const keys = times(KEYS, keyOf).toSorted();
    for (const [n, key] of keys.entries()) if (n % 50 !== 25) run(del(key));
    for (const reverse of [false, true])
      expect(valuesReadFor(range({ give: 'keys', reverse }))).toBe(0);
    await close();
  },
  TIMEOUT_MS,
);
