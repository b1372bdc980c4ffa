import { operations } from '../gen/operations.ts';
import type { MessageSchema } from '../schema.ts';
import { decodeJson } from './decode-json.ts';
import { encodeJson, jsonParts } from './encode-json.ts';
import { findDuplicateMemberName, parseJson } from './parse-json.ts';

const { Put, Get, MemberPriority } = operations;
const read = <M>(schema: MessageSchema<M>, text: string | Buffer): M =>
  decodeJson(schema, parseJson(Buffer.from(text as string)));

const PUT =
  '{"key":"é","value":"aGk=","encoding":"base64","tags":{"__proto__":"x"},"ttl_seconds":9}';

test('a body uses the declared field names, and omitted fields get their defaults', () => {
  expect(read(Put.request, PUT)).toEqual({
    namespace: '',
    key: 'é',
    value: Buffer.from('hi'),
    content_type: '',
    ttl_seconds: 9,
    conditions: undefined,
    idempotency_key: '',
    content_encoding: '',
    lease: 0,
    keep_ttl: false,
    message: '',
    tags: Object.fromEntries([['__proto__', 'x']]),
  });
  expect(read(Put.request, '{"value":"é","conditions":{"exists":false}}')).toMatchObject({
    value: Buffer.from('é'),
    conditions: { exists: false, version: undefined, mod_revision_in: [] },
  });
  expect(read(Get.request, '{"consistency":"session"}').consistency).toBe('SESSION');
});

test.each([
  ['a byte-order mark', Buffer.from(`\uFEFF${PUT}`)],
  ['UTF-16', Buffer.from(`\uFEFF${PUT}`, 'utf16le')],
  ['UTF-16 of the other order', Buffer.from(`\uFEFF${PUT}`, 'utf16le').swap16()],
])('a body with %s is read as it was written', (_what, bytes) => {
  expect(read(Put.request, bytes)).toEqual(read(Put.request, PUT));
});

test.each<[string, string | Buffer, string]>([
  ['nothing', '', 'is not JSON'],
  [
    'the name of a file',
    'restore.json',
    'the 12 bytes "restore.json". curl sends a file with --data-binary @restore.json',
  ],
  ['half an object', '{"key":\n "a",}', 'is not JSON: see line 2, column 6'],
  ['bytes that are not UTF-8', Buffer.from('{"key":"\xe9"}', 'latin1'), 'line 1 is not UTF-8'],
  ['UTF-16 without its mark', Buffer.from('{"key":"a"}', 'utf16le'), 'line 1 has a NUL'],
  ['a list', '[]', 'must be a JSON object with namespace, key, value'],
  ['a name that it does not have', '{"kay":"a"}', 'has no field "kay"; the nearest is "key"'],
  ['a name of a prototype', '{"__proto__":{}}', 'has no field "__proto__"'],
  ['a name in camel case', '{"ttlSeconds":1}', 'the nearest is "ttl_seconds"'],
  ['a name that comes twice', '{"key":"a","k\\u0065y":"b"}', 'has "key" twice in one object'],
  ['a tag that comes twice', '{"tags":{"a":"{\\"","a":"2"}}', 'has "a" twice'],
  ['a number as text', '{"ttl_seconds":"1"}', 'needs ttl_seconds, an integer'],
  ['a fraction', '{"ttl_seconds":1.5}', 'needs ttl_seconds, an integer'],
  ['a number that is not exact', '{"ttl_seconds":9007199254740993}', 'within ±(2^53-1)'],
  ['a negative count', '{"conditions":{"version":-1}}', 'conditions.version, an integer from 0 to'],
  ['a number in a list', '{"conditions":{"mod_revision_in":[1,"2"]}}', 'mod_revision_in[1], an'],
  ['half a surrogate pair', '{"key":"\\ud834"}', 'has half a surrogate pair in key'],
  ['half a pair in a name', '{"tags":{"\\udd1e":""}}', 'has half a surrogate pair in tags'],
  ['null for a namespace', '{"namespace":null}', 'namespace is null'],
  ['text that is no base64', '{"value":"a?==","encoding":"base64"}', 'needs value, base64'],
  ['base64 that is cut', '{"value":"aGkhx","encoding":"base64"}', 'needs value, base64'],
  ['another encoding', '{"value":"a","encoding":"hex"}', 'needs encoding, "utf8" or "base64"'],
])('%s is refused', (_what, text, fault) => {
  expect(() => read(Put.request, text)).toThrow(fault);
});

test('errors name a missing required field and an unknown enum value', () => {
  const priority = (text: string) => (): unknown => read(MemberPriority.request, text);
  expect(priority('{"node":"a"}')).toThrow('The body needs priority, an integer.');
  expect(priority('{"priority":4294967296}')).toThrow('0 to 4294967295');
  expect(() => read(Get.request, '{"consistency":"strong"}')).toThrow(
    'needs consistency, linearizable, lease, session or eventual',
  );
  const elsewhere = new Set(['node']);
  expect(() => decodeJson(MemberPriority.request, { node: 'a' }, elsewhere)).toThrow(
    'The body has node again: it is already set in the URL or a header.',
  );
});

test.each([
  [
    'at the bottom of a deep body',
    `${'{"a":['.repeat(50_000)}{"b":1,"NAME":2}${']}'.repeat(50_000)}`,
  ],
  ['after a deep member', `{"b":${'{"a":['.repeat(50_000)}${']}'.repeat(50_000)},"NAME":2}`],
  ['after many escapes', JSON.stringify({ a: '\\"'.repeat(500_000), b: '\\', NAME: 2 })],
])('a repeated name is found %s', (_where, body) => {
  expect(findDuplicateMemberName(body)).toBeUndefined();
  expect(findDuplicateMemberName(body.replace('NAME', 'b'))).toBe('b');
});

test('a response has the fields that its handler returned, in the same order', () => {
  const reply = {
    key: 'a"',
    value: Buffer.from('é'),
    tags: { x: '1' },
    version: 2 ** 53 - 1,
    created_at: Date.UTC(2026, 0, 2, 3, 4, 5, 678),
    updated_at: null,
    expires_at: undefined,
  };
  expect(encodeJson(Get.reply, reply)).toBe(
    '{"key":"a\\"","value":"é","encoding":"utf8","tags":{"x":"1"},"version":9007199254740991,' +
      '"created_at":"2026-01-02T03:04:05.678Z","updated_at":null}',
  );
  expect(encodeJson(Get.reply, { value: Uint8Array.of(0xff) })).toBe(
    '{"value":"/w==","encoding":"base64"}',
  );
});

test.each([
  ['nothing', operations.List.reply, {}],
  ['an empty list', operations.List.reply, { entries: [], revision: 7 }],
  [
    'lists',
    operations.List.reply,
    {
      entries: [{ key: 'a', value: Buffer.from('é') }, { key: 'b' }],
      next_cursor: undefined,
      revision: 7,
      prefixes: ['x', 'y"'],
    },
  ],
  ['bytes of its own', operations.Get.reply, { key: 'a', value: Buffer.from([0xff]) }],
])('the parts of an answer with %s concatenate to its JSON', (_what, schema, message) => {
  const whole = schema as MessageSchema;
  expect([...jsonParts(whole, message)].join('')).toBe(encodeJson(whole, message));
});

test('an answer with an undeclared field fails, without breaking an invariant', () => {
  const answer = { revision: 1, isInternal: true };
  const error = expect.objectContaining({
    name: 'TypeError',
    message: 'PutResponse has no field isInternal',
  }) as Error;
  expect(() => encodeJson(Put.reply, answer)).toThrow(error);
  expect(() => [...jsonParts(Put.reply, answer)]).toThrow(error);
});
