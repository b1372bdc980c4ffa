/** Over REST and gRPC, a write with a misspelled option, or a guard or bound without a value, writes nothing. */
import 'reflect-metadata';
import { type MessageSchema, operationNames, operationOf } from '@kvstore/api';
import { GatewayHarness, problemOf } from '../../../test-support/gateway-harness.ts';
import { GrpcTestClient } from '../../../test-support/grpc-client.ts';
import { DELETE_PARAMETERS, PUT_PARAMETERS } from '../keys/key-routes.ts';
import { queryFields } from './query-fields.ts';

const gateway = new GatewayHarness();
let grpc: GrpcTestClient;

beforeAll(async () => {
  await gateway.start();
  grpc = new GrpcTestClient(gateway.gateway.grpcPort);
});
afterAll(() => {
  grpc.close();
  return gateway.close();
});
afterEach(() => expect(gateway.client.lastWrite).toBeUndefined());

/** `request` is a method and a URL. Returns the detail of the error. */
async function refusalOf(request: string, json?: object, headers = {}): Promise<unknown> {
  const [method = '', path = ''] = request.split(' ');
  const body = json && { body: JSON.stringify(json) };
  const problem = problemOf(await gateway.request(path, { method, headers, ...body }));
  expect(problem.code).toBe('INVALID_ARGUMENT');
  return problem.detail;
}

/** Each field of a message, at any depth, as a body in which it has a further letter. */
function misspellings({ fields }: MessageSchema): [name: string, body: object][] {
  return fields.flatMap(({ name, type, rule }): [string, object][] => {
    const inner = typeof type === 'object' && type.is === 'message' ? misspellings(type) : [];
    return [
      [`${name}x`, { [`${name}x`]: 1 }],
      ...inner.map(([wrong, body]): [string, object] => [
        wrong,
        { [name]: rule === 'list' ? [body] : body },
      ]),
    ];
  });
}

const KEY = '/api/v1/keys/a';
const MERGE_PATCH = { 'content-type': 'application/merge-patch+json' };

const WRITES = operationNames.filter((name) => {
  const [route] = operationOf(name).routes;
  return route !== undefined && route.method !== 'GET';
});

test.each(WRITES)('REST: %s refuses each misspelled parameter and field', async (name) => {
  const { request, routes } = operationOf(name);
  const route = routes[0]!;
  const target = `${route.method} ${route.path.replaceAll(/\{[^}]*\}/g, '1')}`;
  const own: Record<string, object> = { Put: PUT_PARAMETERS, Delete: DELETE_PARAMETERS };
  const headers = name === 'Patch' ? MERGE_PATCH : {};
  for (const parameter of Object.keys(own[name] ?? queryFields(request, route).table)) {
    const body = route.body === '' ? undefined : {};
    expect(await refusalOf(`${target}?${parameter}x=1`, body, headers)).toContain(`${parameter}x`);
  }
  for (const [wrong, body] of route.body === '*' ? misspellings(request) : [])
    expect(await refusalOf(target, body)).toContain(`${wrong}"`);
});

test.each<[string, object?, object?]>([
  [`PUT ${KEY}?`, {}],
  [`DELETE ${KEY}?`],
  [`PATCH ${KEY}?ttl=1m&`],
  [`PATCH ${KEY}?`, {}, MERGE_PATCH],
])('REST: %s refuses an empty condition', async (...[target, body, headers]) => {
  expect(await refusalOf(`${target}if_version=`, body, headers)).toContain('if_version');
  for (const name of ['If-Match', 'If-None-Match'])
    expect(await refusalOf(target, body, { ...headers, [name]: '' })).toContain(name);
});

const PUT = { type: 'put', key: 'a', value: '' };
const TRANSACTION = 'POST /api/v1/transaction';

type Case = [says: string, request: string, body?: object];

test.each<Case>([
  ['end is empty', 'DELETE /api/v1/keys?prefix=logs/&end'],
  ['entries[0].value', 'POST /api/v1/batch/put', { entries: [{ key: 'a' }] }],
  ['entries[0].value', 'POST /api/v1/batch/put', { entries: [{ key: 'a', value: null }] }],
  ...['operations', 'success', 'failure'].flatMap((list): Case[] => [
    [`${list}[1].value`, TRANSACTION, { [list]: [PUT, { type: 'PUT', key: 'b' }] }],
    [`${list}[0].by`, TRANSACTION, { transaction: { [list]: [{ type: 'add', key: 'b' }] } }],
  ]),
  ['operations[0].by', TRANSACTION, { operations: [{ type: 'add', key: 'b', by: null }] }],
  ['needs a number', TRANSACTION, { compare: [{ key: 'a', target: 'version', number: null }] }],
])('REST: a missing value is refused with "%s"', async (...[says, request, body]) => {
  expect(await refusalOf(request, body)).toContain(says);
});

test('REST: a merge patch that is a string is refused', async () => {
  const twiceEncoded = '{"a":1}' as never;
  expect(await refusalOf(`PATCH ${KEY}`, twiceEncoded, MERGE_PATCH)).toContain('is a JSON string');
});

test.each(['[{"op":"remove","path":"/a"}]', 'true', '5'])(
  'REST: the patch %s is refused',
  async (text) => {
    const patch = JSON.parse(text) as never;
    expect(await refusalOf(`PATCH ${KEY}`, patch, MERGE_PATCH)).toContain('is not an object');
  },
);

test.each([KEY, '/api/v1/keys?prefix=a'])(
  'REST: DELETE %s with a body is refused',
  async (path) => {
    expect(await refusalOf(`DELETE ${path}`, { if_version: 9 })).toContain('takes no body');
  },
);

const PREFIX_RULES = [
  ['SchemaSet', 'prefix', { schema: '{}' }],
  ['SchemaCheck', 'prefix', { schema: '{}' }],
  ['IndexAdd', 'prefix', { name: 'mail', fields: ['/mail'], unique: true }],
  ['SinkAdd', 'prefix', { name: 'copy', destination: 'pull' }],
  ['UserSet', 'namespace_prefix', { username: 'ada', password: 'long-enough-secret' }],
] as const;

test.each<[string, object, string]>([
  ['Put', { key: 'a', conditions: {} }, 'conditions is empty'],
  ['Delete', { key: 'a', conditions: { mod_revision_in: [] } }, 'conditions is empty'],
  ['Patch', { key: 'a', patch: '{}', conditions: {} }, 'conditions is empty'],
  ['SetTtl', { key: 'a', ttl_seconds: 1, conditions: {} }, 'conditions is empty'],
  ['Transaction', { operations: [{ type: 'DELETE', key: 'a', conditions: [{}] }] }, 'empty'],
  ['Transaction', { compare: [{ key: 'a', target: 'VERSION' }] }, 'needs a number'],
  ['Patch', { key: 'a', patch: JSON.stringify('{"a":1}') }, 'is a JSON string'],
  ...['users/*', 'users/*/cards/', 'users/${sub}/'].flatMap((prefix) =>
    PREFIX_RULES.map(([name, field, fields]): [string, object, string] => [
      name,
      { ...fields, [field]: prefix },
      'begin with "users/"',
    ]),
  ),
])('gRPC: %s refuses %j', async (name, request, says) => {
  await expect(grpc.call(name, request)).rejects.toThrow(says);
});
