import { parsePlainJson } from './plain-json.ts';

test.each([
  'null',
  '{"query": "{ a(b: \\"c\\") }", "variables" : {"a":[1,-2.5,{"a":null}],"":true}}',
  JSON.stringify({ text: '{"1":1.10,"1":"\\"}', ends: '\\' }),
  '{"__proto__":{"a":1e+21}}',
])('%s is plain', (text) => {
  expect(parsePlainJson(text)).toEqual(JSON.parse(text));
});

test.each([
  '{"a":1,"a":2}',
  '[{"a":{"b":1},"a"\n:{"b":1}}]',
  '{"\\u0061":1}',
  '{"b":1,"7":2}',
  '{"a":1.10}',
  '{"a":"\\\\","b":-0}',
  '[1E3]',
  '9007199254740993',
  '{"a":"unclosed\\"}',
])('%s is left to the full checks', (text) => {
  expect(parsePlainJson(text)).toBeUndefined();
});
