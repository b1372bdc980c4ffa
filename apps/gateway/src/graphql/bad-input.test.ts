import 'reflect-metadata';
import { send } from '../../test-support/graphql-client.ts';
import { gatewayForAllTests, problemOf } from '../../test-support/gateway-harness.ts';

const OTHER = 'http://127.0.0.1:3001';
const JSON_TYPE = { 'content-type': 'application/json' };
const STATUS = '{ status { version } }';
const gateway = gatewayForAllTests();

afterEach(() => {
  expect(gateway.client.lastWrite).toBeUndefined();
  expect(gateway.logged).toEqual([]);
});

const post = (body: string | Uint8Array, headers: Record<string, string> = JSON_TYPE) =>
  send(gateway, '/graphql', { method: 'POST', headers, body });

test.each([
  ['nothing', '', /body is empty: send JSON such as/],
  ['no JSON', '{"query": ', /body is not JSON/],
  ['GraphQL without JSON', STATUS, /body is not JSON/],
  ['a form', 'query=%7Bstatus%7D', /body is not JSON/],
  ['no UTF-8', Buffer.from([0x7b, 0xff]), /line 1 is not UTF-8/],
  [
    'UTF-16 without its mark',
    Buffer.from(JSON.stringify({ query: STATUS }), 'utf16le'),
    /line 1 has a NUL/,
  ],
  ['a member twice', `{"query": "${STATUS}", "query": "{ __typename }"}`, /has "query" twice/],
  [
    'a variable twice',
    `{"query": "${STATUS}", "variables": {"key": "a", "key": "b"}}`,
    /has "key" twice/,
  ],
  ['a text', '"{ status }"', /must be a JSON object/],
  ['null', 'null', /must be a JSON object/],
  ['an empty batch', '[]', /0 requests: a batch must have 1 to 10/],
  [
    'a long batch',
    JSON.stringify(Array.from({ length: 11 }, () => ({ query: STATUS }))),
    /11 requests/,
  ],
  ['no query', '{}', /member query is missing/],
  ['a non-string query', '{"query": {"a": 1}}', /member query is missing or not a string/],
  ['a mistyped member', `{"query": "${STATUS}", "variable": {}}`, /nearest is "variables"/],
  [
    'variables in a list',
    `{"query": "${STATUS}", "variables": []}`,
    /variables must be a JSON object/,
  ],
  [
    'variables as text',
    `{"query": "${STATUS}", "variables": "{}"}`,
    /variables must be a JSON object/,
  ],
  [
    'a name that is no text',
    `{"query": "${STATUS}", "operationName": 1}`,
    /operationName must be a string/,
  ],
  [
    'an unknown name',
    `{"query": "${STATUS}", "operationName": "a"}`,
    /Unknown operation named "a"/,
  ],
  [
    'two operations without a name',
    '{"query": "query a {__typename} query b {__typename}"}',
    /Must provide operation name/,
  ],
  ['an empty document', '{"query": ""}', /Unexpected <EOF>/],
  ['only a fragment', '{"query": "fragment a on Query { __typename }"}', /./],
  ['an empty selection', '{"query": "{ status { } }"}', /Syntax Error: Expected Name/],
  ['@defer', '{"query": "mutation { ... @defer { __typename } }"}', /^Unknown directive "@defer"/],
  ['@stream', '{"query": "{ keys { nodes @stream { key } } }"}', /^Unknown directive "@stream"/],
  ['arguments of a fragment', '{"query": "{ ...a(b: 1) }"}', /Syntax Error: Expected Name/],
  ['a schema', '{"query": "type Query { a: Int }"}', /not executable/],
  ['a subscription', '{"query": "subscription { watch { revision } }"}', /subscription/i],
  [
    'a stored query',
    '{"extensions": {"persistedQuery": {"version": 1}}}',
    /^PersistedQueryNotSupported$/,
  ],
  [
    'deep variables',
    `{"query": "${STATUS}", "variables": ${'['.repeat(400_000)}${']'.repeat(400_000)}}`,
    /has 400001 levels of nesting, the limit is 64/,
  ],
  ['an open string', '{"query": "{ key(key: \\"a) { key } }"}', /Unterminated string/],
  [
    'a lone surrogate',
    '{"query": "query ($k: String!) { key(key: $k) { key } }", "variables": {"k": "\\ud800"}}',
    /surrogate/,
  ],
  [
    'a variable of another type',
    '{"query": "query ($k: Boolean!) { key(key: $k) { key } }", "variables": {"k": true}}',
    /type "Boolean!" used in position expecting type "String!"/,
  ],
  [
    'a wrong BigInt',
    '{"query": "{ key(key: \\"a\\", revision: -1) { key } }"}',
    /integer from 0 to 2\^53-1/,
  ],
  [
    'a BigInt that is too large',
    '{"query": "{ key(key: \\"a\\", revision: 9007199254740993) { key } }"}',
    /integer between -\(2\^53-1\) and 2\^53-1/,
  ],
  [
    'digits that are too large',
    '{"query": "query ($r: BigInt) { key(key: \\"a\\", revision: $r) { key } }", "variables": {"r": "9007199254740993"}}',
    /integer between -\(2\^53-1\) and 2\^53-1/,
  ],
  [
    'a number that JSON rounds',
    '{"query": "query ($r: BigInt) { key(key: \\"a\\", revision: $r) { key } }", "variables": {"r": 9007199254740993}}',
    /integer between -\(2\^53-1\) and 2\^53-1/,
  ],
  [
    'a number with digits behind the point',
    '{"query": "query ($r: BigInt) { key(key: \\"a\\", revision: $r) { key } }", "variables": {"r": 1.5}}',
    /integer between -\(2\^53-1\) and 2\^53-1/,
  ],
  [
    'two namespaces in one transaction',
    '{"query": "mutation { transaction(input: {operations: [{type: DELETE, key: \\"a\\", namespace: \\"b\\"}]}) { revision } }"}',
    /"OperationInput" not to include unknown field "namespace"/,
  ],
  [
    'a value that is no base64',
    '{"query": "mutation { put(input: {key: \\"a\\", value: \\"é\\"}) { version } }"}',
    /base64/,
  ],
  [
    'neither text nor value',
    '{"query": "mutation { put(input: {key: \\"a\\"}) { version } }"}',
    /Give text, json or value/,
  ],
  [
    'both text and value',
    '{"query": "mutation { put(input: {key: \\"a\\", text: \\"\\", value: \\"\\"}) { version } }"}',
    /either as text or as value/,
  ],
  [
    'an empty list of revisions',
    '{"query": "mutation { put(input: {key: \\"a\\", text: \\"\\", conditions: {modRevisionIn: []}}) { version } }"}',
    /modRevisionIn is empty/,
  ],
  [
    'a value for a delete',
    '{"query": "mutation { transaction(input: {operations: [{type: DELETE, key: \\"a\\", text: \\"\\"}]}) { revision } }"}',
    /Only a PUT accepts text, json or value/,
  ],
  [
    'a time to live below 0',
    '{"query": "mutation { setTtl(input: {key: \\"a\\", ttlSeconds: -1}) { revision } }"}',
    /ttl|time to live/i,
  ],
  [
    'a tag twice',
    '{"query": "mutation { put(input: {key: \\"a\\", text: \\"\\", tags: [{name: \\"a\\", value: \\"\\"}, {name: \\"a\\", value: \\"\\"}]}) { version } }"}',
    /given twice/,
  ],
] as const)('%s in the body gets a helpful error', async (_, body, message) => {
  const { answer, code, errors } = await post(body);
  expect(errors[0]?.message).toMatch(message);
  expect(code).toBe('INVALID_ARGUMENT');
  expect(answer.status).toBeLessThan(500);
});

test('the number of reported errors is limited', async () => {
  const { errors } = await post(
    JSON.stringify({ query: `{ ${Array.from({ length: 90 }, (_, i) => `no${i}`).join(' ')} }` }),
  );
  expect(errors).toHaveLength(21);
  expect(errors[20]?.message).toBe('The answer omits 70 more errors.');
  const repeated = await post(
    JSON.stringify({ query: `{ ${'key(key: "a") { key } '.repeat(495)} }` }),
  );
  expect(repeated.errors[0]?.message).toMatch(/repeats its fields too often/);
});

test('an error says what is wrong with a long value, and does not repeat it', async () => {
  const query = 'mutation ($input: BatchPutInput!) { batchPut(input: $input) { revision } }';
  const entries = Array.from({ length: 30 }, () => ({ text: '😀'.repeat(30_000) }));
  const { answer, errors } = await post(
    JSON.stringify({ query, variables: { input: { entries } } }),
  );
  expect(errors[0]?.message).toMatch(/^Variable "\$input" has .* required field "key"/);
  expect(answer.body.length).toBeLessThan(100_000);
  const twice = `{ key(${'key: "a" '.repeat(5_000)}) { key } }`;
  expect((await post(JSON.stringify({ query: twice }))).errors[0]?.locations).toHaveLength(20);
});

test.each([
  ['none', {}, /application\/json; this request has none/],
  [
    'that of curl',
    { 'content-type': 'application/x-www-form-urlencoded' },
    /x-www-form-urlencoded/,
  ],
  ['that of a form’s text', { 'content-type': 'text/plain' }, /text\/plain/],
  ['another charset', { 'content-type': 'application/json; charset=latin1' }, /UTF-8/],
  ['gzip', { ...JSON_TYPE, 'content-encoding': 'gzip' }, /Content-Encoding/],
] as const)(
  'the content type %s is refused, because a page could send it without a preflight',
  async (_, headers, message) => {
    const { code, errors } = await post(JSON.stringify({ query: 'mutation { a }' }), headers);
    expect(code).toBe('INVALID_ARGUMENT');
    expect(errors[0]?.message).toMatch(message);
  },
);

test('a byte-order mark, UTF-16 with one, and a charset change nothing', async () => {
  const body = `\uFEFF${JSON.stringify({ query: STATUS, variables: null, operationName: '' })}`;
  const type = { 'content-type': 'Application/JSON; charset="UTF-8"' };
  for (const encoding of ['utf8', 'utf16le'] as const) {
    const { data } = await post(Buffer.from(body, encoding), type);
    expect(data).toEqual({ status: { version: '0.1.0' } });
  }
});

test('a query may be sent in the URL, a mutation may not', async () => {
  const get = (query: string) => send(gateway, `/graphql?${query}`, {});
  const key = encodeURIComponent('query ($k: String!) { key(key: $k) { key } }');
  expect((await get(`query=${key}&variables=${encodeURIComponent('{"k":"a"}')}`)).data).toEqual({
    key: null,
  });
  const mutation = encodeURIComponent('mutation { delete(input: {key: "a"}) { revision } }');
  const refused = await get(`query=${mutation}`);
  expect(refused).toMatchObject({ code: 'METHOD_NOT_ALLOWED', answer: { status: 405 } });
  expect(refused.answer.headers['allow']).toBe('POST');
  const named = encodeURIComponent(
    'query a { __typename } mutation b { delete(input: {key: "a"}) { revision } }',
  );
  expect((await get(`query=${named}&operationName=a`)).data).toEqual({ __typename: 'Query' });
  expect((await get(`query=${named}&operationName=b`)).code).toBe('METHOD_NOT_ALLOWED');
  expect((await get('')).errors[0]?.message).toMatch(/POST with a JSON body/);
  expect((await get('quer=a')).errors[0]?.message).toMatch(/nearest is "query"/);
  expect((await get(`query=${key}&variables=%7B`)).errors[0]?.message).toMatch(
    /variables is not JSON/,
  );
  expect((await get(`query=${key}&timeout=no`)).errors[0]?.message).toMatch(/duration/);
});

test('a timeout has the limits of the other protocols', async () => {
  const init = {
    method: 'POST',
    headers: JSON_TYPE,
    body: JSON.stringify({ query: '{ key(key: "a") { key } }' }),
  };
  for (const timeout of ['0', '61s', 'soon']) {
    expect(await send(gateway, `/graphql?timeout=${timeout}`, init)).toMatchObject({
      code: 'INVALID_ARGUMENT',
    });
  }
});

test('responses use the content type that the client accepts', async () => {
  const body = JSON.stringify({ query: STATUS });
  const accepting = async (accept: string) => {
    const { answer } = await post(body, { ...JSON_TYPE, accept });
    return [answer.status, answer.headers['content-type']];
  };
  const plain = [200, 'application/json; charset=utf-8'];
  expect(await accepting('*/*')).toEqual(plain);
  expect(await accepting('application/json')).toEqual(plain);
  expect(await accepting('application/graphql-response+json, application/json;q=0.9')).toEqual([
    200,
    'application/graphql-response+json; charset=utf-8',
  ]);
  expect(await accepting('image/png')).toEqual([406, 'application/json; charset=utf-8']);
});

test('other methods, other paths and other origins are refused as on other routes', async () => {
  const put = await gateway.request('/graphql', { method: 'PUT', body: '{}' });
  expect(problemOf(put)).toMatchObject({ code: 'METHOD_NOT_ALLOWED' });
  expect(put.headers['allow']).toContain('POST');
  const headers = { ...JSON_TYPE, origin: OTHER, 'sec-fetch-site': 'cross-site' };
  const body = JSON.stringify({ query: 'mutation { delete(input: {key: "a"}) { revision } }' });
  const refused = await gateway.request('/graphql', { method: 'POST', headers, body });
  expect(problemOf(refused)).toMatchObject({ code: 'PERMISSION_DENIED' });
  const large = await gateway.request('/graphql', {
    method: 'POST',
    headers: JSON_TYPE,
    body: `"${'x'.repeat(4 * 1024 * 1024)}"`,
  });
  expect(problemOf(large)).toMatchObject({ code: 'VALUE_TOO_LARGE' });
});

test('an id field, with which clients label a request, is ignored', async () => {
  const headers = { 'content-type': 'application/json' };
  const body = JSON.stringify({ id: 'Greeting', query: '{ __typename }' });
  const posted = await gateway.request('/graphql', { method: 'POST', headers, body });
  const got = await gateway.request('/graphql?id=7&query=%7B__typename%7D');
  for (const answer of [posted, got])
    expect(answer.json()['data']).toEqual({ __typename: 'Query' });
});

test('a WebSocket upgrade with a query parameter is rejected with the cause', async () => {
  const headers = {
    connection: 'upgrade',
    upgrade: 'websocket',
    'sec-websocket-key': Buffer.alloc(16).toString('base64'),
    'sec-websocket-version': '13',
  };
  const answer = await gateway.request('/graphql?timeout=60s', { headers });
  expect(answer.status).toBe(400);
  expect(answer.text).toContain('A WebSocket connects to /graphql without parameters.');
});

test.each([
  ['op=Board', 'OK'],
  ['Board&operationName=Board', 'OK'],
  ['timeuot=1s', 'INVALID_ARGUMENT'],
  ['namespace=shop', 'INVALID_ARGUMENT'],
  ['variables=%7B%7D', 'INVALID_ARGUMENT'],
])('a POST to /graphql?%s is %s', async (parameters, code) => {
  const init = { method: 'POST', headers: JSON_TYPE, body: '{"query": "{ __typename }"}' };
  expect((await send(gateway, `/graphql?${parameters}`, init)).code).toBe(code);
});

test('empty parameters of a GET count as absent', async () => {
  const target = '/graphql?query=%7B__typename%7D&variables=&operationName=&extensions=&op=Board';
  expect((await send(gateway, target, {})).code).toBe('OK');
});

test.each([
  ['{ keys(first: 1001) { nodes { key } } }', 'The field first is above 1000.'],
  ['{ hotKeys(limit: 101) { seconds } }', 'The field limit is 101'],
  ['{ key(key: "a", consistency: SESSION) { key } }', 'needs minRevision.'],
  [
    'mutation { transaction(input: {operations: [{type: GET, key: "a"}], ifUnchanged: [{revision: 0, count: 999999999}]}) { revision } }',
    'ifUnchanged names 999999999 keys',
  ],
  ['{ keys(every: 4) { nodes { text } } }', 'needs a selection of only id,'],
  ['mutation { setRetention(input: {ageSeconds: 1, revisions: 0}) { oldest } }', 'ageSeconds is 1'],
])('the error for %s uses the names of the schema', async (query, message) => {
  const { errors } = await post(JSON.stringify({ query }));
  expect(errors[0]?.message).toContain(message);
});

const mutation = (field: string, input: string) =>
  `mutation { ${field}(input: {${input}}) { __typename } }`;

test.each([
  [
    mutation('seriesAppend', 'name: "s", samples: [{timeMs: 1, value: 1}, {timeMs: -5, value: 1}]'),
    'samples[1].timeMs',
  ],
  [mutation('put', 'key: "a", text: "", ttlSeconds: 0'), 'ttlSeconds'],
  [mutation('put', 'key: "a", text: "", ttlSeconds: -3'), 'ttlSeconds'],
  [mutation('put', 'key: "", text: ""'), 'key'],
  [mutation('put', 'key: "a", text: "", json: 1'), 'json'],
  [mutation('batchPut', 'entries: [{key: "a", text: "", json: 1}]'), 'entries[0].json'],
  [mutation('transaction', 'operations: [{type: GET, key: ""}]'), 'operations[0].key'],
  [mutation('leaseGrant', 'ttlSeconds: -1'), 'ttlSeconds'],
  [mutation('deleteRange', 'prefix: ""'), 'prefix'],
  ['{ keys(first: -1) { nodes { key } } }', 'first'],
  ['{ keys(after: "zz") { nodes { key } } }', 'after'],
  ['{ key(key: "a", namespace: "A B") { key } }', 'namespace'],
])('the error for %s names the field %s', async (query, field) => {
  const { errors } = await post(JSON.stringify({ query }));
  expect(errors[0]?.extensions).toMatchObject({ field });
});
