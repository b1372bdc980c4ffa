/**
 * Ranges, histories and counts of namespaces over a small store. `query.sampled.test.ts` has random
 * ones.
 */
import { decodeUtf8, encodeUtf8, type LogTimeMs, type Revision } from '@kvstore/std';
import { cursorOver, history, range } from '@kvstore/testing';
import { del, put, TestMachine } from '../machine.test-support.ts';
import { MemoryStore } from '../keys/memory-store.test-support.ts';
import type { KeyBounds, KeyValue, PairCursor } from '../keys/ordered-store.ts';
import { SystemState } from '../system-state.ts';
import { decodeQuery, decodeResult, encodeQuery, type Query, type ResultOf } from './query.ts';
import type { NamespacesQuery } from './namespaces.ts';
import type { RangeResult } from './range-result.ts';

const WHOLE_COUNT: NamespacesQuery = { kind: 'namespaces', at: undefined, resumeAt: undefined };

/** Encodes and decodes query and result, as between gateway and storage. */
function ask<Asked extends Query>(machine: TestMachine, query: Asked): ResultOf<Asked> {
  const sent = decodeQuery(encodeQuery(query));
  const result = decodeResult<Asked>(
    query.kind,
    machine.machine.query(sent, () => false),
  );
  if ('kind' in result) throw new Error(result.kind);
  return result;
}

const names = ({ entries, prefixes }: RangeResult): string =>
  [...entries.map(({ key }) => key), ...prefixes].map(decodeUtf8).join(' ');

test('pages of one read point hide the keys that had expired by its log time, and no others', () => {
  const machine = new TestMachine();
  machine.run([put('a', '1'), put('b', '2', { ttlMs: 500 }), put('c', '3')], { stamp: 1_000 });
  const first = ask(machine, range({ limit: 1 }));
  expect(names(first)).toBe('a');
  machine.clock(2_000);
  const next = { at: first.at, resumeAt: first.resumeAt };
  expect(names(ask(machine, range(next)))).toBe('b c');
  const later = { ...first.at, logTime: 1_500 as LogTimeMs };
  expect(names(ask(machine, range({ ...next, at: later })))).toBe('c');
  expect(names(ask(machine, range()))).toBe('a c');
});

test('expired keys that wait for their removal are neither listed nor counted', () => {
  const machine = new TestMachine();
  const brief = Array.from({ length: 1_100 }, (_, i) => put(`key-${i}`, '', { ttlMs: 10 }));
  machine.run([put('a', ''), ...brief], { stamp: 1_000 });
  machine.clock(1_010);
  expect(machine.machine.statistics.keys).toBeGreaterThan(1);
  expect(names(ask(machine, range()))).toBe('a');
  expect(ask(machine, range({ give: 'count' })).count).toBe(1);
  const count = ask(machine, WHOLE_COUNT);
  expect(count.namespaces).toEqual([{ name: 'default', keys: 1, bytes: 1 }]);
});

/** Counts the pairs that scans and cursors return, and the scans and cursors that are still open. */
class CountingStore extends MemoryStore {
  scanned = 0;
  open = 0;
  /** The number of values that cursors have read from value files. */
  loaded = 0;

  override *scan(bounds: KeyBounds): Iterable<KeyValue> {
    for (const pair of this.#opened(bounds)) {
      this.scanned += 1;
      yield pair;
    }
  }

  override cursor(bounds: KeyBounds): PairCursor {
    const cursor = cursorOver(this.#opened(bounds));
    return {
      next: (sharing) => {
        this.scanned += 1;
        const pair = cursor.next(sharing);
        if (pair?.isSeparated !== true) return pair;
        const value = pair.separatedValue();
        const load = () => (this.loaded++, value.load());
        return { ...pair, separatedValue: () => ({ ...value, load }) };
      },
      close: () => cursor.close(),
    };
  }

  *#opened(bounds: KeyBounds): Iterable<KeyValue> {
    this.open += 1;
    try {
      yield* super.scan(bounds);
    } finally {
      this.open -= 1;
    }
  }
}

test.each([false, true])('no scan stays open when a page ends (reverse: %p)', (reverse) => {
  const store = new CountingStore();
  const machine = new TestMachine(store);
  machine.raise();
  machine.run(['a', 'dir/1', 'dir/2', 'z'].map((key) => put(key, '')));
  machine.run(Array.from({ length: 40 }, () => put('a', '')));
  const delimiter = encodeUtf8('/');
  for (const query of [range({ limit: 1, reverse }), range({ delimiter, reverse }), WHOLE_COUNT]) {
    ask(machine, query);
    machine.machine.query(query, () => true);
    expect(store.open).toBe(0);
  }
});

test.each([false, true])(
  'many versions, and many keys below a common prefix, are skipped by a seek (reverse: %p)',
  (reverse) => {
    const store = new CountingStore();
    const machine = new TestMachine(store);
    const keys = Array.from({ length: 300 }, (_, i) => put(`dir/${i}`, ''));
    machine.run([put('a', ''), ...keys, put('z', '')]);
    machine.run(Array.from({ length: 300 }, () => put('b', '')));
    store.scanned = 0;
    const all = ask(machine, range({ delimiter: encodeUtf8('/'), reverse }));
    expect(names(all)).toBe(reverse ? 'z b a dir/' : 'a b z dir/');
    const first = { revision: 302 as Revision, logTime: undefined };
    expect(ask(machine, range({ at: first, to: encodeUtf8('c') })).count).toBe(1);
    expect(store.scanned).toBeLessThan(60);
  },
);

test('a count reads no value from a value file', () => {
  const store = new CountingStore();
  const machine = new TestMachine(store);
  machine.run(['a/1', 'a/2', 'a/3', 'b'].map((key) => put(key, 'v', { ttlMs: 60_000 })));
  machine.run([del('a/3')]);
  const prefix = encodeUtf8('a/');
  expect([ask(machine, range({ prefix, give: 'count' })).count, store.loaded]).toEqual([2, 0]);
  expect(names(ask(machine, range({ prefix })))).toBe('a/1 a/2');
  expect(store.loaded).toBeGreaterThan(0);
});

test('a future revision is distinguished from a compacted one', () => {
  const machine = new TestMachine();
  const at = { revision: 1 as Revision, logTime: undefined };
  const answer = machine.machine.query(range({ at }), () => false);
  expect(decodeResult('range', answer)).toEqual({ kind: 'future' });
});

test('below the watermark nothing is read, whatever the store still holds', () => {
  const machine = new TestMachine();
  machine.run([put('a', '1'), put('a', '2'), put('a', '3'), put('b', '1'), del('b')]);
  const state = SystemState.load(machine.store);
  state.watermark = 5 as Revision;
  state.save(machine.store);
  machine.restart();
  const at = { revision: 4 as Revision, logTime: undefined };
  const answer = machine.machine.query(range({ at }), () => false);
  expect(decodeResult('range', answer)).toEqual({ kind: 'compacted', oldest: 5 });
  expect(names(ask(machine, range({ at: { ...at, revision: 5 as Revision } })))).toBe('a');
  // Keys that were live at the watermark must still be readable there. Keys that were removed by
  // then may be gone.
  expect(ask(machine, history('a'))).toMatchObject({ oldest: 5, versions: [{ modRevision: 3 }] });
  expect(ask(machine, history('b')).versions).toEqual([]);
  const below = 3 as Revision;
  expect(ask(machine, history('a', { below })).versions).toEqual([]);
});

test('each namespace is counted separately, whether or not it is the only one', () => {
  const machine = new TestMachine();
  const count = (): unknown => ask(machine, WHOLE_COUNT).namespaces;
  expect(count()).toEqual([]);
  machine.run([put('key', 'value'), put('gone', ''), del('gone')]);
  expect(count()).toEqual([{ name: 'default', keys: 1, bytes: 8 }]);
  machine.run([put('k', 'v', { namespace: 'a' }), put('l', 'v', { namespace: 'b' })]);
  machine.run([del('l', { namespace: 'b' })]);
  expect(count()).toEqual([
    { name: 'a', keys: 1, bytes: 2 },
    { name: 'default', keys: 1, bytes: 8 },
  ]);
});

test('a namespace that is larger than all others is counted without scanning it', () => {
  const store = new CountingStore();
  const machine = new TestMachine(store);
  const fill = (namespace: string): void => {
    const keys = Array.from({ length: 1_100 }, (_, i) => put(`key-${i}`, 'v', { namespace }));
    machine.run([...keys, del('key-0', { namespace })]);
  };
  const large = { keys: 1_099, bytes: 8_784 };
  const slices = (): ResultOf<NamespacesQuery>[] => {
    const all = [ask(machine, WHOLE_COUNT)];
    for (let { resumeAt } = all[0]!; resumeAt !== undefined; { resumeAt } = all.at(-1)!) {
      all.push(ask(machine, { ...WHOLE_COUNT, at: all[0]!.at, resumeAt }));
    }
    return all;
  };
  fill('default');
  machine.run([put('a', '', { namespace: 'a' }), put('z', '', { namespace: 'z' })]);
  const small = { keys: 1, bytes: 1 };
  expect(slices().map(({ namespaces }) => namespaces)).toEqual([
    [
      { name: 'a', ...small },
      { name: 'default', ...large },
      { name: 'z', ...small },
    ],
  ]);
  store.scanned = 0;
  expect(ask(machine, range({ give: 'count', limit: 1 })).count).toBe(1_099);
  expect(store.scanned).toBeLessThan(1_050);

  fill('other');
  expect(slices().flatMap(({ namespaces }) => namespaces)).toContainEqual({
    name: 'other',
    ...large,
  });
  expect(ask(machine, range({ give: 'count', namespace: 'other' })).count).toBe(1_099);
});
