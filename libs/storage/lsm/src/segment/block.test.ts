import { compareBytes, equalBytes, sharesPrefix } from '@kvstore/std';
import * as fc from 'fast-check';
import type { Cursor } from '../cursor.ts';
import { SeparatedValue, TOMBSTONE, type Placed } from '../stored.ts';
import { BlockWriter } from './block-writer.ts';
import { Block } from './block.ts';
import type { PlacedEntry } from './placed-entry.ts';
import { REFERENCE_BYTES, writeReference } from './value-reference.ts';

const NO_KEY = new Uint8Array(0);

interface Entry {
  readonly key: Uint8Array;
  readonly value: Placed;
}

const key = fc.oneof(
  fc.array(fc.constantFrom(0, 1, 0xff), { maxLength: 5 }).map((bytes) => Uint8Array.from(bytes)),
  fc.uint8Array({ maxLength: 30 }),
);
const value: fc.Arbitrary<Placed> = fc.oneof(
  fc.uint8Array({ maxLength: 200 }),
  fc.constant<Placed>(TOMBSTONE),
  fc
    .tuple(fc.nat(2 ** 32 - 1), fc.nat(2 ** 31 - 1))
    .map(([file, length]) => new SeparatedValue(file, length)),
);
const sortedEntries: fc.Arbitrary<Entry[]> = fc
  .uniqueArray(fc.record({ key, value }), {
    minLength: 1,
    maxLength: 80,
    comparator: (a, b) => equalBytes(a.key, b.key),
  })
  .map((entries) => entries.sort((a, b) => compareBytes(a.key, b.key)));

function referring(added: Uint8Array, { file, length }: SeparatedValue): PlacedEntry {
  const bytes = new Uint8Array(REFERENCE_BYTES);
  writeReference(bytes, 7, file, length);
  const valueLength = bytes.length;
  return {
    key: added,
    keyLength: added.length,
    bytes,
    valueOffset: 0,
    valueLength,
    isSeparated: true,
  };
}

function build(entries: readonly Entry[]): Uint8Array {
  const writer = new BlockWriter();
  for (const { key: added, value: placed } of entries) {
    if (placed instanceof SeparatedValue)
      writer.append(referring(added, placed), writer.sharedPrefixLength(added, added.length));
    else writer.add(added, placed);
  }
  const size = writer.byteLength;
  const bytes = writer.finish();
  expect(bytes.length).toBe(size);
  return bytes;
}

function read(cursor: Cursor, sharing = 0): Entry[] {
  const entries: Entry[] = [];
  for (; !cursor.done; cursor.next(cursor.entry.keyLength < sharing ? 0 : sharing)) {
    const at = cursor.entry.copyKey();
    const stored = cursor.entry.valueOrReference();
    entries.push({ key: at, value: stored instanceof Uint8Array ? stored.slice() : stored });
  }
  return entries;
}

/** Drops the entries whose keys share their first `length` bytes with the previous key. */
function firstsOf(entries: readonly Entry[], length: number): Entry[] {
  return entries.filter(({ key: at }, n) => {
    const before = entries[n - 1]?.key;
    return before === undefined || !sharesPrefix(at, before, length);
  });
}

describe('Block', () => {
  test('finds and walks what was written, from anywhere, in both directions', async () => {
    await fc.assert(
      fc.property(sortedEntries, fc.array(key, { maxLength: 12 }), (entries, probes) => {
        const block = new Block(build(entries));
        expect(read(block.descend(undefined))).toEqual(entries.toReversed());
        expect(read(block.ascend(NO_KEY), 1)).toEqual(firstsOf(entries, 1));
        for (const probe of [...probes, ...entries.map((entry) => entry.key)]) {
          const at = entries.find((entry) => equalBytes(entry.key, probe));
          expect(block.find(probe)).toEqual(at?.value);
          const after = entries.filter((entry) => compareBytes(entry.key, probe) >= 0);
          const below = entries.filter((entry) => compareBytes(entry.key, probe) < 0);
          expect(read(block.ascend(probe))).toEqual(after);
          expect(read(block.descend(probe))).toEqual(below.toReversed());
        }
      }),
      { numRuns: 150 },
    );
  });

  test.each([1, 3, 16, 17, 40, 100])(
    'skips all but the first of %i keys with a common prefix',
    (many) => {
      const beginnings = [[1], [1, 0xff], [0xff]].map((start) => Uint8Array.from(start));
      const entries = beginnings.flatMap((start) =>
        Array.from({ length: many }, (_, n) => ({
          key: Uint8Array.of(...start, 0, n),
          value: start,
        })),
      );
      const block = new Block(build(entries));
      expect(read(block.ascend(NO_KEY), 2)).toEqual(firstsOf(entries, 2));
      expect(read(block.ascend(NO_KEY), 1)).toEqual(firstsOf(entries, 1));
    },
  );

  test('long skips give the same entries again, from any start and for any length', () => {
    const entries = Array.from({ length: 120 }, (_, n) => ({
      key: Uint8Array.of(Math.floor(n / 60), Math.floor(n / 20), n),
      value: new Uint8Array(100).fill(n),
    }));
    const block = new Block(build(entries));
    const numbers = (some: readonly Entry[]) => some.map((entry) => entry.key.join());
    for (const [start, { key: from }] of entries.entries()) {
      for (const length of [2, 2, 1, 1, 2, 3]) {
        const expected = firstsOf(entries.slice(start), length);
        expect(numbers(read(block.ascend(from), length))).toEqual(numbers(expected));
      }
    }
    expect(read(block.ascend(NO_KEY))).toHaveLength(entries.length);
  });

  test('keys that share a prefix are stored once per 16', () => {
    const prefix = new Uint8Array(100).fill(7);
    const entries = Array.from({ length: 64 }, (_, i) => ({
      key: Uint8Array.of(...prefix, i),
      value: Uint8Array.of(i),
    }));
    expect(build(entries).length).toBeLessThan(64 * 6 + 4 * 120);
  });

  test('keys that do not ascend are refused', () => {
    const writer = new BlockWriter();
    writer.add(Uint8Array.of(2), TOMBSTONE);
    expect(() => writer.add(Uint8Array.of(2), TOMBSTONE)).toThrow('ascend');
    expect(() => writer.add(Uint8Array.of(1), TOMBSTONE)).toThrow('ascend');
  });
});
