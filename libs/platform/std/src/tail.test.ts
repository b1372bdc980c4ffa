import * as fc from 'fast-check';
import { DecodeError } from './bytes.ts';
import { Field } from './field.ts';
import { EMPTY_TAIL, tagged, tail } from './tail.ts';

const SEEDED = { seed: Number(process.env['SEED'] ?? 1), numRuns: 300 };

const OLDER = tail({ count: tagged(2, Field.u32), isFull: tagged(7, Field.flag) });
const NEWER = tail({
  before: tagged(1, Field.bytes16),
  count: tagged(2, Field.u32),
  between: tagged(3, Field.u8),
  isFull: tagged(7, Field.flag),
  after: tagged(255, Field.bytes8),
});

const anyValue = fc.record(
  {
    before: fc.uint8Array({ maxLength: 300, size: 'max' }),
    count: fc.nat(),
    between: fc.nat(255),
    isFull: fc.boolean(),
    after: fc.uint8Array(),
  },
  { requiredKeys: [] },
);

test('a reader skips the tags that it does not know, and refuses a cut or repeated field', async () => {
  const property = fc.property(anyValue, (value) => {
    const bytes = NEWER.encode(value);
    expect(NEWER.decode(bytes)).toEqual(value);
    expect(OLDER.decode(bytes)).toEqual({ count: value.count, isFull: value.isFull });
    if (Object.keys(value).length === 0) {
      expect(bytes).toBe(EMPTY_TAIL);
      return;
    }
    expect(() => OLDER.decode(bytes.subarray(0, -1))).toThrow(DecodeError);
    expect(() => OLDER.decode(Uint8Array.of(...bytes, ...bytes))).toThrow(DecodeError);
  });
  await fc.assert(property, SEEDED);
});
