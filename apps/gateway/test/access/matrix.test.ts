/**
 * Tests every operation, in every protocol, for every role. A request is allowed only if the role
 * has the required permissions.
 */
import 'reflect-metadata';
import { Metadata, type ServiceError } from '@grpc/grpc-js';
import { type OperationName, operationNames } from '@kvstore/api';
import { KvClient, KvError } from '@kvstore/client';
import type { Role, User } from '@kvstore/service';
import { buildSchema } from 'graphql';
import { SCHEMA } from '../../src/graphql/schema.ts';
import { passwordUser, storeRules } from '../../test-support/access-rules.ts';
import { errorDetails, GrpcTestClient } from '../../test-support/grpc-client.ts';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { ask } from '../../test-support/graphql-client.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';
import { codeIn, fields, grpcRequest, type Row, rows } from './operations.ts';

interface Case extends Role {
  readonly namespaces?: readonly string[];
  readonly may: (row: Row) => boolean;
}

const SINGLE = [
  'kvstore:read',
  'kvstore:write',
  'kvstore:list',
  'cluster:read',
  'cluster:write',
  'cluster:access',
  'backup:read',
  'backup:write',
];
const KEYS = 'kvstore:*';
const isOfKeys = ({ needs }: Row): boolean => needs.every((need) => need.startsWith('kvstore:'));

const cases: readonly Case[] = [
  { name: 'nothing', permissions: [], may: ({ needs }) => needs.length === 0 },
  ...SINGLE.map((permission) => ({
    name: permission.replace(':', '-'),
    permissions: [permission],
    may: ({ needs, orNeeds }: Row) =>
      orNeeds === permission || needs.every((need) => need === permission),
  })),
  {
    name: 'own-keys',
    permissions: ['kvstore:*:own/*'],
    may: (row) => isOfKeys(row) && !row.ofAllKeys,
  },
  {
    name: 'other-keys',
    permissions: ['kvstore:*:other/*'],
    may: (row) => row.needs.length === 0 || row.ofAnyKey === true,
  },
  {
    name: 'elsewhere',
    permissions: [KEYS],
    namespaces: ['elsewhere'],
    may: ({ needs }) => needs.length === 0,
  },
  { name: 'admin', permissions: [KEYS, 'cluster:*', 'backup:*'], may: () => true },
];

const gateway = new GatewayHarness();
let grpc: GrpcTestClient;

beforeAll(async () => {
  await gateway.start({}, [], userAuthenticator(gateway));
  grpc = new GrpcTestClient(gateway.gateway.grpcPort);
  const users = cases.map(({ name, namespaces }): User => {
    const limits = namespaces === undefined ? {} : { namespaces };
    return { ...passwordUser(name, name), ...limits };
  });
  const roles = cases.map(({ name, permissions }) => ({ name, permissions }));
  await storeRules(gateway, { roles, users });
});
afterAll(async () => {
  grpc.close();
  await gateway.close();
});

const authorizationOf = ({ name }: Role): string =>
  `Basic ${Buffer.from(`${name}:pw`).toString('base64')}`;

type Ask = (role: Role, name: OperationName, row: Row) => Promise<string>;

const protocols: Readonly<Record<string, Ask>> = {
  REST: async (role, name, { request }) => {
    const headers = { authorization: authorizationOf(role) };
    const { address } = gateway;
    const kv = new KvClient(address, { headers, retry: false, timeout: '60s' });
    try {
      return codeIn(await kv.call(name, request));
    } catch (error) {
      if (!KvError.is(error)) throw error;
      return error.code;
    }
  },
  gRPC: async (role, name, { request }) => {
    const metadata = new Metadata();
    metadata.set('authorization', authorizationOf(role));
    try {
      return codeIn(await grpc.call(name, grpcRequest(request) as object, { metadata }));
    } catch (error) {
      return errorDetails(error as ServiceError).reason;
    }
  },
};

describe.each(Object.entries(protocols))('%s', (_protocol, askFor) => {
  test.each(operationNames)('%s', async (name) => {
    const row = rows[name];
    for (const role of cases) {
      const code = await askFor(role, name, row);
      expect([role.name, code === 'PERMISSION_DENIED']).toEqual([role.name, !role.may(row)]);
      expect(code).not.toBe('UNAUTHENTICATED');
    }
  });
});

const schema = buildSchema(SCHEMA);
const ofSchema = [schema.getQueryType(), schema.getMutationType()].flatMap((type) =>
  Object.keys(type?.getFields() ?? {}).map((field) => [type?.name.toLowerCase() ?? '', field]),
);

test.each(ofSchema)('GraphQL: %s %s', async (kind, field) => {
  const [name, selection] = fields[field] ?? [];
  if (name === undefined || selection === undefined) throw new Error(`${field} has no row`);
  const row = rows[name];
  for (const role of cases) {
    const headers = { authorization: authorizationOf(role) };
    const { code, data } = await ask(gateway, `${kind} { ${selection} }`, {}, { headers });
    const told = code === 'OK' ? codeIn(data) : code;
    expect([role.name, told === 'PERMISSION_DENIED']).toEqual([role.name, !role.may(row)]);
    expect(['INVALID_ARGUMENT', 'UNAUTHENTICATED']).not.toContain(told);
  }
});

test('requests with missing or wrong credentials are refused', async () => {
  const wrong = `Basic ${Buffer.from('admin:other').toString('base64')}`;
  for (const headers of [{}, { authorization: wrong }, { authorization: 'Bearer x' }]) {
    for (const edge of ['hot', 'node'] as const) {
      const answer = await gateway.request('/api/v1/keys/own/a', { headers }, edge);
      expect(answer.status).toBe(401);
    }
  }
});

test('a watch needs read and list permissions on the watched keys', async () => {
  for (const role of cases) {
    const headers = { authorization: authorizationOf(role) };
    const address = `http://${gateway.address}/api/v1/watch/own/`;
    const stop = new AbortController();
    const answer = await fetch(address, { headers, signal: stop.signal });
    const isAllowed = role.may({ request: {}, needs: ['kvstore:read', 'kvstore:list'] });
    expect([role.name, answer.status]).toEqual([role.name, isAllowed ? 200 : 403]);
    stop.abort();
  }
});
