import 'reflect-metadata';
import { gatewayForAllTests, problemOf } from '../../../test-support/gateway-harness.ts';

const gateway = gatewayForAllTests();

const post = (path: string, body: string | Uint8Array, headers: Record<string, string> = {}) =>
  gateway.request(`/api/v1/${path}`, { method: 'POST', body, headers });

test('a large batch is accepted, and an oversized body is refused as too large', async () => {
  const value = 'é'.repeat(2_000);
  const entries = Array.from({ length: 1_000 }, (_, i) => ({ key: `k${i}`, value }));
  const answer = await post('batch/put', JSON.stringify({ entries }));
  expect(answer.status).toBe(200);
  const tooLarge = await post('batch/put', Buffer.alloc(4 * 1024 * 1024 + 1, ' '));
  expect(problemOf(tooLarge).code).toBe('VALUE_TOO_LARGE');
});

test('the time to live of a lease is a duration, as in a query', async () => {
  for (const ttl of ['"1m"', '60', '"60"']) {
    const answer = await post('leases', `{"ttl":${ttl}}`);
    expect([answer.status, answer.json()['ttl_seconds']]).toEqual([200, 60]);
  }
  for (const body of ['{}', '{"ttl":"x"}', '{"ttl":"1500ms"}', '{"ttl":5,"ttl_seconds":5}', '5']) {
    expect(problemOf(await post('leases', body))).toMatchObject({ code: 'INVALID_ARGUMENT' });
  }
  expect(problemOf(await post('leases/x/keep-alive', '')).detail).toMatch(/number .* lease/);
});

test('a body as editors and shells write it is read', async () => {
  for (const bytes of [
    Buffer.from('\uFEFF{"keys":["k1"]}'),
    Buffer.from('\uFEFF{"keys":["k1"]}', 'utf16le'),
  ]) {
    expect((await post('batch/get', bytes)).status).toBe(200);
  }
});

test.each([
  ['a name twice', '{"keys":["a"],"keys":["b"]}', /"keys" twice/],
  ['a name that it does not have', '{"kees":["a"]}', /no field "kees"; the nearest is "keys"/],
  ['half a surrogate pair', '{"keys":["\\ud800"]}', /surrogate pair in keys\[0\]/],
  ['text for a list', '{"keys":"a"}', /needs keys, a list/],
])('a body with %s is refused', async (_what, body, detail) => {
  const problem = problemOf(await post('batch/get', body));
  expect(problem).toMatchObject({ status: 400, code: 'INVALID_ARGUMENT' });
  expect(problem.detail).toMatch(detail);
});

test.each([
  [
    'a namespace for one operation',
    '{"operations":[{"type":"get","key":"a"},{"type":"get","key":"b","namespace":"x"}]}',
    /namespace in operations\[1\]: a transaction uses a single namespace/,
  ],
  [
    'two namespaces',
    '{"namespace":"a","transaction":{"namespace":"b","operations":[{"type":"put","key":"a"}]}}',
    /has namespace both in transaction and at the top level/,
  ],
  [
    'operations twice',
    '{"operations":[],"transaction":{"operations":[{"type":"put","key":"a"}]}}',
    /has operations both/,
  ],
  [
    'a number that JSON rounds',
    '{"operations":[{"type":"add","key":"a","by":9007199254740993}]}',
    /operations\[0\].by, an integer within ±\(2\^53-1\)/,
  ],
  [
    'a number as text',
    '{"operations":[{"type":"add","key":"a","by":"1"}]}',
    /operations\[0\].by, an integer/,
  ],
  [
    'a relation that there is not',
    '{"compare":[{"key":"a","target":"version","op":"==","value":2}]}',
    /needs compare\[0\].op, one of = != < >/,
  ],
  [
    'two things to compare with',
    '{"compare":[{"key":"a","target":"version","number":1,"value":2}],"success":[{"type":"put","key":"a"}]}',
    /needs compare\[0\].value, a string/,
  ],
  ['deep lists', '['.repeat(100_000), /has 100000 levels of nesting, the limit is 64/],
])('a transaction with %s is refused, and changes nothing', async (_what, body, detail) => {
  const problem = problemOf(await post('transaction', body));
  expect(problem).toMatchObject({ status: 400, code: 'INVALID_ARGUMENT' });
  expect(problem.detail).toMatch(detail);
  expect((await gateway.request('/api/v1/keys/a')).status).toBe(404);
});

test.each([
  ['as it stands', (transaction: object) => transaction],
  ['with an outer `transaction`', (transaction: object) => ({ transaction })],
])(
  'a transaction updates a profile, deletes temporary data and sets the last login atomically, %s',
  async (name, bodyOf) => {
    const namespace = name.startsWith('as') ? 'plain' : 'outer';
    const request = (key: string, method = 'GET') =>
      gateway.request(`/api/v1/keys/user:123:${key}?namespace=${namespace}`, {
        method,
        body: '{}',
      });
    const change = JSON.stringify(
      bodyOf({
        operations: [
          {
            type: 'PUT',
            key: 'user:123:profile',
            value: '{"name": "John Doe", "email": "john@example.com"}',
            conditions: [{ if_version_match: 5 }],
          },
          { type: 'DELETE', key: 'user:123:temp_data' },
          {
            type: 'PUT',
            key: 'user:123:last_login',
            value: '2024-01-15T10:30:00Z',
            ttl_seconds: 86400,
          },
        ],
      }),
    );
    for (let version = 1; version <= 4; version++) await request('profile', 'PUT');
    await request('temp_data', 'PUT');
    const early = problemOf(await post(`transaction?namespace=${namespace}`, change));
    expect(early).toMatchObject({ status: 409, failed: [{ operation: 0, actual: 4 }] });
    expect((await request('temp_data')).status).toBe(200);

    await request('profile', 'PUT');
    const answer = await post(`transaction?namespace=${namespace}`, change);
    expect(answer.json()).toMatchObject({
      succeeded: true,
      results: [
        { type: 'put', version: 6 },
        { type: 'delete', existed: true },
        { type: 'put', version: 1 },
      ],
    });
    expect((await request('profile')).text).toMatch('John Doe');
    expect((await request('temp_data')).status).toBe(404);
    expect((await request('last_login')).headers).toHaveProperty('kv-expires-at');
  },
);

test.each([
  ['if-match', '"1"', /does not accept if-match/],
  ['if-none-match', '*', /does not accept if-none-match/],
  ['idempotency-key', '', /idempotency key must be 1 to/],
  ['content-encoding', 'gzip', /send the JSON uncompressed/],
])('a write of many keys with %s: %j is refused', async (name, value, detail) => {
  await gateway.put('/api/v1/keys/many');
  const headers = { [name]: value };
  const operations = [{ type: 'DELETE', key: 'many' }];
  const answers = [await post('transaction', JSON.stringify({ operations }), headers)];
  answers.push(await post('batch/delete', '{"keys":["many"]}', headers));
  if (name !== 'content-encoding') {
    const range = '/api/v1/keys?prefix=many';
    answers.push(await gateway.request(range, { method: 'DELETE', headers }));
  }
  for (const answer of answers) {
    const problem = problemOf(answer);
    expect(problem).toMatchObject({ status: 400, code: 'INVALID_ARGUMENT' });
    expect(problem.detail).toMatch(detail);
  }
  expect((await gateway.request('/api/v1/keys/many')).status).toBe(200);
});

test('the namespace and the read options may be in the query or in the body', async () => {
  await gateway.put('/api/v1/keys/n?namespace=one');
  const keys = ['n'];
  const found = { results: [{ key: 'n', status: 'ok' }] };
  const inQuery = await post(
    'batch/get?namespace=one&consistency=eventual',
    JSON.stringify({ keys }),
  );
  expect(inQuery.json()).toMatchObject(found);
  const inBody = await post('batch/get', JSON.stringify({ keys, namespace: 'one' }));
  expect(inBody.json()).toMatchObject(found);
  const twice = await post(
    'batch/get?namespace=one',
    JSON.stringify({ keys, namespace: 'default' }),
  );
  expect(problemOf(twice).detail).toMatch(/has namespace again/);
});
