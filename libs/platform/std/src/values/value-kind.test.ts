import { readFileSync } from 'node:fs';
import { kindOfValue } from './value-kind.ts';

const file = new URL('testdata/kinds.json', import.meta.url);
const typesByKind = JSON.parse(readFileSync(file, 'utf8')) as Record<string, string[]>;
const cases = Object.entries(typesByKind).flatMap(([kind, types]) =>
  types.map((type) => [type, kind] as const),
);

test.each(cases)('%s is %s, unless it is compressed or not UTF-8', (contentType, kind) => {
  expect(kindOfValue({ contentType, isUtf8: true })).toBe(kind);
  expect(kindOfValue({ contentType, isUtf8: false })).toBe('bytes');
  expect(kindOfValue({ contentType, isUtf8: true, contentEncoding: 'br' })).toBe('bytes');
});
