import { Entry } from '../src/model/entry.ts';
import { keepDigits, trackDigits } from '../src/model/json-digits.ts';

const LONG = '1.123456789012345678';
const TWIN = '1.123456789012345679';
const ROUNDED = String(Number(LONG));

const entryOf = (value: string) =>
  new Entry<unknown[]>({ key: 'k', value, content_type: 'application/json' });

function updated(stored: string, change: (list: unknown[]) => unknown): string {
  const entry = entryOf(stored);
  trackDigits(entry);
  const value = change(entry.value);
  return keepDigits(value, JSON.stringify(value), stored);
}

test.each([
  ['stays', `{"a":1.10,"b":-0,"c":1E3}`, '{"a":1.1,"b":0,"c":1000}', `{"a":1.10,"b":-0,"c":1E3}`],
  ['moves in a list', '[{"p":1.50}]', '[{"p":2},{"p":1.5}]', '[{"p":2},{"p":1.50}]'],
  ['is long, and renamed', `{"a":${LONG}}`, `{"b":${ROUNDED}}`, `{"b":${LONG}}`],
  ['has an escaped name', '{"\\u00e9":1.0}', '{"é":1}', '{"é":1.0}'],
])('a number that %s keeps its digits', (_what, stored, written, expected) => {
  expect(keepDigits(undefined, written, stored)).toBe(expected);
});

test.each([
  ['was changed', '{"a":1.10}', '{"a":1.2}'],
  ['only equals one that has gone', '{"price":1.0,"n":0}', '{"price":2,"n":1}'],
  ['is a neighbour of a stored bigint', '[9007199254740993,1.0]', '[9007199254740992,2]'],
  ['is a bigint beside a stored float', '[9007199254740992.0]', '[9007199254740993]'],
  ['is short, and equals a long one that has gone', '{"a":1.0000000000000000001}', '{"b":1}'],
  ['may be either of two spellings', '[1.10,1.1]', '[1.1]'],
  ['is within a string', '["1.0",1.0]', '["1",2]'],
  ['replaces text that is no JSON', '"1.0', '1'],
])('a number that %s is written as given', (_what, stored, written) => {
  expect(keepDigits(undefined, written, stored)).toBe(written);
});

test('only a long number is recognized in another key', () => {
  const copied = trackDigits(entryOf(`[${LONG},1.0]`));
  expect(keepDigits(undefined, `[${ROUNDED},1]`, '', copied)).toBe(`[${LONG},1]`);
});

describe('numbers that are the same float', () => {
  test.each([
    [LONG, TWIN],
    [LONG, ROUNDED],
    ['1.10', '1.1'],
  ])('%s and %s follow their objects', (first, second) => {
    const [a, b] = [`{"d":${first}}`, `{"d":${second}}`];
    expect(updated(`[${a},${b}]`, (list) => list.slice(1))).toBe(`[${b}]`);
    expect(updated(`[${a},${b}]`, (list) => list.reverse())).toBe(`[${b},${a}]`);
  });

  test('are refused where no stored object holds them', () => {
    const objects = `[{"d":${LONG}},{"d":${TWIN}}]`;
    expect(() => updated(objects, (list) => [structuredClone(list[1])])).toThrow('at /0/d. Return');
    expect(() => updated(`[${LONG},${TWIN}]`, (list) => list.slice(1))).toThrow('same float');
  });

  test('are refused if they come from two keys', () => {
    const copied = [LONG, ROUNDED].flatMap((digits) => trackDigits(entryOf(digits)));
    expect(() => keepDigits(undefined, ROUNDED, '', copied)).toThrow('same float');
  });
});
