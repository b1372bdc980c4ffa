import { parseJsonPointer, readStoredJson, valueAt } from '@kvstore/service';
import { parseExactJson } from '@kvstore/std';
import { selectionBytesOf, selectJson } from './select-json.ts';

const TEXT = String.raw` { "b" : [ 1.10, -0, 1e999, [ ], { }, null ], "2": "\u20ac\/\ud800 ]", "\u0061": {"": {"a/b": true}, "c": 1, "cc": 2} } `;
const POINTERS = [
  '',
  '/b',
  '/b/0',
  '/b/00',
  '/b/3/0',
  '/b/5',
  '/b/length',
  '/2',
  '/2/0',
  '/a//a~1b',
];

test('a selection equals that from the parsed value, also with any one character removed', () => {
  const damaged = Array.from(TEXT, (_, at) => TEXT.slice(0, at) + TEXT.slice(at + 1));
  for (const text of [TEXT, `\ufeff${TEXT}`, ' 1.0 ', '"a"', '', ...damaged]) {
    const stored = { value: Buffer.from(text), chunks: undefined, contentEncoding: undefined };
    const read = readStoredJson(stored, parseExactJson);
    for (const pointer of POINTERS.map((each) => parseJsonPointer(each, 'pointer'))) {
      const parsed = typeof read === 'string' ? null : valueAt(read.json, pointer);
      const selected = selectJson(stored, pointer)?.text ?? 'null';
      expect([text, pointer, selected]).toEqual([text, pointer, JSON.stringify(parsed ?? null)]);
    }
  }
});

test('memory grows with the members of one object, but not with the items of an array', () => {
  const factorOf = (value: unknown): number => {
    const json = Buffer.from(JSON.stringify(value));
    return Math.round(selectionBytesOf(json) / json.length);
  };
  const zeros = Array.from({ length: 1_000 }, () => 0);
  expect(factorOf(zeros)).toBe(2);
  expect(factorOf(zeros.map(() => ({ a: '":{' })))).toBe(2);
  expect(factorOf(Object.fromEntries(zeros.entries()))).toBe(10);
});

test('a value in UTF-16 is not JSON', () => {
  const value = Buffer.from('\ufeff{"a":1}', 'utf16le');
  const stored = { value, chunks: undefined, contentEncoding: undefined };
  expect([readStoredJson(stored), selectJson(stored, [])]).toEqual(['not_json', null]);
});
