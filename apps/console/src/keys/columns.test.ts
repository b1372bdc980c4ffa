import { Entry } from '@kvstore/client';
import { valueTableOf } from './columns.ts';

const entryOf = (value: string, more = {}) => new Entry({ key: 'k', value, ...more });

/** The table as texts: the columns, then for each value its cells and the rest. */
function textsOf(...values: readonly (string | Entry)[]) {
  const entries = values.map((each) => (typeof each === 'string' ? entryOf(each) : each));
  const { columns, rows } = valueTableOf(entries);
  return [columns, ...rows.map(({ cells, rest }) => [...cells.map((cell) => cell?.text), rest])];
}

test('a field that half of the values have gets a column, and the others a preview', () => {
  expect(
    textsOf('{"a":"x","b":[1, 2]}', '{"b":null,"rare":"y"}', '{"a":"","b":{}}', '{"other":1}'),
  ).toEqual([
    ['a', 'b'],
    ['x', '[1,2]', ''],
    [undefined, 'null', 'rare: "y"'],
    ['""', '{}', ''],
    ['other: 1'],
  ]);
});

test('a string can be told from a number with the same digits', () => {
  expect(valueTableOf([entryOf('{"a":"1","b":1}')]).rows[0]?.cells).toEqual([
    { text: '1', isLiteral: false },
    { text: '1', isLiteral: true },
  ]);
});

test('text is previewed, and other values show their size', () => {
  expect(
    textsOf(
      '{"broken":',
      '[1]',
      '{}',
      entryOf('/w==', { encoding: 'base64' }),
      entryOf('{"a":1}', { content_encoding: 'br' }),
      entryOf('', { omitted_bytes: 2 ** 20 }),
    ),
  ).toEqual([[], ['{"broken":'], ['[1]'], ['{}'], ['(1 B)'], ['(7 B)'], ['(1 MB)']]);
});

test('the number of columns and the length of cells are bounded', () => {
  const fields = Array.from({ length: 500 }, (_, n) => [`f${n}`, 'x'.repeat(500)]);
  const [columns, row = []] = textsOf(JSON.stringify(Object.fromEntries(fields)));
  expect(columns).toHaveLength(8);
  expect(row.map((text) => text?.length)).toEqual(Array.from({ length: 9 }, () => 201));
});
