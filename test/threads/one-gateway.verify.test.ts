/** A node with four gateway threads acts as one gateway, whichever thread gets a request. */
import { generateKeyPairSync, hash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect as connectTls } from 'node:tls';
import { eventually } from '@kvstore/testing';
import { SignJWT } from 'jose';
import { Authority, withOpenssl } from '../support/certificates.ts';
import { runCli } from '../support/command-line.ts';
import { HeldConnection } from '../support/held-connection.ts';
import { killLeftovers, Member } from '../support/member.ts';
import { startReceiver } from '../support/peers/otlp-receiver.ts';
import { hasSlapd, PEOPLE, startSlapd } from '../support/peers/slapd.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

type Threads = readonly [HeldConnection, HeldConnection, HeldConnection, HeldConnection];

const THREADS = 4;
const TOKEN = randomBytes(32).toString('hex');
const PASSWORD = 'the password of ann';
const as = (name: string, password = PASSWORD) => ({
  authorization: `Basic ${btoa(`${name}:${password}`)}`,
});
const everywhere = (value: unknown) => Array.from({ length: THREADS }, () => value);

const ends: (() => unknown)[] = [];
let node: Member;
let threads: Threads;

afterEach(async () => {
  for (const end of ends.splice(0)) await end();
  await killLeftovers();
});
const folder = directoryForEachTest();

function replaceFile(name: string, content: string): string {
  const path = join(folder.path, name);
  writeFileSync(`${path}.new`, content);
  renameSync(`${path}.new`, path);
  return path;
}

async function startNode(config: object): Promise<void> {
  const base = { gateway_threads: THREADS, auth_token_file: replaceFile('token', TOKEN) };
  replaceFile('kvstore.yaml', JSON.stringify({ ...base, ...config }));
  node = await Member.start({ dataDir: folder.path });
}

/** Connections that stay open are spread evenly. */
async function connectToEach(url = node.rest): Promise<Threads> {
  const open = () => new HeldConnection(url, `Bearer ${TOKEN}`);
  const connections = [open(), open(), open(), open()] as const;
  ends.push(() => connections.forEach((each) => each.close()));
  for (const each of connections) await each.text('GET /livez');
  return connections;
}

async function start(config: object = {}): Promise<void> {
  await startNode(config);
  threads = await connectToEach();
  // Each thread has its own prefix for the ids of requests.
  const ids = await onEach(
    async (each) => (await each.open('GET /api/v1/whoami')).resume().headers['x-request-id'],
  );
  expect(new Set(ids.map((id) => id?.slice(0, 12))).size).toBe(THREADS);
}

async function onEach<Result>(
  run: (each: HeldConnection) => Promise<Result>,
  among = threads,
): Promise<Result[]> {
  const results: Result[] = [];
  for (const each of among) results.push(await run(each));
  return results;
}

function statuses(...request: Parameters<HeldConnection['status']>) {
  return onEach((each) => each.status(...request));
}

function administer(path: string, body: object): Promise<string> {
  return threads[0].text(`PUT /api/v1/admin/${path}`, { body });
}

async function addUser(name: string, settings: object = { password: PASSWORD }): Promise<void> {
  await administer('roles/app', { permissions: ['kvstore:*'] });
  await administer(`users/${name}`, { roles: ['app'], ...settings });
}

async function metric(series: RegExp): Promise<number[]> {
  const lines = (await node.metricsPage()).split('\n');
  return lines.filter((line) => series.test(line)).map((line) => Number(line.split(' ').at(-1)));
}

test('a limit of 100 requests a second admits about 100 over many connections', async () => {
  await start();
  await addUser('ann', { password: PASSWORD, requests_per_second: 100 });
  await administer('limits/batch', { requests_per_second: 100 });
  const connections = (await onEach(() => connectToEach())).flat();
  for (const [path, sender] of [
    ['a', as('ann')],
    ['a?namespace=batch', {}],
  ] as const) {
    const counts = new Map<number | undefined, number>();
    const startMs = performance.now();
    const flood = async (connection: HeldConnection): Promise<void> => {
      while ((counts.get(404) ?? 0) < 400) {
        const status = await connection.status(`GET /api/v1/keys/${path}`, sender);
        expect([404, 429]).toContain(status);
        counts.set(status, (counts.get(status) ?? 0) + 1);
      }
    };
    // An idle client may use the allowance of a whole second, also on a single thread.
    for (let i = 0; i < 100; i++)
      expect(await threads[1].status(`GET /api/v1/keys/${path}`, sender)).toBe(404);
    await Promise.all(connections.map(flood));
    expect(counts.get(404)).toBeLessThanOrEqual((100 * (performance.now() - startMs)) / 1_000);
  }
});

test('the limit of watches counts those of all threads', async () => {
  await start();
  await addUser('ann', { password: PASSWORD, watches: 2 });
  const watch = async (each: HeldConnection) =>
    (await each.open('GET /api/v1/watch/a', as('ann'))).resume().statusCode;
  expect(await onEach(watch)).toEqual([200, 200, 429, 429]);
  expect(await metric(/^kvstore_gateway_watches\{protocol="sse"/)).toEqual([2]);
  threads[0].close();
  await eventually('the watch is released', async () => (await watch(threads[3])) === 200);
});

test('max_connections counts the connections of all threads', async () => {
  await start({ connection_pool: { max_connections: THREADS } });
  await expect(connectToEach()).rejects.toThrow(/ECONNRESET|EPIPE|hang up/);
});

async function expectOneLockout(): Promise<void> {
  const logIn = (each: HeldConnection, password?: string) =>
    each.status('GET /api/v1/whoami', as('ann', password));
  expect(await logIn(threads[0])).toBe(200);
  let guesses = 0;
  const guess = (each: HeldConnection) => logIn(each, `guess ${++guesses}`);
  expect(await onEach(guess)).toEqual(everywhere(401));
  expect(await onEach(guess)).toEqual([401, 429, 429, 429]);
  expect(await onEach(logIn)).toEqual(everywhere(200));
}

test('five wrong passwords lock a name out, but not the client that has logged in', async () => {
  await start();
  await addUser('ann');
  await expectOneLockout();
});

(hasSlapd ? test : test.skip)(
  'an LDAP user has one lockout, and one etcd session (slapd)',
  async () => {
    const slapd = await startSlapd({ ann: PASSWORD });
    ends.push(() => slapd.stop());
    const ldap = { url: `ldap://127.0.0.1:${slapd.port}`, user_dn: `uid={username},${PEOPLE}` };
    await start({ ldap, etcd_port: 0 });
    await addUser('ann', { auth_method: 'ldap' });
    await expectOneLockout();
    await expectEtcdLogin(await connectToEach(node.etcd));
  },
);

async function expectEtcdLogin(etcd: Threads): Promise<void> {
  const body = { name: 'ann', password: PASSWORD };
  const { token } = await etcd[0].json<{ token: string }>('POST /v3/auth/authenticate', { body });
  const range = { authorization: token, body: { key: btoa('a') } };
  expect(await onEach((each) => each.status('POST /v3/kv/range', range), etcd)).toEqual(
    everywhere(200),
  );
}

test("etcd's token and its space alarm hold on every thread", async () => {
  await start({ etcd_port: 0 });
  await addUser('ann');
  const etcd = await connectToEach(node.etcd);
  await expectEtcdLogin(etcd);
  await administer('quotas/etcd', { bytes: 1_000 });
  const put = { body: { key: btoa('a'), value: btoa('v'.repeat(2_000)) } };
  await expect(etcd[0].text('POST /v3/kv/put', put)).rejects.toThrow('space exceeded');
  const alarm = (each: HeldConnection, body = {}) =>
    each.text('POST /v3/maintenance/alarm', { body });
  expect(await onEach(alarm, etcd)).toEqual(everywhere(expect.stringContaining('NOSPACE')));
  const { alarms } = JSON.parse(await alarm(etcd[1])) as { alarms: object[] };
  await alarm(etcd[1], { ...alarms[0], action: 'DEACTIVATE' });
  expect(await onEach(alarm, etcd)).toEqual(everywhere(expect.not.stringContaining('NOSPACE')));
  expect(await etcd[2].text('GET /metrics')).toContain('etcd_server_leader_changes_seen_total 1');
});

test('a changed role, limit or user applies on every thread by the time the change is acknowledged', async () => {
  await start();
  await addUser('ann');
  const read = () => statuses('GET /api/v1/keys/a?consistency=eventual', as('ann'));
  expect(await read()).toEqual(everywhere(404));
  await administer('roles/app', { permissions: ['kvstore:write'] });
  expect(await read()).toEqual(everywhere(403));
  await administer('limits/default', { bytes_per_second: 1 });
  expect(await statuses('PUT /api/v1/keys/a', { body: 'v'.repeat(1_000) })).toEqual([
    201, 429, 429, 429,
  ]);
  await threads[3].text('DELETE /api/v1/admin/users/ann');
  // This document reads nothing, so no answer of the store can reveal the change.
  const request = { ...as('ann'), body: { query: '{ __typename }' } };
  expect(await statuses('POST /graphql', request)).toEqual(everywhere(401));
});

test('a withdrawn JWT key and a replaced token are rejected on every thread', async () => {
  const newKey = () => {
    const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const keys = replaceFile(
      'keys.json',
      JSON.stringify({ keys: [publicKey.export({ format: 'jwk' })] }),
    );
    return { keys, privateKey };
  };
  const { keys, privateKey } = newKey();
  const jwt = { issuer: 'https://login.example.org', audience: 'kvstore', keys };
  await start({ jwt });
  await addUser('ann', { auth_method: 'jwt' });
  const signed = await new SignJWT({ sub: 'ann', iss: jwt.issuer, aud: jwt.audience })
    .setProtectedHeader({ alg: 'ES256' })
    .setExpirationTime('1h')
    .sign(privateKey);
  const withBearer = (token: string) =>
    statuses('GET /api/v1/whoami', { authorization: `Bearer ${token}` });
  expect(await withBearer(signed)).toEqual(everywhere(200));
  newKey();
  await eventually('the JWT is refused', async () => !(await withBearer(signed)).includes(200));

  replaceFile('token', `new${TOKEN}`);
  await eventually('the token is replaced', () =>
    node.output.includes('auth_token_file has changed'),
  );
  expect(await withBearer(TOKEN)).toEqual(everywhere(401));
  expect(await withBearer(`new${TOKEN}`)).toEqual(everywhere(200));
});

withOpenssl('a renewed certificate is served by every thread', async () => {
  const authority = new Authority(folder.path, 'ca');
  const issue = (name: string) => authority.issue('server', { name, names: 'IP:127.0.0.1' });
  const { certFile, keyFile } = issue('old');
  await startNode({ tls: { cert_file: certFile, key_file: keyFile } });
  issue('new');
  await eventually('the certificate is replaced', () =>
    node.output.includes('the certificate has changed'),
  );
  const ca = readFileSync(authority.caFile);
  for (let i = 0; i < THREADS; i++) {
    const socket = connectTls({ host: '127.0.0.1', port: Number(new URL(node.rest).port), ca });
    ends.push(() => socket.destroy());
    await once(socket, 'secureConnect');
    expect(socket.getPeerCertificate().subject.CN).toBe('new');
  }
});

test('uploads, cursors, leases and persisted queries continue on any thread', async () => {
  await start();
  const [first, second, third, fourth] = threads;
  const body = randomBytes(1 << 20).toString('hex');
  await Promise.all(threads.map((each, i) => each.text(`PUT /api/v1/keys/large/${i}`, { body })));
  expect(
    await onEach(async (each) => (await each.text('GET /api/v1/keys/large/0')) === body),
  ).toEqual(everywhere(true));

  const listing = 'GET /api/v1/keys?prefix=large/&limit=1';
  const { next_cursor: cursor } = await first.json<{ next_cursor: string }>(listing);
  expect(await second.text(`${listing}&cursor=${cursor}`)).toContain('large/1');

  const { lease } = await first.json<{ lease: number }>('POST /api/v1/leases', {
    body: { ttl: '1h' },
  });
  await second.text(`PUT /api/v1/keys/leased?lease=${lease}`, { body: 'v' });
  await third.text(`POST /api/v1/leases/${lease}/keep-alive`);
  await fourth.text(`DELETE /api/v1/leases/${lease}`);
  expect(await statuses('GET /api/v1/keys/leased')).toEqual(everywhere(404));

  const query = '{ __typename }';
  const extensions = { persistedQuery: { version: 1, sha256Hash: hash('sha256', query) } };
  const byHash = (each: HeldConnection) => each.json('POST /graphql', { body: { extensions } });
  expect(await byHash(first)).toMatchObject({ errors: [{ message: 'PersistedQueryNotFound' }] });
  await second.text('POST /graphql', { body: { query, extensions } });
  expect(await onEach(byHash)).toEqual(everywhere({ data: { __typename: 'Query' } }));
});

test('metrics, hot keys and traces cover the requests of all threads', async () => {
  const receiver = await startReceiver();
  ends.push(receiver.close);
  await start({ tracing: { endpoint: receiver.url, sample_rate: 1 } });
  await statuses('PUT /api/v1/keys/hot', { body: 'v' });
  expect(await metric(/^kvstore_request_duration_seconds_count.*op="put"/)).toEqual([THREADS]);
  expect(await threads[1].json('GET /api/v1/admin/metrics')).toMatchObject({
    operations: expect.arrayContaining([expect.objectContaining({ op: 'put', count: THREADS })]),
  });
  expect(await threads[2].json('GET /api/v1/admin/hot-keys')).toMatchObject({
    keys: [{ key: 'hot', writes: THREADS }],
  });
  await eventually(
    'all spans arrive',
    () => receiver.spans.filter(({ name }) => name === 'rest put').length === THREADS,
  );
});

test('the audit log is one chain that verifies, with every request up to the stop', async () => {
  const path = join(folder.path, 'audit.log');
  const events = ['admin_operations', 'data_access'];
  await start({ audit: { events, destinations: [{ type: 'file', path }] } });
  await addUser('ann');
  expect(readFileSync(path, 'utf8')).toContain('"operation":"UserSet","result":"REQUESTED"');
  const keys = Array.from({ length: 200 }, (_, i) => `key-${i}`);
  await Promise.all(
    keys.map((key, i) => threads[i % THREADS]!.text(`PUT /api/v1/keys/${key}`, { body: 'v' })),
  );
  expect(await node.stop()).toBe(0);

  const lines = readFileSync(path, 'utf8').trimEnd().split('\n');
  const records = lines.map((line) => JSON.parse(line) as { chain: string; keys?: string[] });
  expect(records.flatMap((record) => record.keys ?? []).toSorted()).toEqual(keys.toSorted());
  expect(new Set(records.map(({ chain }) => chain)).size).toBe(1);
  const env = { KVSTORE_AUDIT_KEY_FILE: join(folder.path, 'data/cluster-secret') };
  const { stdout, stderr } = await runCli(['audit', 'verify', path, '--offline'], { env });
  expect(stdout + stderr).toContain('records are intact');
});
