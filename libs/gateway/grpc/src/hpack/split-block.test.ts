/** A block in parts must give the same result as a whole one, whatever its size. */
import * as fc from 'fast-check';
import { HeaderDecoder, type HeaderList } from './header-decoder.ts';
import { HpackError } from './hpack-error.ts';
import { writeInteger } from './integer.ts';
import { SplitBlock } from './split-block.ts';

const LIMITS = { tableBytesMax: 4_096, listBytesMax: 16_384 };

/** A literal with a new name. If `indexed`, it is added to the dynamic table. */
function literal(name: string, value: string, indexed: boolean): Buffer {
  const block = [indexed ? 0x40 : 0];
  writeInteger(block, name.length, 7, 0);
  block.push(...Buffer.from(name, 'latin1'));
  writeInteger(block, value.length, 7, 0);
  return Buffer.concat([Buffer.from(block), Buffer.from(value, 'latin1')]);
}

function split(decoder: HeaderDecoder, parts: readonly Buffer[]): HeaderList {
  const block = new SplitBlock(decoder);
  block.begin();
  for (const part of parts) block.add(part);
  return block.finish();
}

test('a block that is split anywhere has the same fields, and leaves the same table', async () => {
  const small = fc.string({ unit: 'grapheme-ascii', maxLength: 20 });
  const lengths = fc.oneof(fc.nat(200), fc.nat(60_000));
  const fields = fc.oneof(
    fc.tuple(small, lengths, fc.boolean()).map(([name, length, indexed]) => {
      return literal(name, 'v'.repeat(length), indexed);
    }),
    fc.constantFrom(0x82, 0xbe, 0xbf).map((octet) => Buffer.of(octet)),
  );
  const cuts = fc.array(fc.nat(120_000), { maxLength: 12 });
  const blocks = fc.array(fc.tuple(fc.array(fields, { maxLength: 6 }), cuts), { maxLength: 4 });
  const outcome = (decode: () => HeaderList): unknown => {
    try {
      return decode();
    } catch (error) {
      expect(error).toBeInstanceOf(HpackError);
      return 'refused';
    }
  };
  await fc.assert(
    fc.property(blocks, (blocks) => {
      const [whole, parted] = [new HeaderDecoder(LIMITS), new HeaderDecoder(LIMITS)];
      for (const [fields, cuts] of blocks) {
        const bytes = Buffer.concat([Buffer.of(0x3f, 0xe1, 0x1f), ...fields]);
        const ends = [...cuts.sort((a, b) => a - b), bytes.length];
        const parts = ends.map((end, i) => bytes.subarray(ends[i - 1] ?? 0, end));
        const expected = outcome(() => whole.decode(bytes, 0, bytes.length));
        expect(outcome(() => split(parted, parts))).toEqual(expected);
        if (expected === 'refused') return;
      }
    }),
    { numRuns: 300 },
  );
});

test('a skipped value is not buffered', () => {
  const decoder = new HeaderDecoder(LIMITS);
  const block = new SplitBlock(decoder);
  decoder.decode(literal('a', 'b', true), 0, 5);
  const bytes = literal('large', 'v'.repeat(10_000_000), true);
  block.begin();
  const before = process.memoryUsage().arrayBuffers;
  for (let at = 0; at < bytes.length; at += 16_384) block.add(bytes.subarray(at, at + 16_384));
  expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(5_000_000);
  block.add(Buffer.of(0x82));
  expect(block.finish()).toEqual({ fields: [], tooLarge: true });
  expect(() => decoder.decode(Buffer.of(0xbe), 0, 1)).toThrow(HpackError);
});

test.each([
  ['within a text', literal('a', 'bcd', false).subarray(0, 5)],
  [
    'within a value that is passed over',
    literal('a', 'b'.repeat(50_000), true).subarray(0, 40_000),
  ],
  ['within a name', literal('n'.repeat(50_000), 'b', true).subarray(0, 40_000)],
])('a block that ends %s is refused', (_what, bytes) => {
  expect(() => split(new HeaderDecoder(LIMITS), [bytes])).toThrow(HpackError);
});
