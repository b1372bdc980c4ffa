/** The checks that guard our own API also apply to the etcd port of a real node. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { credentials } from '@grpc/grpc-js';
import { KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { EtcdClient } from '../../apps/gateway/test-support/etcd-client.ts';
import { Authority, type Issued, withOpenssl } from '../support/certificates.ts';
import { Member } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { WitnessedRegions } from '../support/clusters/witnessed-regions.ts';

const directory = directoryForEachTest();
const clients: EtcdClient[] = [];
afterEach(() => {
  for (const client of clients.splice(0)) client.close();
});

const PORT = { KVSTORE_ETCD_PORT: '0' };
const start = (env = {}) => Member.start({ dataDir: directory.path, env: { ...PORT, ...env } });
const kv = (key: string, value = 'v') => ({ key: btoa(key), value: btoa(value) });
const EVERYTHING = { key: btoa('\0'), range_end: btoa('\0') };

function connect(...parts: ConstructorParameters<typeof EtcdClient>): EtcdClient {
  const client = new EtcdClient(...parts);
  clients.push(client);
  return client;
}

withOpenssl('with TLS, a client certificate names the user', async () => {
  const authority = new Authority(directory.path, 'ca');
  const server = authority.issue('server', { name: 'localhost', names: 'DNS:localhost' });
  const names = ['admin', 'reader'];
  const permissions = [['kvstore:*', 'cluster:*'], ['kvstore:read']];
  const node = await start({
    KVSTORE_TLS_CERT_FILE: server.certFile,
    KVSTORE_TLS_KEY_FILE: server.keyFile,
    KVSTORE_TLS_CA_FILE: authority.caFile,
    KVSTORE_TLS_CLIENT_AUTH: 'require_and_verify_client_cert',
    KVSTORE_ROLES: JSON.stringify(
      names.map((name, at) => ({ name, permissions: permissions[at] })),
    ),
    KVSTORE_USERS: JSON.stringify(
      names.map((name) => ({ username: name, roles: [name], auth_method: 'certificate' })),
    ),
  });
  const url = `https://localhost:${new URL(node.etcd).port}`;
  const showing = (own?: Issued) =>
    connect(url, credentials.createSsl(authority.ca, own?.key, own?.cert));
  const as = (name: string, by = authority) => showing(by.issue(name, { name, use: 'clientAuth' }));
  const [admin, reader] = [as('admin'), as('reader')];
  expect(await admin.call('Put', kv('a'))).toHaveProperty('header');
  expect(await reader.call('Range', kv('a'))).toMatchObject({ count: '1' });
  expect(await reader.call('Put', kv('a'))).toMatchObject({ code: 7 });
  expect(await reader.call('MemberList')).toMatchObject({ members: [{ clientURLs: [url] }] });
  await eventually('Status has the size', async () => 'dbSize' in (await admin.call('Status')));
  expect(await reader.call('Status')).not.toHaveProperty('dbSize');
  expect(await as('unknown').call('Range', kv('a'))).toMatchObject({ code: 16 });
  for (const refused of [
    connect(url),
    showing(),
    as('admin', new Authority(directory.path, 'other')),
  ])
    expect(await refused.call('Range', kv('a'))).toMatchObject({ code: 14 });
});

test('schemas, unique indexes and quotas refuse a Put and a whole Txn', async () => {
  const node = await start();
  const etcd = connect(node.etcd);
  const namespace = 'etcd';
  await using own = new KvClient(node.rest, { timeout: '60s' });
  await own.call('SchemaSet', { namespace, prefix: 's/', schema: '{"type":"object"}' });
  await own.call('IndexAdd', {
    namespace,
    name: 'mail',
    prefix: 'u/',
    fields: ['/mail'],
    unique: true,
  });
  await eventually('the index is ready', async () =>
    /ready/i.test(JSON.stringify(await own.call('IndexList', {}))),
  );
  await etcd.call('Put', kv('u/1', '{"mail":"a"}'));
  const refuses = async (request_put: object, text: RegExp): Promise<void> => {
    const success = [{ request_put: kv('first') }, { request_txn: { success: [{ request_put }] } }];
    expect((await etcd.call('Put', request_put))['error']).toMatch(text);
    expect((await etcd.call('Txn', { success }))['error']).toMatch(text);
    expect(await etcd.call('Range', EVERYTHING)).toMatchObject({ count: '1' });
  };
  await refuses(kv('s/a', '1'), /schema/);
  await refuses(kv('s/\xff', `"${'v'.repeat(400_000)}"`), /schema/);
  await refuses(kv('u/2', '{"mail":"a"}'), /unique/);
  await own.call('QuotaSet', { namespace, keys: 1 });
  await refuses(kv('more'), /^etcdserver: mvcc: database space exceeded$/);
});

test('calls are in the metrics and in the audit log, without values, passwords and tokens', async () => {
  const path = join(directory.path, 'audit.log');
  const node = await start({
    KVSTORE_AUDIT_DESTINATIONS: JSON.stringify([{ type: 'file', path }]),
    KVSTORE_AUDIT_EVENTS: 'authentication_failure,authorization_failure,data_access',
  });
  const password = 'a hidden password';
  await using own = new KvClient(node.rest, { timeout: '60s' });
  await own.call('RoleSet', { role: 'ann', permissions: ['kvstore:*:own/*', 'cluster:*'] });
  await own.call('UserSet', { username: 'ann', roles: ['ann'], password });
  const etcd = connect(node.etcd);
  const { token } = await etcd.call('Authenticate', { name: 'ann', password });
  await etcd.call('Authenticate', { name: 'ann', password: 'hidden, and wrong' });
  const success = [{ request_txn: { success: [{ request_put: kv('own/a', 'hidden') }] } }];
  await etcd.call('Txn', { success }, token);
  await etcd.call('Range', kv('other'), token);
  const metrics = await node.metricsPage();
  expect(metrics).toMatch(/_count(?=.*"etcd")(?=.*"txn")(?=.*"OK").* 1\n/);
  expect(metrics).toMatch(/_count(?=.*"etcd")(?=.*"range")(?=.*"PERMISSION_DENIED").* 1\n/);
  await node.stop();
  const log = readFileSync(path, 'utf8');
  expect(log).not.toMatch(new RegExp(`hidden|${btoa('hidden')}|${token}`));
  const lines = log.split('\n').filter((line) => line.includes('"protocol":"etcd"'));
  expect(lines.map((line): unknown => JSON.parse(line))).toMatchObject([
    { operation: 'Authenticate', result: 'OK', principal: 'ann' },
    { operation: 'Authenticate', event: 'authentication_failure', user: 'ann' },
    { operation: 'Txn', principal: 'ann', namespace: 'etcd', keys: ['own/a'], revision: 3 },
    { operation: 'Range', event: 'authorization_failure', keys: ['other'] },
  ]);
});

test('a DeleteRange of more than 100,000 keys deletes none', async () => {
  const etcd = connect((await start()).etcd);
  for (let part = 0; part < 26; part++) {
    const success = Array.from({ length: 4_000 }, (_, n) => ({ request_put: kv(`${part}/${n}`) }));
    await etcd.call('Txn', { success });
  }
  expect((await etcd.call('DeleteRange', EVERYTHING))['error']).toMatch(
    /^etcdserver: request is too large: .* 100000 keys/,
  );
  expect(await etcd.call('Range', { ...EVERYTHING, limit: 1 })).toMatchObject({ count: '104000' });
}, 120_000);

test('a standby takes no writes, and a primary that is cut off serves nothing', async () => {
  const env = { ...PORT, KVSTORE_FAILOVER_PROMISE: '12s', KVSTORE_FAILOVER_WAIT: '15s' };
  const sites = await WitnessedRegions.start(directory.path, () => ({ env }));
  const primary = await sites.untilProtected();
  const standby = sites.other(primary);
  const [atPrimary, atStandby] = [
    connect((primary.process as Member).etcd),
    connect((standby.process as Member).etcd),
  ];
  expect(await atPrimary.call('Put', kv('a'))).toHaveProperty('header');
  await standby.catchUp();
  const request = { ...kv('a'), revision: 3, TTL: 60 };
  const writes = ['Put', 'DeleteRange', 'LeaseGrant', 'Compact'];
  for (const method of writes)
    expect((await atStandby.call(method, request))['error']).toMatch(/standby/);
  sites.cutRegions();
  sites.cutWitness(primary);
  await eventually('it is fenced', async () => 'error' in (await atPrimary.call('Range', kv('a'))));
  const refusal = await atPrimary.call('Range', kv('a'));
  for (const method of [...writes, 'Range', 'Txn', 'LeaseLeases'])
    expect(await atPrimary.call(method, request)).toMatchObject({ code: refusal['code'] });
  await eventually(
    'the standby serves',
    async () => 'header' in (await atStandby.call('Put', kv('b'))),
  );
  expect(await atStandby.call('Range', EVERYTHING)).toMatchObject({ count: '2' });
}, 240_000);
