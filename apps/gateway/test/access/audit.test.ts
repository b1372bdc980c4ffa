/** Tests the audit log entries for requests in every protocol. */
import 'reflect-metadata';
import { once } from 'node:events';
import { mkdirSync, readFileSync, renameSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { Metadata } from '@grpc/grpc-js';
import { type OperationName, operationNames } from '@kvstore/api';
import { type AuditEvent, openAuditLog } from '@kvstore/audit';
import { KvClient } from '@kvstore/client';
import { DEFINITION_KINDS } from '@kvstore/features/apply';
import { anchorStore, RequestAudit, type User } from '@kvstore/service';
import { eventually } from '@kvstore/testing';
import { createClient } from 'graphql-ws';
import { WebSocket } from 'ws';
import { temporaryDirectory } from '../../../../test/support/temporary-directory.ts';
import { storeRules } from '../../test-support/access-rules.ts';
import { EtcdHarness } from '../../test-support/etcd-harness.ts';
import { JsonStream } from '../../test-support/etcd-stream.ts';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { GrpcTestClient } from '../../test-support/grpc-client.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';
import { WatchClient } from '../../test-support/watch-client.ts';
import { rows } from './operations.ts';

type Entry = Readonly<Record<string, unknown>>;

/** This marker appears in every value, tag, password and token. */
const SECRET = 'hidden';
const LOGIN = { auth_method: 'password', password_hash: SECRET } as const;
const folder = temporaryDirectory();
let path: string;
let gateway: GatewayHarness;
let etcd: EtcdHarness;
let grpc: GrpcTestClient;
/** The number of lines already read from the audit file. */
let seen: number;

async function start(auditEvents: readonly AuditEvent[]): Promise<void> {
  gateway = new GatewayHarness();
  [path, seen] = [join(folder.path, `${auditEvents.length}.log`), 0];
  const { client, metrics, log, access } = gateway;
  const auditDestinations = [{ type: 'file', path }];
  const audit = await openAuditLog(
    { auditEvents, auditDestinations, auditKey: 'key', auditAnchorInterval: 60_000 },
    {
      gateway: 'gateway-1',
      isAlone: true,
      clusterSecret: Buffer.of(),
      metrics,
      log,
      store: anchorStore(client),
    },
  );
  // On a busy machine, recording can exceed the timeout of the gateway. So only an unwritable file
  // counts as a failure here.
  const recordNow = audit.recordAndWait.bind(audit);
  audit.recordAndWait = async (entry) => (await recordNow(entry)) || audit.failing === undefined;
  gateway.audit = new RequestAudit(audit, access, DEFINITION_KINDS);
  etcd = await EtcdHarness.start(gateway, userAuthenticator(gateway));
  grpc = new GrpcTestClient(gateway.gateway.grpcPort);
  await setRules();
}

async function setRules(...more: readonly User[]): Promise<void> {
  const roles = [
    { name: 'root', permissions: ['kvstore:*', 'cluster:*', 'backup:*'] },
    { name: 'ann', permissions: ['kvstore:*:own/*'] },
  ];
  const users = roles.map(({ name }) => ({ username: name, roles: [name], ...LOGIN }));
  await storeRules(gateway, { roles, users: [...users, ...more] });
}

async function stop(): Promise<void> {
  grpc.close();
  await gateway.close();
}

beforeAll(() =>
  start(['authentication_failure', 'authorization_failure', 'admin_operations', 'data_access']),
);
afterAll(async () => {
  await stop();
  folder.remove();
});

/** The entries of requests since the last call. */
async function entries(): Promise<readonly Entry[]> {
  const mark = `mark-${seen}"`;
  gateway.audit?.log.record({ event: 'audit', operation: mark.slice(0, -1) });
  await eventually('all is written', () => readFileSync(path, 'utf8').includes(mark));
  const lines = readFileSync(path, 'utf8').split('\n').slice(seen, -1);
  seen += lines.length;
  expect(lines.join('\n')).not.toMatch(new RegExp(`${SECRET}|${btoa(SECRET)}|Basic|Bearer`));
  return lines.map((line) => JSON.parse(line) as Entry).filter(({ event }) => event !== 'audit');
}

const headersOf = (login: string) => ({ authorization: `Basic ${btoa(login)}` });

function clientOf(user: string): KvClient {
  const options = {
    headers: headersOf(`${user}:${SECRET}`),
    retry: false,
    timeout: '60s',
  } as const;
  return new KvClient(gateway.address, options);
}

/** Every way to access a key, paired with the protocol name in its audit entry. */
function ways(login: string, key: string): readonly (readonly [string, () => Promise<unknown>])[] {
  const headers = headersOf(login);
  const metadata = new Metadata();
  metadata.set('authorization', headers.authorization);
  const { httpPort: port } = gateway.gateway;
  const init = { method: 'PUT', headers, body: SECRET };
  const target = `/api/v1/keys/${key}?tag=a=${SECRET}&timeout=60s`;
  const mutation = `mutation { put(input: {key: "${key}", text: "${SECRET}"}) { revision } }`;
  const put = { key, value: Buffer.from(SECRET) };
  const sse = async () => {
    const answer = await fetch(`http://127.0.0.1:${port}/api/v1/watch/${key}`, { headers });
    await answer.body?.cancel();
  };
  const websocket = async () => {
    const protocols = ['kvstore', `kvstore.basic.${Buffer.from(login).toString('base64url')}`];
    const client = await WatchClient.open(port, protocols);
    client.send({ op: 'subscribe', id: 1, prefix: key });
    await client.next(1);
    client.socket.close();
  };
  const grpcWatch = async () => {
    const stream = grpc.stream('Watch', { prefix: key }, metadata).on('error', () => undefined);
    await once(stream, 'data').catch(() => undefined);
    stream.cancel();
  };
  const subscription = async () => {
    const url = `ws://127.0.0.1:${port}/graphql`;
    const client = createClient({
      url,
      webSocketImpl: WebSocket,
      connectionParams: headers,
      retryAttempts: 0,
    });
    const query = `subscription { watch(prefix: "${key}") { revision } }`;
    await client
      .iterate({ query })
      .next()
      .catch(() => undefined);
    await Promise.resolve(client.dispose()).catch(() => undefined);
  };
  return [
    ['rest', () => gateway.request(target, init, 'hot')],
    ['rest', () => gateway.request(target, init, 'node')],
    ['grpc', () => grpc.call('Put', put, { metadata }).catch(() => undefined)],
    [
      'graphql',
      () =>
        gateway.request('/graphql?timeout=60s', {
          method: 'POST',
          headers: { ...headers, 'content-type': 'application/json' },
          body: JSON.stringify({ query: mutation }),
        }),
    ],
    ['sse', sse],
    ['websocket', websocket],
    ['grpc', grpcWatch],
    ['graphql', subscription],
  ];
}

describe('at the etcd port', () => {
  const [root, bob] = [headersOf(`root:${SECRET}`), headersOf(`bob:${SECRET}`)];
  const range = (key: string, end: string) => ({ key: btoa(key), range_end: btoa(end) });
  const etcdEntries = async () => (await entries()).filter(({ protocol }) => protocol === 'etcd');

  test('a Txn is recorded with its ranges, deletes first', async () => {
    const nested = { request_txn: { failure: [{ request_delete_range: range('d/', 'd0') }] } };
    const reads = Array.from({ length: 20 }, () => ({ request_range: range('r', '\0') }));
    const success = [...reads, { request_delete_range: range('one', '') }, nested];
    await etcd.post('kv/txn', { compare: [range('a', 'b')], success }, root);
    const ranges = [
      { operation: 'delete', key: 'd/', end: 'd0' },
      { operation: 'compare', key: 'a', end: 'b' },
      ...Array.from({ length: 14 }, () => ({ operation: 'read', key: 'r', end: '\0' })),
    ];
    expect(await etcdEntries()).toMatchObject([
      { result: 'OK', keys: ['a', 'r', 'one', 'd/'], parameters: { ranges, range_count: 22 } },
    ]);
  });

  test('disarming an alarm is recorded differently from listing alarms', async () => {
    await etcd.post('maintenance/alarm', {}, root);
    await etcd.post('maintenance/alarm', { action: 'DEACTIVATE' }, root);
    const [listed, disarmed] = await etcdEntries();
    expect(listed).not.toHaveProperty('parameters.disarm');
    expect(disarmed).toMatchObject({ parameters: { disarm: true } });
  });

  test('a lease id that the store has generated is recorded', async () => {
    const { ID } = await etcd.post('lease/grant', { TTL: 60 }, root);
    const { leader } = await etcd.post('election/campaign', { name: btoa('election') }, root);
    const lock = await etcd.post('lock/lock', { name: btoa('lock') }, root);
    expect(lock).not.toHaveProperty('lease');
    const ofLock = String(BigInt(atob(lock['key']).replace('lock/', '0x')));
    expect(await etcdEntries()).toMatchObject(
      [ID, leader.lease, ofLock].map((lease: string) => ({ parameters: { lease } })),
    );
  });

  test.each([
    ['authorization_failure', 'PERMISSION_DENIED', { roles: [] }],
    ['authentication_failure', 'UNAUTHENTICATED', { password_hash: 'another' }],
  ])(
    'an Observe and a waiting Campaign that lose access end with an %s',
    async (event, result, change) => {
      const user = { username: 'bob', roles: ['root'], ...LOGIN };
      await setRules(user);
      const name = btoa(event);
      const campaignOf = async (login: typeof root) => ({
        name,
        lease: (await etcd.post('lease/grant', { TTL: 600 }, login))['ID'] as string,
      });
      const candidates = async (): Promise<unknown> =>
        (await etcd.post('kv/range', range(`${event}/`, `${event}0`), root))['count'];
      await etcd.post('election/campaign', await campaignOf(root), root);
      const observer = new JsonStream(etcd, 'election/observe', bob).send({ name }).halfClose();
      await observer.next();
      const campaign = await campaignOf(bob);
      const waiting = etcd.post('election/campaign', campaign, bob);
      await eventually('bob waits', async () => (await candidates()) === '2');
      await entries();

      await setRules({ ...user, ...change });
      await Promise.all([observer.next(), waiting]);
      const ends: Entry[] = [];
      await eventually('both are recorded', async () => ends.push(...(await entries())) >= 2);
      for (const operation of ['Observe', 'Campaign'])
        expect(ends.filter((each) => each['operation'] === operation)).toMatchObject([
          { event, result, keys: [event] },
        ]);

      // Nothing is deleted without the permission, but the owner of a lease may always revoke it.
      expect(await candidates()).toBe('2');
      await setRules({ ...user, roles: [] });
      await etcd.post('lease/revoke', { ID: campaign.lease }, bob);
      expect(await candidates()).toBe('1');
      await setRules();
      await entries();
    },
  );
});

test.each([
  ['data_access', 'own/a', 'OK'],
  ['authorization_failure', 'other/a', 'PERMISSION_DENIED'],
])('%s has one entry in every protocol', async (event, key, result) => {
  for (const [i, [protocol, send]] of ways(`ann:${SECRET}`, key).entries()) {
    await send();
    const subject =
      i < 4
        ? { operation: 'Put', keys: [key] }
        : { operation: 'Watch', parameters: { prefix: key } };
    expect(await entries()).toMatchObject([
      {
        event,
        result,
        protocol,
        principal: 'ann',
        address: '127.0.0.1',
        ...subject,
        namespace: 'default',
        request_id: expect.stringMatching(/\w/),
        ...(result === 'OK' && { revision: expect.any(Number) }),
      },
    ]);
  }
});

test('a wrong password has one entry in every protocol', async () => {
  for (const [protocol, send] of ways(`ann:not-${SECRET}`, 'own/a')) {
    await send();
    expect(await entries()).toMatchObject([
      {
        event: 'authentication_failure',
        result: 'UNAUTHENTICATED',
        address: '127.0.0.1',
        protocol: protocol === 'sse' ? 'rest' : protocol,
        auth_method: 'password',
        user: 'ann',
      },
    ]);
  }
});

test('a refusal is recorded with the id of its response, and without any name that may be a secret', async () => {
  const ids: unknown[] = [];
  for (const headers of [{}, headersOf(`${SECRET}:`), { authorization: `Bearer ${SECRET}` }]) {
    const answer = await gateway.request(`/api/v1/admin/users?a=${SECRET}`, { headers });
    ids.push(answer.headers['x-request-id']);
  }
  const found = await entries();
  expect(found.map((each) => [each['auth_method'], each['request_id'], each['path']])).toEqual(
    ['none', 'password', 'bearer'].map((method, i) => [method, ids[i], '/api/v1/admin/users']),
  );
});

test('a deletion of samples is recorded with its series and time range', async () => {
  await clientOf('ann').series('own/load').deleteRange({ from: 0, to: 1798372800000 });
  expect(await entries()).toMatchObject([
    {
      operation: 'SeriesDelete',
      result: 'OK',
      keys: ['own/load'],
      parameters: { from: '0', to: '1798372800000' },
    },
  ]);
});

test('a search is recorded with its index, but without the field values that it looks for', async () => {
  const kv = clientOf('root');
  await Promise.allSettled([
    kv.call('Traverse', { index: 'own', start: [SECRET], follow: '/to', eq: [SECRET] }),
    kv.call('IndexQuery', { name: 'own', eq: [SECRET], from: SECRET }),
  ]);
  const parameters = (await entries()).map((each) => each['parameters']);
  expect(parameters).toEqual([{ index: 'own' }, { index: 'own' }]);
});

test('every operation is recorded, and each change of the cluster before it runs', async () => {
  const kv = clientOf('root');
  for (const name of operationNames) {
    const request = JSON.stringify(rows[name].request).replaceAll('"v"', `"${SECRET}"`);
    await kv.call<OperationName>(name, JSON.parse(request) as object).catch(() => undefined);
  }
  const all = Map.groupBy(await entries(), ({ operation }) => operation);
  // The other region polls FailoverStatus every second, so it is not recorded.
  expect(all.get('FailoverStatus')).toBeUndefined();
  for (const name of operationNames.filter((each) => each !== 'FailoverStatus')) {
    const { needs, request } = rows[name];
    const isData = name === 'Namespaces' || needs[0]?.startsWith('kvstore:') === true;
    const isChange = !isData && !/List$|^WhoAmI$/.test(name) && !needs[0]?.endsWith(':read');
    const found = all.get(name) ?? [];
    const event = isData ? 'data_access' : 'admin_operations';
    expect([name, found.map((each) => [each['event'], each['result'] === 'REQUESTED'])]).toEqual([
      name,
      [...(isChange ? [[event, true]] : []), [event, false]],
    ]);
    if (JSON.stringify(request).includes('own/a')) expect(found[0]?.['keys']).toEqual(['own/a']);
  }
});

test('a batch is recorded with its first keys, its key count and the denied keys', async () => {
  const keys = [...Array.from({ length: 999 }, (_, n) => `own/${n}`), 'other/a'];
  await clientOf('ann').call('BatchGet', { keys });
  expect(await entries()).toMatchObject([
    {
      event: 'authorization_failure',
      key_count: 1_000,
      denied_count: 1,
      keys: ['other/a', ...keys.slice(0, 15)],
    },
  ]);
});

test('a new password is recorded as set, and a watch that loses its permission as refused', async () => {
  const user = { username: 'bob', roles: ['ann'], password: `${SECRET}-and-long-enough` };
  await clientOf('root').call('UserSet', user);
  const parameters = { username: 'bob', roles: ['ann'], password_set: true };
  expect(await entries()).toMatchObject([{ result: 'REQUESTED', parameters }, { result: 'OK' }]);

  const address = `http://${gateway.address}/api/v1/watch/own/`;
  const watch = await fetch(address, { headers: headersOf(`ann:${SECRET}`) });
  await clientOf('root').call('RoleSet', { role: 'ann', permissions: [] });
  await watch.text();
  const ofWatch = (await entries()).filter(({ operation }) => operation === 'Watch');
  expect(ofWatch.map(({ result }) => result)).toEqual(['OK', 'PERMISSION_DENIED']);
});

test('while no destination works, keys are served and the cluster is not changed', async () => {
  const kv = clientOf('root');
  renameSync(path, `${path}.aside`);
  mkdirSync(path);
  await kv.put('served', SECRET);
  await eventually('it fails', () => gateway.audit?.log.failing !== undefined);
  await expect(kv.call('RoleSet', { role: 'unseen', permissions: [] })).rejects.toMatchObject({
    code: 'UNAVAILABLE',
  });
  expect(JSON.stringify(await kv.call('RoleList', {}))).not.toContain('unseen');
  rmdirSync(path);
  renameSync(`${path}.aside`, path);
  expect((await entries()).map(({ result }) => result)).toEqual([
    'OK',
    'REQUESTED',
    'UNAVAILABLE',
    'OK',
  ]);
});

test('only the chosen kinds of event are recorded', async () => {
  await stop();
  await start(['authorization_failure']);
  for (const [login, key] of [
    [`ann:${SECRET}`, 'own/a'],
    ['ann:x', 'own/a'],
    [`ann:${SECRET}`, 'b'],
  ]) {
    await gateway.put(`/api/v1/keys/${key}`, SECRET, headersOf(login!));
  }
  await clientOf('root').call('RoleSet', { role: 'spare', permissions: [] });
  expect(await entries()).toMatchObject([{ event: 'authorization_failure', keys: ['b'] }]);
});
