import { distinctiveNumbersIn, keepDigits } from '../src/model/json-digits.ts';

const LONG = '1.123456789012345678';
const ROUNDED = String(Number(LONG));

test.each([
  ['stays', `{"a":1.10,"b":-0,"c":1E3}`, '{"a":1.1,"b":0,"c":1000}', `{"a":1.10,"b":-0,"c":1E3}`],
  ['moves in a list', '[{"p":1.50}]', '[{"p":2},{"p":1.5}]', '[{"p":2},{"p":1.50}]'],
  ['is long, and renamed', `{"a":${LONG}}`, `{"b":${ROUNDED}}`, `{"b":${LONG}}`],
  ['has an escaped name', '{"\\u00e9":1.0}', '{"é":1}', '{"é":1.0}'],
])('a number that %s keeps its digits', (_what, stored, written, expected) => {
  expect(keepDigits(written, stored)).toBe(expected);
});

test.each([
  ['was changed', '{"a":1.10}', '{"a":1.2}'],
  ['only equals one that has gone', '{"price":1.0,"n":0}', '{"price":2,"n":1}'],
  ['is a neighbour of a stored bigint', '[9007199254740993,1.0]', '[9007199254740992,2]'],
  ['is a bigint beside a stored float', '[9007199254740992.0]', '[9007199254740993]'],
  ['is within a string', '["1.0",1.0]', '["1",2]'],
  ['replaces text that is no JSON', '"1.0', '1'],
])('a number that %s is written as given', (_what, stored, written) => {
  expect(keepDigits(written, stored)).toBe(written);
});

test('only a long number is recognized in another key', () => {
  const copied = distinctiveNumbersIn(`[${LONG},1.0]`);
  expect(keepDigits(`[${ROUNDED},1]`, '', copied)).toBe(`[${LONG},1]`);
});
