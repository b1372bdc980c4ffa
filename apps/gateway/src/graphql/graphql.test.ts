import { AnswerMemory } from '@kvstore/service';
import 'reflect-metadata';
import { failure } from '@kvstore/contract';
import { GatewayHarness, problemOf } from '../../test-support/gateway-harness.ts';
import { ask } from '../../test-support/graphql-client.ts';
import { Engine } from './execution/engine.ts';
import { Endpoints, GraphqlContext } from './graphql-context.ts';

let gateway: GatewayHarness;

beforeEach(async () => {
  gateway = await new GatewayHarness().start();
});
afterEach(() => gateway.close());

const TIME = '2026-01-02T03:04:05.678Z';

test('a large value is returned when its key is queried, and elsewhere only its size is', async () => {
  const value = Buffer.alloc(12 * 1024 * 1024, 'abcdefg');
  const put = await gateway.put('/api/v1/keys/a', value);
  expect(put.status).toBe(201);
  const fields = '{ value omittedBytes }';
  const document = `{ key(key: "a") ${fields} keys { nodes ${fields} } size: keys { nodes { omittedBytes } } }`;
  const { data, code } = await ask(gateway, document);
  const left = { value: null, omittedBytes: value.length };
  expect(code).toBe('OK');
  expect(data).toMatchObject({ keys: { nodes: [left] }, key: { omittedBytes: null } });
  const { key } = data as { readonly key: { readonly value: string } };
  expect(Buffer.from(key.value, 'base64').equals(value)).toBe(true);
  // Each request exceeds the value limit of one answer. Repeating it shows that sent answers free
  // their memory.
  for (let i = 0; i < 6; i++) {
    const twice = await ask(gateway, '{ a: key(key: "a") { value } b: key(key: "a") { value } }');
    expect([twice.code, twice.errors.length]).toEqual(['INVALID_ARGUMENT', 1]);
  }
  const { data: small } = await ask(gateway, '{ key(key: "a") { version } }');
  expect(small).toEqual({ key: { version: 1 } });
});

test('a mutation whose value exceeds the JSON size limit says where to write it', async () => {
  const variables = { input: { key: 'a', text: 'x'.repeat(5_000_000) } };
  const body = JSON.stringify({
    query: 'mutation ($input: PutInput!) { put(input: $input) { version } }',
    variables,
  });
  const headers = { 'content-type': 'application/json' };
  const problem = problemOf(await gateway.request('/graphql', { method: 'POST', headers, body }));
  expect(problem.code).toBe('VALUE_TOO_LARGE');
  expect(problem.detail).toMatch(/limit is 4194304 bytes.*PUT \/api\/v1\/keys/);
});

test('a key is written with all attributes, read, and deleted', async () => {
  const put = await ask(
    gateway,
    `mutation ($input: PutInput!) {
      put(input: $input) { namespace key version revision createRevision createdAt updatedAt expiresAt }
    }`,
    {
      input: {
        key: 'häuser/1',
        namespace: 'town',
        text: 'größe',
        contentType: 'text/plain; charset=utf-8',
        tags: [{ name: 'team', value: 'blue' }],
        ttlSeconds: 60,
      },
    },
  );
  expect(put.data).toEqual({
    put: {
      namespace: 'town',
      key: 'häuser/1',
      version: 1,
      revision: 1,
      createRevision: 1,
      createdAt: TIME,
      updatedAt: TIME,
      expiresAt: '2026-01-02T03:05:05.678Z',
    },
  });
  const get = `query ($namespace: String) {
    key(key: "häuser/1", namespace: $namespace) {
      namespace key value text contentType tags { name value } version createRevision modRevision
      createdAt updatedAt expiresAt
    }
  }`;
  expect((await ask(gateway, get, { namespace: 'town' })).data).toEqual({
    key: {
      namespace: 'town',
      key: 'häuser/1',
      value: Buffer.from('größe').toString('base64'),
      text: 'größe',
      contentType: 'text/plain; charset=utf-8',
      tags: [{ name: 'team', value: 'blue' }],
      version: 1,
      createRevision: 1,
      modRevision: 1,
      createdAt: TIME,
      updatedAt: TIME,
      expiresAt: '2026-01-02T03:05:05.678Z',
    },
  });
  expect((await ask(gateway, get)).data).toEqual({ key: null });
  const remove = `mutation { delete(input: { key: "häuser/1", namespace: "town" }) { existed revision } }`;
  expect((await ask(gateway, remove)).data).toEqual({ delete: { existed: true, revision: 2 } });
  expect((await ask(gateway, remove)).data).toEqual({ delete: { existed: false, revision: 2 } });
});

test('a binary value has no text', async () => {
  const bytes = Buffer.from([0, 255, 1]);
  await ask(
    gateway,
    `mutation ($value: Bytes!) { put(input: { key: "a", value: $value }) { version } }`,
    {
      value: bytes.toString('base64'),
    },
  );
  expect((await gateway.request('/api/v1/keys/a')).body).toEqual(bytes);
  const { data } = await ask(gateway, '{ key(key: "a") { value text contentType expiresAt } }');
  expect(data).toEqual({
    key: { value: 'AP8B', text: null, contentType: 'application/octet-stream', expiresAt: null },
  });
});

test('base64 is accepted in either alphabet, with and without padding', async () => {
  const put = 'mutation ($value: Bytes!) { put(input: { key: "a", value: $value }) { version } }';
  for (const value of ['+/8=', '+/8', '-_8=', '-_8']) {
    expect((await ask(gateway, put, { value })).errors).toEqual([]);
    expect((await gateway.request('/api/v1/keys/a')).body).toEqual(Buffer.from([0xfb, 0xff]));
  }
});

test('a past revision can be read, and a read can wait for a revision', async () => {
  await gateway.put('/api/v1/keys/a', 'one');
  await gateway.put('/api/v1/keys/a', 'two');
  const { data } = await ask(
    gateway,
    `{ old: key(key: "a", revision: 1) { text } new: key(key: "a", consistency: SESSION, minRevision: "2") { text } }`,
  );
  expect(data).toEqual({ old: { text: 'one' }, new: { text: 'two' } });
  expect(gateway.client.lastGet).toMatchObject({
    consistency: { kind: 'session', minRevision: 2 },
  });
});

test('the mutations of a document run in order, and continue after one fails', async () => {
  const { data, errors } = await ask(
    gateway,
    `mutation {
      first: put(input: { key: "a", text: "1", conditions: { exists: false } }) { version }
      second: put(input: { key: "a", text: "2", conditions: { exists: false } }) { version }
      third: put(input: { key: "a", text: "3", conditions: { version: 1, modRevisionIn: [1] } }) { version }
    }`,
  );
  expect(data).toEqual({ first: { version: 1 }, second: null, third: { version: 2 } });
  expect(errors).toEqual([
    expect.objectContaining({
      path: ['second'],
      locations: [{ line: 3, column: 7 }],
      extensions: expect.objectContaining({
        code: 'CONDITION_FAILED',
        mod_revision: 1,
        version: 1,
        revision: 1,
      }),
    }),
  ]);
});

test('a transaction that conflicts says which conditions do not hold', async () => {
  await gateway.put('/api/v1/keys/a');
  const { errors, data } = await ask(
    gateway,
    `mutation { transaction(input: { operations: [
      { type: PUT, key: "b", text: "1" }
      { type: DELETE, key: "a", conditions: { version: 7, exists: false, modRevision: 9, text: "2" } }
    ] }) { revision } }`,
  );
  expect(data).toEqual({ transaction: null });
  expect(errors[0]?.extensions).toMatchObject({
    code: 'CONDITION_FAILED',
    status: 409,
    revision: 1,
    failed: [
      { operation: 1, key: 'a', condition: 'version', actual: 1 },
      { condition: 'modRevision', actual: 1 },
      { condition: 'exists', actual: true },
      { condition: 'text' },
    ],
  });
});

test('compare decides between two lists of operations, and values may be bytes', async () => {
  await gateway.put('/api/v1/keys/a', Buffer.from([0xff]));
  const run = async (value: string) => {
    const { data } = await ask(
      gateway,
      `mutation ($value: Bytes!) { transaction(input: {
        compare: [{ key: "a", target: VALUE, value: $value }, { key: "b", target: EXISTS, number: 0 }]
        success: [{ type: GET, key: "a" }]
        failure: [{ type: ADD, key: "misses", by: -1 }]
      }) { succeeded results { type number entry { value text } } } }`,
      { value },
    );
    return data?.['transaction'];
  };
  expect(await run('/w==')).toEqual({
    succeeded: true,
    results: [{ type: 'GET', number: null, entry: { value: '/w==', text: null } }],
  });
  expect(await run('AA==')).toEqual({
    succeeded: false,
    results: [{ type: 'ADD', number: -1, entry: null }],
  });
});

test('the status matches that of the other protocols', async () => {
  const { data } = await ask(
    gateway,
    `{ status {
      cluster clusterId revision version featuresOff gateways { name healthy } nats { version }
      groups { group term leader commitIndex members { node log { bytes } storage { keys } } }
    } }`,
  );
  expect(data).toEqual({
    status: {
      cluster: 'dev',
      clusterId: null,
      revision: null,
      version: '0.1.0',
      featuresOff: ['nats'],
      gateways: [{ name: 'gateway-1', healthy: true }],
      nats: null,
      groups: [{ group: 'g0', term: null, leader: null, commitIndex: null, members: [] }],
    },
  });
});

test.each(['NO_LEADER', 'OVERLOADED', 'COMMIT_UNKNOWN', 'REVISION_COMPACTED'] as const)(
  'the cluster’s %s becomes a field error',
  async (code) => {
    gateway.client.failing = failure(code, 'As the cluster says.');
    const read = await ask(gateway, '{ key(key: "a") { text } }');
    expect(read).toMatchObject({ code, data: { key: null } });
    const write = await ask(gateway, 'mutation { delete(input: { key: "a" }) { existed } }');
    expect(write).toMatchObject({ code, data: { delete: null } });
  },
);

test('the error that counts omitted ones has the code of the first of them', async () => {
  gateway.client.failing = failure('OVERLOADED', 'As the cluster says.');
  const fields = Array.from({ length: 22 }, (_, n) => `k${n}: key(key: "a") { text }`);
  const { errors } = await ask(gateway, `{ ${fields.join(' ')} }`);
  expect(errors.at(-1)).toMatchObject({
    message: 'The answer omits 2 more errors.',
    extensions: { code: 'OVERLOADED' },
  });
});

test('the timeout applies to the whole document', async () => {
  await ask(gateway, '{ key(key: "a") { text } }', {}, { parameters: '?timeout=2s' });
  expect(gateway.client.lastTimeoutMs).toBeLessThanOrEqual(2_000);
  expect(gateway.client.lastTimeoutMs).toBeGreaterThan(0);
});

test('loading the GraphQL code does not count against the timeout of the first document', async () => {
  const [now, start] = [performance.now.bind(performance), Engine.start.bind(Engine)];
  const clock = jest.spyOn(performance, 'now');
  const starting = jest.spyOn(Engine, 'start').mockImplementation(() => {
    clock.mockImplementation(() => now() + 60_000);
    return start();
  });
  try {
    expect((await ask(gateway, '{ key(key: "a") { text } }')).code).toBe('OK');
    expect(starting).toHaveBeenCalled();
  } finally {
    starting.mockRestore();
    clock.mockRestore();
  }
});

test('a field that starts after its document has timed out sends no request', async () => {
  const run = jest.spyOn(gateway.client, 'write');
  const document = {
    credentials: undefined,
    requestId: 'one',
    arrivedMs: performance.now(),
    timeoutMs: 0,
    hasDisconnected: () => false,
  };
  const { calls, answers } = gateway.gateway.service;
  const context = new GraphqlContext(new Endpoints(calls), document, 0, new AnswerMemory(answers));
  await expect(context.run('Put', { key: 'a' })).rejects.toMatchObject({
    failure: { code: 'DEADLINE_EXCEEDED' },
  });
  expect(run).not.toHaveBeenCalled();
  run.mockRestore();
});

test('operations and refused documents are measured, and answers carry the request id', async () => {
  const headers = { 'x-request-id': 'mine' };
  const { answer } = await ask(gateway, '{ key(key: "a") { text } }', {}, { headers });
  expect(answer.headers['x-request-id']).toBe('mine');
  await ask(gateway, '{ nothing }');
  const families = JSON.stringify(gateway.metrics.families());
  expect(families).toContain('"protocol":"graphql","op":"get","code":"KEY_NOT_FOUND"');
  expect(families).toContain('"protocol":"graphql","op":"document","code":"INVALID_ARGUMENT"');
});
