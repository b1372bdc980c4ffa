import * as fc from 'fast-check';
import { parseExactJson } from './parse-json-text.ts';

test('a text may have any depth, and its syntax is checked', () => {
  const deep = `${'['.repeat(50_000)}1.0${']'.repeat(50_000)}`;
  expect(Array.isArray(parseExactJson(deep))).toBe(true);
  expect(() => parseExactJson('{"a":1.0,}')).toThrow(/JSON/);
});

test.each(['9007199254740993', '-0', '1.10', '1E2', '1e999', '0.0000001', '1.5'])(
  '%s keeps its digits',
  (number) => {
    for (const text of [number, `["😀",${number}]`, `{"a":[${number}],"b":"€"}`]) {
      expect(JSON.stringify(parseExactJson(text))).toBe(text);
    }
  },
);

test('numbers outside of the named member are plain', () => {
  const value = parseExactJson('{"a":1.0,"\\u006ason":{"b":[1.0]},"c":["x",1.0]}', 'json');
  expect(JSON.stringify(value)).toBe('{"a":1,"json":{"b":[1.0]},"c":["x",1]}');
});

test('members keep their order, also those whose names are integers', async () => {
  const names = fc.shuffledSubarray(['b', '10', '2', '0', '01', '__proto__']);
  const keepsOrder = fc.property(names, names, (outer, inner) => {
    const objectOf = (each: string[], value: string) =>
      `{${each.map((name) => `"${name}":${value}`).join()}}`;
    const text = `{"json":[${objectOf(outer, objectOf(inner, '1'))}]}`;
    const escaped = text.replaceAll('"1', '"\\u0031').replaceAll('2"', '\\u0032"');
    expect(JSON.stringify(parseExactJson(text))).toBe(text);
    expect(JSON.stringify(parseExactJson(escaped, 'json'))).toBe(text);
  });
  await fc.assert(keepsOrder);
});
