/**
 * People and a guest send every operation in every protocol: about their own folder, that of anna,
 * and the parent of both. Two stores differ only in anna's keys, and must give the same answers.
 */
import 'reflect-metadata';
import { Metadata, type ServiceError } from '@grpc/grpc-js';
import { type OperationName, operationNames } from '@kvstore/api';
import { KvError } from '@kvstore/client';
import { amount } from '@kvstore/testing';
import { ask } from '../../test-support/graphql-client.ts';
import { errorDetails, GrpcTestClient } from '../../test-support/grpc-client.ts';
import { type Login, loginOf, PeopleHarness } from '../../test-support/people-harness.ts';
import { codeIn, fields, grpcRequest, rows } from './operations.ts';

interface Observer {
  /** The JWT subject, or undefined for a guest. */
  readonly sub: string | undefined;
  readonly folder: string;
  readonly ownsFolder: boolean;
}

const OBSERVERS: readonly Observer[] = [
  { sub: 'ann', folder: 'users/ann/', ownsFolder: true },
  { sub: undefined, folder: 'public/', ownsFolder: true },
  { sub: '*', folder: 'users/*/', ownsFolder: true },
  { sub: 'ann/x', folder: 'users/ann/x/', ownsFolder: false },
  { sub: '', folder: 'users//', ownsFolder: false },
];
/** As a prefix, `users/ann` covers anna's folder too. */
const FOREIGN = ['users/anna/', 'users/ann'];
const OWN = 'own/';

interface World {
  readonly store: PeopleHarness;
  readonly grpc: GrpcTestClient;
}

const worlds: World[] = [];
const logins = new Map<string | undefined, Login>();

/** Both worlds use the same number of revisions, because revisions are visible to everyone. */
async function openWorld(keysOfAnna: readonly string[], team: string): Promise<World> {
  // With another claim as the username, even an empty subject logs in.
  const store = await new PeopleHarness().start({ jwtUserClaim: 'name' });
  await store.admin.call('IndexAdd', { name: 'own', prefix: '', fields: ['/team'] });
  const anna = store.as(await loginOf('anna', { name: 'anna' }));
  for (const key of keysOfAnna) {
    for (const namespace of ['default', 'etcd']) {
      await anna.namespace(namespace).put(`users/anna/${key}`, { team, to: 'secret' });
    }
  }
  return { store, grpc: new GrpcTestClient(store.gateway.gateway.grpcPort) };
}

beforeAll(async () => {
  worlds.push(await openWorld(['a', 'b', 'secret'], 'v'), await openWorld(['z', 'z', 'z'], 'a'));
  for (const { sub } of OBSERVERS) {
    if (sub !== undefined) logins.set(sub, await loginOf(sub, { name: `person ${sub}` }));
  }
});
afterAll(async () => {
  for (const { store, grpc } of worlds) {
    grpc.close();
    await store.close();
  }
});

/** `request` has `OWN` replaced with the folder that is asked for. */
type Send = (world: World, login: Login, request: string) => Promise<unknown>;

async function checkAnswers(name: OperationName, request: string, send: Send): Promise<void> {
  const isAdministrative = rows[name].needs.some((need) => !need.startsWith('kvstore:'));
  for (const observer of OBSERVERS.slice(0, amount(2, OBSERVERS.length))) {
    const login = logins.get(observer.sub) ?? {};
    for (const folder of [observer.folder, ...(request.includes(OWN) ? FOREIGN : [])]) {
      const [one, other] = await Promise.all(
        worlds.map((world) => send(world, login, request.replaceAll(OWN, folder))),
      );
      // The prefix of an index is checked for a `*` before the caller's rights.
      const isInvalid = name === 'IndexAdd' && folder.includes('*');
      const isDenied = !isInvalid && (isAdministrative || !may(observer, name, folder));
      const asked = { sub: observer.sub, folder };
      expect({
        ...asked,
        isDenied: codeIn(one) === 'PERMISSION_DENIED',
        answer: comparable(one),
      }).toEqual({
        ...asked,
        isDenied,
        answer: comparable(other),
      });
      expect(comparable(one)).not.toMatch(/secret|UNAUTHENTICATED|INTERNAL/);
    }
  }
}

function may({ sub, folder, ownsFolder }: Observer, name: OperationName, asked: string): boolean {
  const { needs, ofAllKeys } = rows[name];
  if (sub === undefined && /^Lease|^LockAcquire/.test(name)) return false;
  // An owner needs no permission to revoke, and a person cannot see the leases of others.
  if (needs.length === 0 || name === 'LeaseRevoke') return true;
  return ownsFolder && asked === folder && ofAllKeys !== true;
}

/** Leaves out the times and the ids of requests. */
function comparable(answer: unknown): string {
  return JSON.stringify(answer, (name, value: unknown) =>
    /^(request_id|time)$|_at$/.test(name) ? undefined : value,
  );
}

function requestOf(name: OperationName): string {
  const prefix = name === 'IndexQuery' || name === 'Traverse' ? { prefix: OWN } : {};
  return JSON.stringify({ ...rows[name].request, ...prefix });
}

test.each(operationNames)('REST: %s', (name) =>
  checkAnswers(name, requestOf(name), async ({ store }, login, request) => {
    try {
      return await store.as(login).call(name, JSON.parse(request) as object);
    } catch (error) {
      if (!KvError.is(error)) throw error;
      return { code: error.code, message: error.message };
    }
  }),
);

test.each(operationNames)('gRPC: %s', (name) =>
  checkAnswers(name, requestOf(name), ({ grpc }, login, request) =>
    grpc
      .call(name, grpcRequest(JSON.parse(request)) as object, {
        metadata: Metadata.fromHttp2Headers(login),
      })
      .catch((error: ServiceError) => ({
        code: errorDetails(error).reason,
        message: error.details,
      })),
  ),
);

test.each(Object.entries(fields))('GraphQL: %s', (_, [name, selection]) => {
  const kind = selection.includes('(input:') ? 'mutation' : 'query';
  const document = `${kind} { ${selection.replace('"own"', `"own", prefix: "${OWN}"`)} }`;
  return checkAnswers(name, document, async ({ store }, headers, request) => {
    const { errors, data } = await ask(store.gateway, request, {}, { headers });
    return { errors, data };
  });
});

const span = (prefix: string) => ({ key: btoa(prefix), range_end: btoa(`${prefix}~`) });
const GRPC_PERMISSION_DENIED = 7;

test.each<[string, OperationName, (folder: string) => object]>([
  ['kv/put', 'Put', (folder) => ({ key: btoa(`${folder}a`), prev_kv: true })],
  ['kv/range', 'List', span],
  ['kv/range', 'List', (folder) => ({ ...span(folder), count_only: true })],
  ['kv/txn', 'Transaction', (folder) => ({ compare: [{ ...span(folder), version: 1 }] })],
  ['kv/deleterange', 'DeleteRange', span],
])('etcd: %s', (route, name, requestFor) =>
  checkAnswers(name, OWN, async ({ store }, login, folder) => {
    const answer = await store.etcd.post(route, requestFor(folder), login);
    return answer['code'] === GRPC_PERMISSION_DENIED
      ? { ...answer, code: 'PERMISSION_DENIED' }
      : answer;
  }),
);

test('etcd: the lease of another person cannot be listed, read, used or revoked', async () => {
  const [{ store }] = worlds as [World];
  const [ann, other] = [logins.get('ann'), logins.get('*')];
  const { ID } = await store.etcd.post('lease/grant', { TTL: 600 }, other);
  const put = { key: btoa('users/ann/a'), lease: ID };
  const notFound = { message: 'etcdserver: requested lease not found' };
  expect(await store.etcd.post('lease/leases', {}, ann)).toMatchObject({
    code: GRPC_PERMISSION_DENIED,
  });
  expect(await store.etcd.post('lease/timetolive', { ID }, ann)).toMatchObject({ TTL: '-1' });
  expect(await store.etcd.post('kv/put', put, ann)).toMatchObject(notFound);
  expect(await store.etcd.post('lease/revoke', { ID }, ann)).toMatchObject(notFound);
  expect(await store.etcd.post('lease/revoke', { ID }, other)).toMatchObject({ status: 200 });
});
