import { NESTING_MAX } from '@kvstore/api';
import { readJson } from './read-json.ts';

const LONG = 'x'.repeat(70_000);
const nested = (levels: number): string =>
  `{"a":"${LONG}","b":${'['.repeat(levels - 1)}${']'.repeat(levels - 1)}}`;

test.each([
  ['UTF-8', (text: string) => Buffer.from(text)],
  ['UTF-16', (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le')],
  ['UTF-16 of the other order', (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16()],
])('a long body in %s has a nesting limit', (_coding, encode) => {
  expect(readJson(encode(nested(NESTING_MAX)))).toHaveProperty('a', LONG);
  expect(() => readJson(encode(nested(NESTING_MAX + 1)))).toThrow(
    'The body has 65 levels of nesting, the limit is 64.',
  );
});

test('brackets inside strings are not counted, whatever is escaped before them', () => {
  const value = { 'é\\"[': `\\"${'[{\\'.repeat(30_000)}`, b: '"'.repeat(5), c: '\u5b22\\' };
  expect(readJson(Buffer.from(JSON.stringify(value)))).toEqual(value);
  expect(readJson(Buffer.from(`\uFEFF${JSON.stringify(value)}`, 'utf16le'))).toEqual(value);
});

test('a body of unclosed brackets is not parsed', () => {
  expect(() => readJson(Buffer.alloc(4 * 1024 * 1024, '['))).toThrow('has 4194304 levels');
});
