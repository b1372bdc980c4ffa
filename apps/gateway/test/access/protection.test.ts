/**
 * Every operation requires a token. The operations come from the tables that declare them, so a new
 * one is checked automatically.
 */
import 'reflect-metadata';
import { Metadata, type ServiceError } from '@grpc/grpc-js';
import { operationNames, operationOf, streamOf } from '@kvstore/api';
import { TokenAuthenticator } from '@kvstore/service';
import { eventually } from '@kvstore/testing';
import { buildSchema } from 'graphql';
import { createClient } from 'graphql-ws';
import { WebSocket } from 'ws';
import { errorDetails, GrpcTestClient } from '../../test-support/grpc-client.ts';
import { BROWSER_ACCEPT, GatewayHarness, problemOf } from '../../test-support/gateway-harness.ts';
import { openWatches, WatchClient } from '../../test-support/watch-client.ts';
import { SCHEMA } from '../../src/graphql/schema.ts';
import { openApiDocument } from '../../src/http/openapi/document.ts';

const TOKEN = 'first-token-0123456789';
const NEXT = 'other-token-0123456789';
const authorization = `Bearer ${TOKEN}`;
const withToken = { headers: { authorization } };

let authenticator: TokenAuthenticator;
let gateway: GatewayHarness;
let grpc: GrpcTestClient;

beforeAll(async () => {
  authenticator = new TokenAuthenticator([TOKEN]);
  gateway = await new GatewayHarness().start({}, [], authenticator);
  grpc = new GrpcTestClient(gateway.gateway.grpcPort);
});
beforeEach(() => {
  authenticator.replaceTokens([TOKEN]);
  gateway.client.clear();
});
afterAll(async () => {
  grpc.close();
  await gateway.close();
});

const declared = [
  ...operationNames.flatMap((name) => operationOf(name).routes),
  ...streamOf('Watch').routes,
].map(({ method, path }) => [method, path.replaceAll(/\{[^}]+\}/g, 'a')] as const);
const documented = Object.entries(openApiDocument('0')['paths'] as object).flatMap(([path, item]) =>
  Object.keys(item as object).map(
    (method) => [method.toUpperCase(), path.replaceAll(/\{[^}]+\}/g, 'a')] as const,
  ),
);
const OPEN = ['/livez', '/readyz'];

describe.each(['hot', 'node'] as const)('REST at the %s edge', (edge) => {
  test.each([
    ...declared,
    ...documented.filter(([, path]) => !OPEN.includes(path)),
    ['GET', '/api/v1/keys/'],
    ['GET', '/api/v1/watch'],
    ['GET', '/kvstore.protoset'],
    ['GET', '/readyz?verbose'],
    ['GET', '/livez/'],
    ['GET', '/%6civez/../api/v1/admin/status'],
    ['GET', '/graphql?query={status{version}}'],
    ['POST', '/graphql'],
    ['POST', '/'],
    ['GET', '/no/such/route'],
  ] as const)('%s %s needs a token', async (method, path) => {
    for (const headers of [{}, { authorization: `Bearer ${NEXT}` }]) {
      const answer = await gateway.request(path, { method, headers }, edge);
      expect(answer.status).toBe(401);
      expect(answer.headers['www-authenticate']).toBe('Bearer');
      if (method !== 'HEAD') expect(problemOf(answer).code).toBe('UNAUTHENTICATED');
    }
  });

  test.each([...OPEN, '/', '/docs', '/openapi.json', '/postman.json', '/graphql'])(
    '%s is open',
    async (path) => {
      const headers = { accept: BROWSER_ACCEPT };
      expect((await gateway.request(path, { headers }, edge)).status).toBe(200);
    },
  );

  test('with the token, requests succeed and commands name the principal', async () => {
    const key = '/api/v1/keys/a';
    expect(
      (await gateway.request(key, { ...withToken, method: 'PUT', body: 'v' }, edge)).status,
    ).toBe(201);
    expect(gateway.client.lastWrite?.principal).toBe('token');
    expect((await gateway.request(key, withToken, edge)).text).toBe('v');
    expect((await gateway.request('/api/v1/keys', withToken, edge)).status).toBe(200);
    expect((await gateway.request(key, { ...withToken, method: 'DELETE' }, edge)).status).toBe(204);
  });
});

const REFLECTION = ['v1', 'v1alpha'].map(
  (version) => `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`,
);

test.each([
  ...operationNames.map((name) => operationOf(name).path),
  streamOf('Watch').path,
  ...REFLECTION,
])('%s needs a token', async (path) => {
  const error = (await grpc.raw(path, Buffer.alloc(0)).catch((e: unknown) => e)) as ServiceError;
  expect(error.code).toBe(16);
  expect(errorDetails(error).reason).toBe('UNAUTHENTICATED');
});

test('the gRPC health check needs no token', async () => {
  const path = '/grpc.health.v1.Health/Check';
  expect((await grpc.raw(path, Buffer.alloc(0))).length).toBeGreaterThan(0);
});

test('gRPC takes the token as metadata', async () => {
  const metadata = new Metadata();
  metadata.set('authorization', authorization);
  await grpc.call('Put', { key: 'a', value: Buffer.from('v') }, { metadata });
  expect(gateway.client.lastWrite?.principal).toBe('token');
  expect(await grpc.call('Get', { key: 'a' }, { metadata })).toMatchObject({});
  await grpc.call('List', {}, { metadata });
  await grpc.call('Delete', { key: 'a' }, { metadata });
  expect(gateway.client.lastWrite).toMatchObject({ kind: 'delete', principal: 'token' });
});

const schema = buildSchema(SCHEMA);
const fields = [schema.getQueryType(), schema.getMutationType()].flatMap((type) =>
  Object.keys(type?.getFields() ?? {}).map((field) => [type?.name.toLowerCase() ?? '', field]),
);

test.each([...fields, ['query', '__schema']])(
  'GraphQL: %s %s needs a token',
  async (kind, field) => {
    const body = JSON.stringify({ query: `${kind} { ${field} }` });
    const headers = { 'content-type': 'application/json' };
    const answer = await gateway.request('/graphql', { method: 'POST', headers, body });
    expect(answer.status).toBe(401);
    expect(answer.text).toContain('UNAUTHENTICATED');
  },
);

const bearer = (token: string): string =>
  `kvstore.bearer.${Buffer.from(token).toString('base64url')}`;

test('a watch WebSocket accepts the token as a browser sends it, and explains a refusal', async () => {
  const { httpPort } = gateway.gateway;
  const refused = await WatchClient.open(httpPort, ['kvstore', bearer(NEXT)]);
  expect(await refused.next(1)).toMatchObject([{ op: 'error', code: 'UNAUTHENTICATED' }]);
  expect(await refused.end()).toEqual({ code: 4401, reason: 'UNAUTHENTICATED' });
  const client = await WatchClient.open(httpPort, ['kvstore', bearer(TOKEN)]);
  expect(client.socket.protocol).toBe('kvstore');
  expect(await client.ask({ op: 'subscribe', id: 1, prefix: '' })).toMatchObject({
    op: 'subscribed',
  });
  client.socket.terminate();
});

test('subscriptions take the token in connection_init', async () => {
  const url = `ws://${gateway.address}/graphql`;
  const query = 'subscription { watch(prefix: "") { revision } }';
  const open = (connectionParams: Record<string, unknown>, count: number) =>
    new Promise<readonly unknown[]>((resolve) => {
      const told: unknown[] = [];
      const take = (each: unknown): void => {
        if (told.push(each) === count) resolve(told);
      };
      const options = { url, webSocketImpl: WebSocket, retryAttempts: 0, connectionParams };
      createClient(options).subscribe(
        { query },
        { next: take, error: take, complete: () => resolve(told) },
      );
    });
  const [refusal] = await open({}, 1);
  expect(refusal).toMatchObject({ code: 4403 });
  expect((refusal as { reason: string }).reason).toContain('UNAUTHENTICATED');
  const told = open({ authorization }, 2);
  await eventually('the watch is open', () => openWatches(gateway, 'graphql') === 1);
  authenticator.replaceTokens([NEXT]);
  expect(JSON.stringify(await told)).toContain('UNAUTHENTICATED');
});

test('a watch ends when its token is removed, and not before', async () => {
  const { httpPort } = gateway.gateway;
  const metadata = new Metadata();
  metadata.set('authorization', authorization);
  const call = grpc.stream('Watch', { prefix: '' }, metadata);
  const ended = new Promise<ServiceError>((resolve) => call.on('error', resolve));
  call.resume();
  const events = await fetch(`http://127.0.0.1:${httpPort}/api/v1/watch/`, withToken);
  const socket = await WatchClient.open(httpPort, ['kvstore', bearer(TOKEN)]);
  await socket.ask({ op: 'subscribe', id: 1, prefix: '' });
  await eventually('the call is open', () => openWatches(gateway, 'grpc') === 1);
  authenticator.replaceTokens([TOKEN, NEXT]);
  expect(openWatches(gateway, 'grpc')).toBe(1);
  authenticator.replaceTokens([NEXT]);
  expect(await ended).toMatchObject({ code: 16 });
  expect(await events.text()).toContain('UNAUTHENTICATED');
  expect(await socket.next(1, 1)).toMatchObject([{ op: 'error', id: 1, code: 'UNAUTHENTICATED' }]);
  expect(await socket.ask({ op: 'subscribe', id: 2, prefix: '' })).toMatchObject({
    code: 'UNAUTHENTICATED',
  });
  socket.socket.terminate();
});
