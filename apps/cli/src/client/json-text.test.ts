import * as fc from 'fast-check';
import { membersOf, minifyJson } from './json-text.ts';

test('minifying JSON removes nothing but the white space between tokens', async () => {
  await fc.assert(
    fc.property(fc.jsonValue(), (value) => {
      const minified = minifyJson(JSON.stringify(value, undefined, 1));
      expect(Buffer.from(minified).toString()).toBe(JSON.stringify(value));
    }),
  );
});

test('members keep their digits and their repeated names', () => {
  expect(membersOf('{ "a": 1.10, "a": [9007199254740993], "b": 0 }', 2)).toEqual([
    ['a', '1.10'],
    ['a', '[9007199254740993]'],
  ]);
});
