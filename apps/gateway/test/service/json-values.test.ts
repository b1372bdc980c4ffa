/** Values that are written and read as JSON, in GraphQL and in REST. Requests and answers are compared as text. */
import 'reflect-metadata';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';
import { GrpcTestClient } from '../../test-support/grpc-client.ts';

const EXACT = '{"id":9007199254740993,"prices":[1.10,-0,1e999],"unit":"€"}';
const VALUES = [
  EXACT,
  '9007199254740993',
  'false',
  '0',
  '""',
  '"false"',
  '[]',
  '{"__proto__":{"rawJSON":"1"}}',
];
const DEEP = '['.repeat(20_000) + ']'.repeat(20_000);

const gateway = gatewayForAllTests();
beforeEach(() => gateway.client.clear());

async function post(path: string, body: string): Promise<string> {
  const headers = { 'content-type': 'application/json' };
  return (await gateway.request(path, { method: 'POST', headers, body })).text;
}
const graphql = (query: string, variables = '{}') =>
  post('/graphql', `{"query":${JSON.stringify(query)},"variables":${variables}}`);
const put = (fields: string) =>
  graphql(`mutation { put(input: {key: "k", ${fields}}) { expiresAt } }`);
const read = (fields: string) => graphql(`{ key(key: "k") { ${fields} } }`);
const literal = (json: string) => json.replaceAll(/"(\w+)":/g, '$1:');
const stored = () => gateway.request('/api/v1/keys/k');

const WRITES: Readonly<Record<string, (json: string) => Promise<string>>> = {
  'a literal': (json) => put(`json: ${literal(json)}`),
  'a variable': (json) =>
    graphql('mutation ($v: JSON) { put(input: {key: "k", json: $v}) { key } }', `{"v":${json}}`),
  'an input of a batch': (json) =>
    graphql(
      'mutation ($v: BatchPutInput!) { batchPut(input: $v) { revision } }',
      `{"v":{"entries":[{"key":"k","ttlSeconds":60.0,"json":${json}}]}}`,
    ),
  'a GraphQL transaction': (json) =>
    graphql(
      `mutation { transaction(input: {operations: {type: PUT, key: "k", json: ${literal(json)}}}) { revision } }`,
    ),
  'a REST batch': (json) =>
    post('/api/v1/batch/put', `{"entries":[{"key":"k","ttl_seconds":60.0,"json":${json}}]}`),
  'a REST transaction': (json) =>
    post('/api/v1/transaction', `{"operations":[{"type":"put","key":"k","json":${json}}]}`),
};

describe.each(Object.entries(WRITES))('JSON in %s', (_name, write) => {
  test('is stored and read digit for digit', async () => {
    for (const json of VALUES) {
      expect(await write(json)).not.toContain('"code"');
      expect(await stored()).toMatchObject({
        text: json,
        headers: { 'content-type': 'application/json' },
      });
      expect(await read('json')).toBe(`{"data":{"key":{"json":${json}}}}`);
    }
  });

  test('is refused if it is too deep, or has a member twice', async () => {
    for (const json of [DEEP, '{"a":1,"a":2}'])
      expect(await write(json)).toContain('INVALID_ARGUMENT');
    expect((await stored()).status).toBe(404);
  });
});

test('a pointer selects a part, and what is missing or not JSON is null', async () => {
  await gateway.put('/api/v1/keys/k', EXACT);
  const fields =
    'a: json(pointer: "/prices/0") b: json(pointer: "/id/rawJSON") c: json(pointer: "/x")';
  expect(await read(fields)).toContain('{"a":1.10,"b":null,"c":null}');
  expect(await read('json(pointer: "id")')).toContain('write a JSON pointer');
  expect(await read(`json(pointer: "${'/'.repeat(5_000)}")`)).toContain('the maximum is 4096');
  for (const value of ['plain', DEEP]) {
    await gateway.put('/api/v1/keys/k', value);
    expect(await read('json')).toBe('{"data":{"key":{"json":null}}}');
  }
});

test('listings and large values are read for the field json', async () => {
  await put('json: {n: 1}');
  expect(await graphql('{ keys { nodes { json } } }')).toContain('{"json":{"n":1}}');
  await gateway.put('/api/v1/keys/k', JSON.stringify({ n: 2, more: 'x'.repeat(400_000) }));
  expect(await read('json(pointer: "/n")')).toContain('{"json":2}');
});

test('a literal may hold variables', async () => {
  await put('json: {old: 1, kept: 1}');
  await graphql(
    `
      mutation ($s: String, $j: JSON, $t: DateTime, $unset: Int) {
        patch(input: { key: "k", patch: { s: $s, j: [$j], t: $t, kept: $unset, old: null } }) {
          key
        }
      }
    `,
    '{"s":"1","j":1.10,"t":"2026-01-02"}',
  );
  expect((await stored()).text).toBe('{"kept":1,"s":"1","j":[1.10],"t":"2026-01-02"}');
});

test('a literal that repeats a large variable is refused', async () => {
  const repeats = `mutation ($v: JSON) { put(input: {key: "k", json: [${'$v '.repeat(1_000)}]}) { key } }`;
  expect(await graphql(repeats, '{"v":1}')).not.toContain('errors');
  expect(await graphql(repeats, `{"v":"${'x'.repeat(10_000)}"}`)).toContain('INVALID_ARGUMENT');
});

test('a lock and a validation take JSON', async () => {
  const { lease } = JSON.parse(await post('/api/v1/leases', '{"ttl_seconds":60}')) as {
    lease: number;
  };
  await graphql(
    `mutation { lockAcquire(input: {name: "l", lease: ${lease}, json: [1.0]}) { name } }`,
  );
  const answer = await graphql(
    '{ lock(name: "l") { json } schemaValidate(key: "k", json: false) { hasSchema } }',
  );
  expect(answer).toBe('{"data":{"lock":{"json":[1.0]},"schemaValidate":{"hasSchema":false}}}');
});

test('other scalars take any spelling of a number, and the complexity limit sees it', async () => {
  const append =
    'mutation ($v: Float!) { seriesAppend(input: {name: "s", samples: {timeMs: 1, value: $v}}) { revision } }';
  expect(await graphql(append, '{"v":0.10000000000000001}')).not.toContain('errors');
  const fields = Array.from({ length: 100 }, (_, n) => `k${n}: key`).join();
  const list = `query ($n: Int) { keys(first: $n) { nodes { ${fields} } } }`;
  expect(await graphql(list, '{"n":1.0}')).not.toContain('errors');
  expect(await graphql(list, '{"n":1000.0}')).toContain('fields to answer');
});

test('conditions and comparisons take JSON', async () => {
  await put('json: false');
  const ifIs = (json: string) =>
    graphql(
      `mutation { transaction(input: {operations: {type: GET, key: "k", conditions: {json: ${json}}}}) { succeeded } }`,
    );
  expect(await ifIs('false')).toContain('"succeeded":true');
  expect(await ifIs('0')).toContain('"condition":"json"');
  const swap =
    '{"compare":[{"key":"k","target":"value","json":false}],"success":[{"type":"put","key":"k","json":null}]}';
  await post('/api/v1/transaction', swap);
  expect((await stored()).text).toBe('null');
});

describe('9 is compared with 50', () => {
  beforeEach(() => put('json: 9'));
  const inGraphql = (fields: string) =>
    graphql(
      `mutation { transaction(input: {compare: {key: "k", target: VALUE, op: GREATER, ${fields}}}) { succeeded } }`,
    );
  const inRest = (fields: string) =>
    post('/api/v1/transaction', `{"compare":[{"key":"k","target":"value","op":">",${fields}}]}`);

  test.each([
    ['json: 50', '"json":50'],
    ['number: 50', '"number":50'],
    ['decimal: "50"', '"value":50.5'],
    ['json: 9.00000000000000000001', '"json":9.00000000000000000001'],
  ])('as a number, by %s and %s', async (graphqlFields, restFields) => {
    expect(await inGraphql(graphqlFields)).toContain('"succeeded":false');
    expect(await inRest(restFields)).toContain('"succeeded":false');
  });

  test('byte by byte, only if the operand is given as bytes', async () => {
    expect(await inGraphql('value: "NTA="')).toContain('"succeeded":true');
    expect(await inRest('"value":"NTA=","encoding":"base64"')).toContain('"succeeded":true');
    const refusals = [
      inGraphql('text: "50"'),
      inGraphql('json: "50"'),
      ...['"value":"50"', '"value":""', '"json":null'].map(inRest),
    ];
    for (const refusal of await Promise.all(refusals)) expect(refusal).toMatch(/decimal.*base64/);
  });

  test('and a number that REST would round is refused', async () => {
    expect(await inRest('"value":9007199254740993')).toContain('give that number in json');
  });
});

test.each([
  ['json: false, text: ""', 'not both'],
  ['json: 0, value: ""', 'not both'],
  ['json: null', 'gives no value'],
  ['json: {theme: dark}', 'in quotes'],
  ['json: 1, contentEncoding: "gzip"', 'cannot be compressed'],
  ['json: 1, keepTtl: true, ttlSeconds: 5', 'cannot also set a new one'],
])('a put with %s is refused', async (fields, reason) => {
  expect(await put(fields)).toContain(reason);
  expect((await stored()).status).toBe(404);
});

test.each([
  '"json":1,"value":""',
  '"json":1,"encoding":"base64"',
  '"json":1,"keep_ttl":true,"lease":1',
])('a batch with %s writes nothing', async (fields) => {
  const body = `{"entries":[{"key":"k","json":1},{"key":"b",${fields}}]}`;
  expect(await post('/api/v1/batch/put', body)).toContain('INVALID_ARGUMENT');
  expect((await stored()).status).toBe(404);
});

test('a put keeps the time to live if it asks to', async () => {
  const first = await put('json: 1, ttlSeconds: 60');
  const grpc = new GrpcTestClient(gateway.gateway.grpcPort);
  await grpc.call('Put', { key: 'k', keep_ttl: true }).finally(() => grpc.close());
  expect(await put('json: 2, keepTtl: true')).toBe(first);
  expect(await put('json: 3')).toContain('"expiresAt":null');
});

test('a condition on json: null is refused, and not ignored', async () => {
  const query = `mutation { transaction(input: {
    operations: [{ type: PUT, key: "k", json: 1, conditions: { exists: false, json: null } }]
  }) { revision } }`;
  expect(await post('/graphql', JSON.stringify({ query }))).toContain('gives no value');
  expect((await stored()).status).toBe(404);
});

test.each(['a variable', 'a REST batch'])('members in %s keep their order', async (name) => {
  const json = '{"b":1,"10":{"2":0,"1":0},"9":3}';
  await WRITES[name]?.(json);
  expect((await stored()).text).toBe(json);
  expect(await read('json')).toBe(`{"data":{"key":{"json":${json}}}}`);
});
