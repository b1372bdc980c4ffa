import { parseExactJson } from '@kvstore/std';
import { forSeeds, jsonLike } from '@kvstore/testing';
import { JsonSource } from './json-source.ts';
import { checkJsonSyntax } from './json-syntax.ts';
import { storedJson } from './json-value.ts';
import { parseJson, findDuplicateMemberName } from './parse-json.ts';

const tiny = (count: number): string => `[${'{},'.repeat(count)}1.0]`;

function accepts(parse: (text: string) => unknown, text: string): boolean {
  try {
    parse(text);
    return true;
  } catch {
    return false;
  }
}

test('a text is accepted, opened and stored exactly as its parsed tree would be', () =>
  forSeeds(1_500, (dice) => {
    const text = `[${jsonLike(dice).toString()}]`;
    const isJson = accepts(JSON.parse, text);
    expect(accepts(checkJsonSyntax, text)).toBe(isJson);
    if (!isJson || findDuplicateMemberName(text) !== undefined) return;
    const body = `{"plain":${text},"json":${text}}`;
    const lazy = JsonSource.parse(body, 'json') as Record<string, unknown>;
    const tree = parseExactJson(body, 'json') as Record<string, unknown>;
    expect(lazy['plain']).toEqual(tree['plain']);
    expect(storedJson(lazy['json'])).toBe(storedJson(tree['json']));
  }));

test('a JSON value of tiny elements stays text', () => {
  const { json } = parseJson(Buffer.from(`{"json": ${tiny(10_000)}}`)) as { json: unknown };
  expect(json).toBeInstanceOf(JsonSource);
  expect(storedJson(json)).toBe(tiny(10_000));
});

test.each([
  ['too many items', `{"keys": ${tiny(100_000)}}`, 'more than 100000 fields and list items'],
  ['a syntax error', `{"json": ${tiny(10_000)},\n }`, 'see line 2, column 2'],
  ['a repeated name', `{"json": [${tiny(10_000)}, {"a": 1, "a": 2}]}`, '"a" twice'],
])('a body of tiny elements is refused for %s', (_what, body, message) => {
  expect(() => parseJson(Buffer.from(body))).toThrow(message);
});
