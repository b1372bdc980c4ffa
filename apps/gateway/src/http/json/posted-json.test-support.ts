/** Random transactions and batches over REST. About half have a fault: in the URL, a header or the body. */
import * as fc from 'fast-check';

function mostly<T>(usual: fc.Arbitrary<T>, ...rare: readonly T[]): fc.Arbitrary<T> {
  return fc.oneof({ arbitrary: usual, weight: 12 }, fc.constantFrom(...rare));
}

const key = mostly<unknown>(
  fc.constantFrom('a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'é"'),
  '',
  'k'.repeat(1025),
  '\ud800',
  1,
);
const value = fc.constantFrom('1', '', 'a\n"b"', 'ü', 'v'.repeat(1100));
const more = mostly<object>(
  fc.constant({}),
  { ttl_seconds: 60 },
  { ttl_seconds: -1 },
  { lease: 7 },
  { by: 1 },
  { by: 0.5 },
  { tags: { b: '1', a: '2' } },
  { tags: {} },
  { tags: { A: '' } },
  { content_type: 'a/b' },
  { value: '/w==', encoding: 'base64' },
  { encoding: 'hex' },
  { content_encoding: 'br' },
  { conditions: [{ if_exists: true, if_value_match: '1' }] },
  { conditions: [{}] },
  { conditions: [{ if_version_match: 0 }, { if_revision_match: 1 }] },
  { vaule: 'x' },
  { namespace: 'other' },
  { type: 'take' },
  { type: undefined },
);
const operation = fc
  .tuple(
    fc.oneof(
      fc.record({ type: fc.constant('put'), key, value }),
      fc.record({ type: fc.constantFrom('GET', 'get', 'delete'), key }),
      fc.record({ type: fc.constant('add'), key, by: fc.integer({ min: -2, max: 2 }) }),
    ),
    more,
  )
  .map(([usual, rare]) => ({ ...usual, ...rare }));
const operations = fc.array(operation, { minLength: 1, maxLength: 4 });
const compare = fc.record({
  key,
  target: mostly(fc.constantFrom('version', 'exists', 'mod_revision'), 'value', 'size'),
  op: mostly(fc.constantFrom('=', '>', 'less'), '>='),
  value: mostly<unknown>(fc.nat(1), '1', true, null),
});
const transaction = fc.oneof(
  fc.record({ operations }),
  fc.record({ transaction: fc.record({ operations }) }),
  fc.record({
    compare: fc.array(compare, { maxLength: 2 }),
    success: operations,
    failure: operations,
  }),
);
const keys = fc.record({ keys: fc.array(key, { maxLength: 4 }) });
const entries = fc.record({ entries: fc.array(fc.record({ key, value }), { maxLength: 4 }) });

const spoil = mostly<(text: string) => string>(
  fc.constant((text) => text),
  (text) => text.slice(0, -1),
  (text) => text.replace('"key":', '"key":"a","k\\u0065y":'),
  (text) => text.replace('{', '{"namespace":"body",'),
  (text) => text.replace('{', '{"operations":[],'),
  (text) => `\uFEFF ${text}`,
  () => '',
  () => '[]',
);
const query = mostly(fc.constant(''), '?namespace=other', '?timeout=2s', '?timeout=0', '?x=1', '/');
const headers = mostly<Record<string, string>>(
  fc.constantFrom({}, { 'content-type': 'application/json' }, { accept: '*/*' }),
  { 'content-type': 'json' },
  { 'content-type': 'Text/Plain; charset=UTF-8' },
  { accept: 'text/html' },
  { 'content-encoding': 'gzip' },
  { 'if-match': '*' },
  { 'idempotency-key': 'once' },
  { 'content-md5': '1B2M2Y8AsgTpgAmY7PhCfg==' },
  { origin: 'http://other.test' },
  { 'sec-fetch-site': 'same-site' },
  { 'sec-fetch-site': 'same-origin' },
);

export const postedJson = fc
  .tuple(
    fc.oneof(
      { arbitrary: fc.tuple(fc.constant('transaction'), transaction), weight: 4 },
      fc.tuple(fc.constantFrom('batch/get', 'batch/delete'), keys),
      fc.tuple(fc.constant('batch/put'), entries),
    ),
    query,
    headers,
    spoil,
  )
  .map(([[route, message], after, fields, change]) => ({
    path: `/api/v1/${route}${after}`,
    headers: fields,
    body: change(JSON.stringify(message)),
  }));
