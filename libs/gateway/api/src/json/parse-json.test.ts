import { NESTING_MAX, parseJson } from './parse-json.ts';

const LONG = 'x'.repeat(70_000);
const nested = (levels: number): string =>
  `{"a":"${LONG}","b":${'['.repeat(levels - 1)}${']'.repeat(levels - 1)}}`;

test.each([
  ['UTF-8', (text: string) => Buffer.from(text)],
  ['UTF-16', (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le')],
  ['UTF-16 of the other order', (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16()],
])('a long body in %s has a nesting limit', (_coding, encode) => {
  expect(parseJson(encode(nested(NESTING_MAX)))).toHaveProperty('a', LONG);
  expect(() => parseJson(encode(nested(NESTING_MAX + 1)))).toThrow(
    'The body has 65 levels of nesting, the limit is 64.',
  );
});

test('brackets inside strings are not counted, whatever is escaped before them', () => {
  const value = { 'é\\"[': `\\"${'[{\\'.repeat(30_000)}`, b: '"'.repeat(5), c: '\u5b22\\' };
  expect(parseJson(Buffer.from(JSON.stringify(value)))).toEqual(value);
  expect(parseJson(Buffer.from(`\uFEFF${JSON.stringify(value)}`, 'utf16le'))).toEqual(value);
});

test('a body of unclosed brackets is not parsed', () => {
  expect(() => parseJson(Buffer.alloc(4 * 1024 * 1024, '['))).toThrow('has 4194304 levels');
});
