import { forSeeds } from '@kvstore/testing';
import { saved, sourceOf } from '../csv/saved.test-support.ts';
import type { RecordOptions } from './csv-records.ts';
import { keyedRecords } from './keyed-records.ts';
import type { Source } from './source.ts';

async function read(source: Source, options: Partial<RecordOptions> = {}) {
  const records = await keyedRecords(source, {
    keyColumn: 'id',
    cellsMax: 1_000,
    warn: () => undefined,
    ...options,
  });
  // The import command also reads the records twice.
  await Array.fromAsync(records());
  return Array.fromAsync(records(), ({ key, value }) => `${key}=${Buffer.from(value).toString()}`);
}

test('a table yields the same records however it was saved', () =>
  forSeeds(25, async (dice) => {
    const table = [
      ['name', 'id', 'zip', 'price', 'sold'],
      ['Tür, 5"; a|b', 'a', '10115', 1.234, 'TRUE'],
      [' two\r\nlines', 'b', '01067', -0.5, ''],
      ['', 'c', '', 3, 'false'],
    ];
    expect(await read(saved(dice, table))).toEqual([
      'a={"name":"Tür, 5\\"; a|b","id":"a","zip":"10115","price":1.234,"sold":true}',
      'b={"name":" two\\r\\nlines","id":"b","zip":"01067","price":-0.5}',
      'c={"id":"c","price":3,"sold":false}',
    ]);
  }));

test.each(['007', '+4930123', '555 123 456', '12e3', '1234567890123456', '192.168.100.200'])(
  'the code %s stays text',
  async (code) => {
    expect(await read(sourceOf(`id\n${code}`))).toEqual([`${code}={"id":"${code}"}`]);
  },
);

test('options choose columns, types and the encoding', async () => {
  const file = sourceOf(Buffer.from('ID;a;b;c;d\n1;1.10;1 000;\xb3;x', 'latin1'));
  const options = {
    columns: ['a', 'b', 'c'],
    textColumns: ['a'],
    numberColumns: ['b'],
    encoding: 'windows-1250',
  };
  expect(await read(file, options)).toEqual(['1={"a":"1.10","b":1000,"c":"ł"}']);
});

test.each([
  ['windows-1252', Buffer.from('id\n\x80\xfc', 'latin1')],
  ['utf-16le', Buffer.from('id\n€ü', 'utf16le')],
  ['windows-1252', Buffer.from('\ufeffid\n€ü')],
])('--encoding %s applies unless the file has a byte-order mark', async (encoding, bytes) => {
  expect(await read(sourceOf(bytes, 1), { encoding })).toEqual(['€ü={"id":"€ü"}']);
});

test('JSON records keep their numbers, in an array and in lines', async () => {
  const records = ['{"id": 9007199254740993, "n": [1.0]}', '{"id": "b"}'];
  const expected = ['9007199254740993={"id":9007199254740993,"n":[1.0]}', 'b={"id":"b"}'];
  expect(await read(sourceOf(`[${records.join(',')}]`, 3))).toEqual(expected);
  expect(await read(sourceOf(records.join('\n')))).toEqual(expected);
});

test.each([
  ['sku;n\n1;2', 'no column "id" among "sku", "n"'],
  ['id,n,n\n1,2,3', 'several columns are named "n"'],
  ['id,,n\na,0,1', 'line 2: column 2 has no name'],
  ['id,n\r\na,"1\r\n2"\r\n\r\nb', 'line 5: the number of cells is 1'],
  ['id,n\na,"x\nb,"y"', 'line 2: a quote is misplaced'],
  ['id,n\n,1', 'line 2: the key "id" is empty'],
  ['id\na\nb\na', 'line 4: the key "a" is also used in line 2'],
  ['id,n\na,"1,234"', '--decimal'],
  ['id\n\xcc\xee\xf1\xea\xe2\xe0', 'line 2: it is not UTF-8'],
  ['id\n\xc3\xbc\n\xfc', 'line 3: it is not UTF-8'],
  ['id\ta\tb\nx\t1,5\t1.234', '--decimal'],
  ['// note\n[{"id":1}]', 'other text before it'],
  ['PK\x03\x04', 'save the sheet as CSV'],
  ['[{"id":1},{"id":"1"}]', 'item 2: the key "1" is also used in line 1, item 1'],
  ['[{"id":1},{"id":null}]', 'item 2: a record needs one member "id"'],
  ['[{"id":1},', 'ends in the middle'],
  ['id,price,groups\na,1.5,"1,2"', '"1,2" in line 2 may be a list'],
  ['id,groups\na,"1,2"', 'may be a list'],
  ['id,n\na,$1.5', "drop the unit with --unit '$', or store text with --text-columns n"],
  ['id,n\na,1\nb,unavailable', '--missing unavailable, or store text'],
  ['id,n\na,998\nb,1 002\nc,12 000', 'store numbers with --number-columns n, or store text'],
  ['id,n\na,1\nb,#DIV/0!', 'has numbers, but also "#DIV/0!"'],
  ['id,n\na,1\nTotal,1', 'line 3 looks like a row of totals'],
  ['id,a\nk,x\nid,b', 'line 3 may be a header'],
  ['id,n\n1.23457E+15,a', 'the key "1.23457E+15" in line 2 looks rounded'],
  ['id;ean\na;4,00638E+12', 'looks rounded'],
  ['id,a,n\r\n\r\nk,"x,""\r\n",1\rl,,"2"', '"2" in line 5 is a number in quotes'],
  [',id\nAnn,a', 'the first column has no name, but has "Ann"'],
  ['id\nT\xfcr', '--encoding windows-1252'],
  ['i\0d\0\n\0\xfc\0', 'line 1: it has a NUL'],
  ['id\na\xc3', 'line 2: it is not UTF-8'],
  ['id,a,b\nk,x,y\nid,b,a', 'line 3: this header differs'],
  ['id,a\nk,x\nA,ID', 'line 3: this header differs'],
])('%j is refused', async (text, cause) => {
  await expect(read(sourceOf(Buffer.from(text, 'latin1')))).rejects.toThrow(cause);
});

test.each([
  ['id,n\na,1\nb,007', 'stored as text, because of "007" in line 3'],
  ['Stock\nid,n\na,1', 'the table begins in line 2'],
])('%j gets a warning', async (text, warning) => {
  const warn = jest.fn();
  await read(sourceOf(Buffer.from(text, 'latin1')), { warn });
  expect(warn.mock.calls).toEqual([[expect.stringContaining(warning)]]);
});

test('NA and NULL among numbers or booleans are missing values, except in the key', async () => {
  expect(await read(sourceOf('id,n,sold\n1,NA,true\nNA,2,NULL'))).toEqual([
    '1={"id":"1","sold":true}',
    'NA={"id":"NA","n":2}',
  ]);
});

test('--all-rows stores rows that look like a header or like totals', async () => {
  expect(await read(sourceOf('id,a\nk,x\nid,b\nTotal,c1'), { keepsAllRows: true })).toHaveLength(3);
});

test('the separator row of a Markdown table is not a record', async () => {
  expect(await read(sourceOf('| id | n |\n| --- | -: |\n| a | 1 |'))).toEqual([
    'a={"id":"a","n":1}',
  ]);
});

test('the type of a column decides between a list and a decimal comma', async () => {
  const file = sourceOf('id,a,b\nk,1.5,"1,2"');
  expect(await read(file, { textColumns: ['b'] })).toEqual(['k={"id":"k","a":1.5,"b":"1,2"}']);
  expect(await read(file, { numberColumns: ['b'] })).toEqual(['k={"id":"k","a":1.5,"b":1.2}']);
});

test('the limit of cells does not count the empty ones at the end of a row', async () => {
  const padded = `id,a\n1${','.repeat(2_000)}`;
  expect(await read(sourceOf(padded))).toEqual(['1={"id":1}']);
  await expect(read(sourceOf(`${padded}x`))).rejects.toThrow('more than 1000 cells');
});

test.each([
  'id,a,b\nk,1.002,0.5',
  'id,2025,2026\nk,1,2',
  'id,kind\nk,id',
  'id,n\nk,"0,5"',
  '"id","n"\n"k","5"',
  'id\tname\na\tDesk\nb\t"Lamp, green"',
  'id,n\n"1a","1,234.5"',
  'id,note,n\na,"one, two\nthree",1',
  'id,n\n"a ""1"", b",1',
  'id\tname\n"a"\t"Ann"',
])('%j is unambiguous, and gets no warning', async (text) => {
  const warn = jest.fn();
  await read(sourceOf(text), { warn });
  expect(warn).not.toHaveBeenCalled();
});
