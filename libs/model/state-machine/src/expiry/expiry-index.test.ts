import { compareBytes } from '@kvstore/std';
import * as fc from 'fast-check';
import { ExpiryIndex } from './expiry-index.ts';
import { MemoryStore } from '../keys/memory-store.test-support.ts';
import { expiryKey, ExpiryKind } from './expiry-keys.ts';

const id = (n: number): Uint8Array => Uint8Array.of(n);

test('entries come out earliest first, up to the limit, when they are due', () => {
  const index = new ExpiryIndex(new MemoryStore());
  index.insert(30, ExpiryKind.key, id(1));
  index.insert(10, ExpiryKind.session, id(2));
  index.insert(20, ExpiryKind.idempotency, id(3));
  expect(index.dueItems(9, 10)).toEqual([]);
  expect(index.dueItems(20, 10)).toEqual([
    { dueAt: 10, kind: ExpiryKind.session, id: id(2) },
    { dueAt: 20, kind: ExpiryKind.idempotency, id: id(3) },
  ]);
  expect(index.dueItems(99, 1)).toHaveLength(1);
});

test('entries that expire together come out by kind and id', () => {
  const index = new ExpiryIndex(new MemoryStore());
  for (const n of [3, 1, 2]) index.insert(10, ExpiryKind.key, id(n));
  expect(index.dueItems(10, 10).map((item) => item.id[0])).toEqual([1, 2, 3]);
});

test('nothing is looked up while nothing can be due', () => {
  const store = new MemoryStore();
  const index = new ExpiryIndex(store);
  index.insert(50, ExpiryKind.key, id(1));
  expect(index.earliestDueAt).toBe(50);
  store.scan = () => {
    throw new Error('a scan although nothing is due');
  };
  expect(index.dueItems(49, 10)).toEqual([]);
  expect(index.earliestDueAt).toBe(50);
});

test('a scan starts after the removed entries, even if everything expires at the same time', () => {
  const store = new MemoryStore();
  const index = new ExpiryIndex(store);
  for (const n of [1, 2, 3, 4]) index.insert(10, ExpiryKind.key, id(n));
  expect(index.earliestDueAt).toBe(10);
  const starts: Uint8Array[] = [];
  const scan = store.scan.bind(store);
  store.scan = (bounds) => {
    starts.push(bounds.from);
    return scan(bounds);
  };
  for (const n of [1, 2, 3]) {
    starts.length = 0;
    expect(index.dueItems(10, 1)).toMatchObject([{ id: id(n) }]);
    const before = expiryKey(10, ExpiryKind.key, id(n - 1));
    for (const start of starts) expect(compareBytes(start, before)).toBeGreaterThanOrEqual(0);
    index.remove(10, ExpiryKind.key, id(n));
  }
});

test('the cached earliest time is always that of a new index over the same store', async () => {
  const step = fc.record({
    insert: fc.boolean(),
    dueAt: fc.integer({ min: 1, max: 12 }),
    ask: fc.boolean(),
  });
  await fc.assert(
    fc.property(fc.array(step), (steps) => {
      const store = new MemoryStore();
      const index = new ExpiryIndex(store);
      const present = new Set<number>();
      for (const { insert, dueAt, ask } of steps) {
        if (insert) index.insert(dueAt, ExpiryKind.key, id(1));
        else if (present.has(dueAt)) index.remove(dueAt, ExpiryKind.key, id(1));
        if (insert) present.add(dueAt);
        else present.delete(dueAt);
        if (ask) {
          expect(index.earliestDueAt).toBe(new ExpiryIndex(store).earliestDueAt);
          expect(index.dueItems(6, 99)).toEqual(new ExpiryIndex(store).dueItems(6, 99));
        }
      }
      const first = present.size === 0 ? undefined : Math.min(...present);
      expect(index.earliestDueAt).toBe(first);
    }),
  );
});
