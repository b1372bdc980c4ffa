import * as fc from 'fast-check';
import { InvariantError } from './assert.ts';
import { DecodeError } from './bytes.ts';
import { Field } from './field.ts';
import { nodeId } from './identity.ts';
import {
  checked,
  copied,
  emptyAsNone,
  list,
  listToEnd,
  oneOf,
  optional,
  struct,
  union,
  unnamedAsNone,
  type ValueOf,
  variant,
  zeroAsNone,
} from './layout.ts';

const SEEDED = { seed: Number(process.env['SEED'] ?? 1), numRuns: 300 };

type Item = ValueOf<typeof ITEM>;
const ITEM = union((number) => `unknown item ${number}`, {
  empty: variant(0, {}),
  numbers: variant(7, {
    small: checked(Field.u8, (value) => (value > 200 ? 'too large' : undefined)),
    due: zeroAsNone(Field.u64),
    limit: optional(Field.u32),
    marks: list(Field.u16, Field.flag),
  }),
  strings: variant(2, {
    role: oneOf(['primary', 'standby'], 'unknown role'),
    next: emptyAsNone(copied(Field.bytes16)),
    claim: unnamedAsNone(struct({ holder: Field.text8, node: Field.nodeId })),
  }),
});
const ITEMS = listToEnd(ITEM);

const orNone = <Value>(value: fc.Arbitrary<Value>) => fc.option(value, { nil: undefined });
const anyItem: fc.Arbitrary<Item> = fc.oneof(
  fc.constant({ kind: 'empty' } as const),
  fc.record({
    kind: fc.constant('numbers' as const),
    small: fc.nat(200),
    due: orNone(fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER })),
    limit: orNone(fc.nat()),
    marks: fc.array(fc.boolean()),
  }),
  fc.record({
    kind: fc.constant('strings' as const),
    role: fc.constantFrom('primary' as const, 'standby' as const),
    next: orNone(fc.uint8Array({ minLength: 1, maxLength: 100 })),
    claim: orNone(
      fc.record({
        holder: fc.string({ unit: 'binary', minLength: 1 }),
        node: fc.constant(nodeId('n1')),
      }),
    ),
  }),
);

const fromHex = (hex: string) => Uint8Array.from(Buffer.from(hex.replaceAll(' ', ''), 'hex'));

test('a layout decodes what it encodes, and accepts no other bytes for the same value', async () => {
  const property = fc.property(anyItem, fc.nat(), fc.nat(255), (item, place, byte) => {
    const bytes = ITEM.encode(item);
    const at = place % bytes.length;
    expect(ITEMS.decode(ITEMS.encode([item, item]))).toEqual([item, item]);
    expect(() => ITEM.decode(bytes.subarray(0, at))).toThrow(DecodeError);
    expect(() => ITEM.decode(Uint8Array.of(...bytes, byte))).toThrow(DecodeError);

    const damaged = bytes.with(at, byte);
    let decoded: Item;
    try {
      decoded = ITEM.decode(damaged);
    } catch (error) {
      if (error instanceof DecodeError) return;
      throw error;
    }
    expect(ITEM.encode(decoded)).toEqual(damaged);
  });
  await fc.assert(property, SEEDED);
});

test('fields are written in the order of their declaration', () => {
  const item: Item = { marks: [true], limit: 5, due: undefined, small: 9, kind: 'numbers' };
  expect(ITEM.encode(item)).toEqual(fromHex('07 09 0000000000000000 01 00000005 0001 01'));
});

test.each([
  ['03', 'unknown item 3'],
  ['07 c9', 'too large'],
  ['02 02', 'unknown role'],
  ['02 00 0000 01 61 01 2a', 'bad node id'],
])('%s is refused with the declared reason', (hex, reason) => {
  expect(() => ITEM.decode(fromHex(hex))).toThrow(new DecodeError(reason));
});

test('a copied byte string outlives its input', () => {
  const bytes = fromHex('0001 61');
  const copy = copied(Field.bytes16).decode(bytes);
  bytes.fill(0);
  expect(copy).toEqual(fromHex('61'));
});

test('two variants of a union cannot have the same number', () => {
  expect(() => union('unknown', { a: variant(1, {}), b: variant(1, {}) })).toThrow(InvariantError);
});
