import { decodeUtf8, encodeUtf8 } from '@kvstore/std';
import * as fc from 'fast-check';
import { mergePatch } from './merge-patch.ts';

function merged(target: string, patch: string): string {
  const result = mergePatch({ value: encodeUtf8(target) }, encodeUtf8(patch));
  return result.kind === 'merged' ? decodeUtf8(result.value) : result.kind;
}

const isObject = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** RFC 7396, section 2, on parsed values. */
function model(target: unknown, patch: unknown): unknown {
  if (!isObject(patch)) return patch;
  const members = new Map<string, unknown>(isObject(target) ? Object.entries(target) : []);
  for (const [name, value] of Object.entries(patch)) {
    if (value === null) members.delete(name);
    else members.set(name, model(members.get(name), value));
  }
  return Object.fromEntries(members);
}

test('random patches give what the algorithm of RFC 7396 gives', async () => {
  const name = fc.constantFrom('a', 'b', '', 'é:', '}', '__proto__');
  const scalar = fc.constantFrom(null, false, -1.5, '', 'null', '\\', '",}]', '😀');
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof({ maxDepth: 4 }, scalar, fc.array(tie('value'), { maxLength: 2 }), {
      arbitrary: fc.dictionary(name, tie('value'), { maxKeys: 4 }),
      weight: 4,
    }),
  }));
  const agrees = fc.property(value, value, fc.nat(1), (target, patch, indent) => {
    const text = merged(JSON.stringify(target, null, indent), JSON.stringify(patch, null, indent));
    expect(JSON.stringify(JSON.parse(text))).toBe(JSON.stringify(model(target, patch)));
  });
  await fc.assert(agrees, { numRuns: 2_000 });
});

test.each([
  [
    '{"id":12345678901234567890,"a":1.10}',
    '{"b":-0,"c":1e999}',
    '{"id":12345678901234567890,"a":1.10,"b":-0,"c":1e999}',
  ],
  ['{"2":0,"1":0}', '{"0":1,"1":1}', '{"2":0,"1":1,"0":1}'],
  ['{"\\u0061":1,"b":1}', '{"a":2,"\\u0062":null}', '{"\\u0061":2}'],
  ['\uFEFF{\n "a": 1,\n "b": 2\n}\n', ' {"a":null} ', '{\n "b": 2\n}'],
  ['{}', '{"\\ud800":"\\ud800"}', '{"\\ud800":"\\ud800"}'],
  ['{"a":1,"a":2}', '{"b":3}', '{"a":1,"a":2,"b":3}'],
  ['{"a":1,"a":2}', '{"a":3}', 'not-json'],
  ['', '{}', 'not-json'],
])('%j with the patch %j is %j', (target, patch, result) => {
  expect(merged(target, patch)).toBe(result);
});

test('a result has at most 320 KiB', () => {
  const filling = 'x'.repeat(320 * 1024 - '{"a":"","b":1}'.length);
  expect(merged(`{"a":"${filling}"}`, '{"b":1}')).toHaveLength(320 * 1024);
  expect(merged(`{"a":"${filling}"}`, '{"b":10}')).toBe('too-large');
});
