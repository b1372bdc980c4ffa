import { encodeUtf8 } from '@kvstore/std';
import * as fc from 'fast-check';
import { compareDecimals, type Decimal, DECIMAL_BYTES_MAX, decimalOf } from './decimal.ts';

const parse = (text: string) => decimalOf(encodeUtf8(text));

/** A count of millionths, and one of the ways to write that number. */
const written = fc
  .tuple(
    fc.oneof(fc.bigInt(-20n, 20n), fc.bigInt(-(10n ** 30n), 10n ** 30n)),
    fc.nat(3),
    fc.nat(12),
  )
  .map(([millionths, zeros, places]) => {
    const size = millionths < 0n ? -millionths : millionths;
    const digits = `${size}${'0'.repeat(zeros)}`.padStart(places + 1, '0');
    const point = digits.length - places;
    const mantissa = places === 0 ? digits : `${digits.slice(0, point)}.${digits.slice(point)}`;
    const exponent = places - zeros - 6;
    const text = `${millionths < 0n ? '-' : ''}${mantissa}${exponent === 0 ? '' : `e${exponent}`}`;
    return { millionths, text };
  });

test('numbers compare as their exact values do, however they are written', async () => {
  await fc.assert(
    fc.property(written, written, (a, b) => {
      const order = compareDecimals(parse(a.text) as Decimal, parse(b.text) as Decimal);
      expect(Math.sign(order)).toBe(Math.sign(Number(a.millionths - b.millionths)));
    }),
    { seed: 1, numRuns: 2_000 },
  );
});

test.each([
  ['50\n', '5E+1'],
  ['-0', '0.0e9'],
  ['007', '7'],
])('%j is the number %s', (text, other) => {
  expect(parse(text)).toBeDefined();
  expect(parse(text)).toEqual(parse(other));
});

test.each(['', '"5"', '5,0', '.5', '5.', '+5', '0x10', 'NaN', '5 6', '٥'])(
  '%j is no number',
  (text) => expect(parse(text)).toBeUndefined(),
);

test('a value past the limit is no number', () => {
  expect(parse('1'.repeat(DECIMAL_BYTES_MAX))).toBeDefined();
  expect(parse('1'.repeat(DECIMAL_BYTES_MAX + 1))).toBeUndefined();
});
