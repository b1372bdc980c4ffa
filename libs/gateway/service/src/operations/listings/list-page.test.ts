/**
 * Compares two encodings of random pages: directly from a storage's bytes, and by the general
 * codecs from the same records.
 */
import {
  encodeJson,
  encodeMessage,
  type MessageSchema,
  operationOf,
  PIECE_BYTES_MAX,
} from '@kvstore/api';
import {
  decodeResult,
  encodeValueRecord,
  type RangeResult,
  type ValueRecord,
} from '@kvstore/state-machine';
import { ByteWriter, encodeUtf8 } from '@kvstore/std';
import { forSeeds } from '@kvstore/testing';
import { interleaved, randomRecord, randomText } from '../entry.test-support.ts';
import { entryOf } from '../entry.ts';
import { jsonLinesOf, ListPage } from './list-page.ts';

const REPLY = operationOf('List').reply;
const ENTRY = REPLY.byName.get('entries')?.type as MessageSchema<object>;

/** An item without a record is a common prefix. */
interface Item {
  readonly key: string;
  readonly record: ValueRecord | undefined;
}

/** Encodes the items in the layout that every released storage sends. */
function resultOf(items: readonly Item[], keysOnly: boolean): RangeResult {
  const writer = new ByteWriter().u8(1).u8(1).u64(7).u64(0).u32(items.length).u32(items.length);
  for (const { key, record } of items) {
    writer.u8(record === undefined ? 3 : keysOnly ? 2 : 1).bytes16(encodeUtf8(key));
    if (record === undefined) continue;
    if (keysOnly) writer.u64(record.modRevision).u64(record.version);
    else writer.bytes32(encodeValueRecord(record));
  }
  return decodeResult('range', writer.u16(0).finish()) as RangeResult;
}

function entriesOf(items: readonly Item[], keysOnly: boolean) {
  return items.flatMap(({ key, record }) => {
    if (record === undefined) return [];
    if (!keysOnly) return entryOf('space', key, record);
    return { key, version: record.version, mod_revision: record.modRevision };
  });
}

test('a page encodes to the same bytes as its message, even concurrently with other pages', async () => {
  await forSeeds(40, async (dice) => {
    const keysOnly = dice.below(4) === 0;
    const item = (): Item => ({
      key: `k${randomText(dice, 30)}`,
      record: dice.below(8) === 0 ? undefined : randomRecord(dice),
    });
    const parts = dice.list(3, () => dice.list(dice.below(8) === 0 ? 300 : 10, item));
    const results = () => parts.map((items) => resultOf(items, keysOnly));
    const summary = { next_cursor: dice.pick(['next', undefined]), revision: 7, prefixes: ['a/'] };
    const message = { entries: entriesOf(parts.flat(), keysOnly), ...summary };
    const page = () => new ListPage('space', results(), summary);

    const expected = encodeJson(REPLY, message);
    expect(encodeJson(REPLY, page().message())).toBe(expected);
    expect(interleaved(() => page().jsonPieces())).toEqual([expected, expected]);
    expect(page().protobuf().equals(encodeMessage(REPLY, message))).toBe(true);

    for (const items of parts) {
      const limit = dice.pick([Infinity, 3]);
      const lines = entriesOf(items, keysOnly).map((entry) => `${encodeJson(ENTRY, entry)}\n`);
      const written = Buffer.concat([...jsonLinesOf('space', resultOf(items, keysOnly), limit)]);
      expect(written.toString()).toBe(lines.slice(0, limit).join(''));
    }
  });
});

test('a page that was released, or written as protobuf, cannot be written again', async () => {
  await forSeeds(1, async (dice) => {
    for (const step of ['release', 'protobuf'] as const) {
      const part = resultOf([{ key: 'k', record: randomRecord(dice) }], false);
      const page = new ListPage('space', [part], { revision: 7 });
      page[step]();
      expect(() => part.items).toThrow('released');
      expect(() => [...page.jsonPieces()]).toThrow('released');
    }
  });
});

test('a page is written in bounded pieces, however much escaping adds', async () => {
  await forSeeds(1, async (dice) => {
    const record = { ...randomRecord(dice), chunks: undefined, value: new Uint8Array(100_000) };
    const items = Array.from({ length: 4 }, () => ({ key: 'k', record }) as unknown as Item);
    const page = new ListPage('space', [resultOf(items, false)], { revision: 7 });
    const pieces = [...page.jsonPieces()];
    expect(Math.max(...pieces.map(({ length }) => length))).toBeLessThan(PIECE_BYTES_MAX);
    expect(String(Buffer.concat(pieces))).toBe(encodeJson(REPLY, page.message()));
  });
});
