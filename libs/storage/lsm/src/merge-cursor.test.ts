import { compareBytes } from '@kvstore/std';
import * as fc from 'fast-check';
import { Memtable } from './memtable/memtable.ts';
import { MergeCursor } from './merge-cursor.ts';
import { TOMBSTONE, type Stored } from './stored.ts';

const key = fc
  .array(fc.constantFrom(0, 1, 2), { maxLength: 4 })
  .map((bytes) => Uint8Array.from(bytes));
const value: fc.Arbitrary<Stored> = fc.oneof(
  fc.uint8Array({ maxLength: 2 }),
  fc.constant<Stored>(TOMBSTONE),
);
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

describe('MergeCursor', () => {
  test('gives every key within the bounds once, in order, from the newest layer that has it', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.array(fc.tuple(key, value), { maxLength: 20 }), { maxLength: 7 }),
        fc.boolean(),
        key,
        fc.option(key, { nil: undefined }),
        (layers, reverse, from, to) => {
          const model = new Map<string, Stored>();
          for (const layer of layers.toReversed()) {
            for (const [at, stored] of layer) model.set(hex(at), stored);
          }
          const memtables = layers.map((layer) => {
            const memtable = new Memtable(() => 0);
            for (const [at, stored] of layer) memtable.put(at, stored);
            return memtable;
          });
          const cursors = memtables.map((memtable) =>
            reverse ? memtable.descend(to) : memtable.ascend(from),
          );
          const found: [string, Stored][] = [];
          for (
            const merged = new MergeCursor(cursors, { from, to, reverse });
            !merged.done;
            merged.next()
          ) {
            const stored = merged.entry.loadedValue();
            found.push([
              hex(merged.entry.copyKey()),
              stored === TOMBSTONE ? stored : Uint8Array.from(stored),
            ]);
          }
          const expected = [...model]
            .filter(([at]) => at >= hex(from) && (to === undefined || at < hex(to)))
            .sort(([a], [b]) => compareBytes(Buffer.from(a, 'hex'), Buffer.from(b, 'hex')));
          expect(found).toEqual(reverse ? expected.reverse() : expected);
        },
      ),
      { numRuns: 200 },
    );
  });

  test('without input is done at once', () => {
    expect(new MergeCursor([], { from: Uint8Array.of(), to: undefined, reverse: false }).done).toBe(
      true,
    );
  });
});
