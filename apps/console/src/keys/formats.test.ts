import * as fc from 'fast-check';
import { compactJson, indentJson, languageOf, membersOf } from './formats.ts';

test('JSON is laid out as JSON.stringify does it', async () => {
  await fc.assert(
    fc.property(fc.jsonValue({ maxDepth: 5 }), (value) => {
      const [compact, indented] = [JSON.stringify(value), JSON.stringify(value, undefined, 2)];
      expect([indentJson(compact), compactJson(indented)]).toEqual([indented, compact]);
    }),
  );
});

test('numbers, escapes and the order of members stay as they are written', () => {
  const text = String.raw`{"2":12345678901234567890,"1":1.0,"1":"\u0041 \\","a b":"\" ,"}`;
  expect(compactJson(indentJson(text))).toBe(text);
});

test.each([
  ['application/problem+json; charset=utf-8', 'a', 'JSON'],
  ['application/x-yaml', 'a.json', 'YAML'],
  ['text/plain', 'a.yml', 'YAML'],
  ['application/x-ndjson', 'a', undefined],
])('the type %s and the key %s mean %s', (type, key, language) => {
  expect(languageOf(type, key)).toBe(language);
});

test('the members of an object are those that JSON.parse finds', async () => {
  await fc.assert(
    fc.property(fc.dictionary(fc.string(), fc.jsonValue({ maxDepth: 3 })), (object) => {
      expect([...membersOf(JSON.stringify(object, undefined, 2))!]).toEqual(
        Object.entries(object).map(([name, value]) => [name, JSON.stringify(value)]),
      );
    }),
  );
});

test('members keep their order and their digits, also after a byte-order mark', () => {
  expect([...membersOf('\uFEFF{"id":12345678901234567890,"1":1.0}\r\n')!]).toEqual([
    ['id', '12345678901234567890'],
    ['1', '1.0'],
  ]);
});
