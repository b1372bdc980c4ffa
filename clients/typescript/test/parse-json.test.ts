import * as fc from 'fast-check';
import { fromJson, toJson } from '../src/model/json.ts';

test('a name with an escape is not confused with a name from an earlier text', () => {
  const earlier = fromJson('{"a":1,"por\\\\":1}');
  const later = fromJson('{"a":1,"por\\u0074":"x"}');
  expect([earlier, later]).toEqual([
    { a: 1, 'por\\': 1 },
    { a: 1, port: 'x' },
  ]);
});

test('random values with escaped names are read as they were written', async () => {
  const name = fc.constantFrom('a', '\\', '"', '\n', 'a\\', 'a"', '\\":', '__proto__', '1');
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 3 },
      name,
      fc.jsonValue({ maxDepth: 1 }),
      fc.array(tie('value')),
      fc.dictionary(name, tie('value')),
    ),
  }));
  const roundTrip = fc.property(value, fc.nat(1), (written, indent) => {
    const text = JSON.stringify(written, null, indent);
    expect(JSON.stringify(fromJson(text), null, indent)).toBe(text);
  });
  await fc.assert(roundTrip, { numRuns: 1_000 });
});

test('a text with escaped names may have any depth, and its syntax is checked', () => {
  const deep = `${'['.repeat(50_000)}{"\\n" :1}${']'.repeat(50_000)}`;
  expect(Array.isArray(fromJson(deep))).toBe(true);
  expect(() => fromJson('{"\\n":1,}')).toThrow(/JSON/);
});

test.each([
  ['9007199254740992', 2 ** 53],
  ['9007199254740993', 9_007_199_254_740_993n],
  ['-1234567890123456789', -1_234_567_890_123_456_789n],
  ['1234567890123456800', 1_234_567_890_123_456_800],
  ['1000000000000000000000', 10n ** 21n],
  ['0.1234567890123456', 0.123_456_789_012_345_6],
  ['"id: 1234567890123456789"', 'id: 1234567890123456789'],
])('%s is read exactly, and written back unchanged', (text, value) => {
  expect(fromJson(text)).toBe(value);
  for (const document of [text, `[${text},${text}]`, `{"€":"€","a":${text}}`])
    expect(toJson(fromJson(document))).toBe(document);
});

test('random integers keep their digits', async () => {
  const roundTrip = fc.property(fc.bigInt({ min: -(2n ** 80n), max: 2n ** 80n }), (integer) => {
    expect(toJson(fromJson(`{"id":\n${integer} }`))).toBe(`{"id":${integer}}`);
  });
  await fc.assert(roundTrip, { numRuns: 1_000 });
});
