/** All callers pay for watches, snapshots and all bytes of a command. */
import 'reflect-metadata';
import { orThrow } from '@kvstore/contract';
import { type Login, loginOf, PeopleHarness } from '../../test-support/people-harness.ts';

const LIMITED = { code: 'RATE_LIMITED' };
const TAGS = { a: 't'.repeat(250), b: 't'.repeat(250) };
const LIMITS = { requests_per_second: 2, bytes_per_second: 1_000 };
const APPLICATION = { groups: ['application'] };

let store: PeopleHarness;
/** The rate limits see no time pass, unless a test moves this clock. */
let nowMs: number;
const streams: AbortController[] = [];

async function start(limits: Partial<typeof LIMITS>): Promise<void> {
  store = new PeopleHarness();
  const namespaces = ['default'];
  await store.start({
    jwtGroupRoles: [
      { group: 'people', roles: ['member'], namespaces, ...limits },
      { group: 'application', roles: ['app'], namespaces, ...limits },
    ],
    guestRequestsPerSecond: limits.requests_per_second,
  });
  await store.setRole('app', 'kvstore:*');
  nowMs = Math.ceil(performance.now());
  jest.spyOn(performance, 'now').mockImplementation(() => nowMs);
}

afterEach(async () => {
  jest.restoreAllMocks();
  for (const stream of streams.splice(0)) stream.abort();
  await store.close();
});

function watch(headers: Login, query: string): Promise<Response> {
  const stream = new AbortController();
  streams.push(stream);
  return fetch(`http://${store.address}/api/v1/watch/${query}`, { headers, signal: stream.signal });
}

/** The status of the third of three watches. Its timeout is too short to wait for the limit. */
async function thirdWatch(login: Login, prefix: string): Promise<number> {
  for (let n = 0; n < 2; n++) expect((await watch(login, prefix)).status).toBe(200);
  return (await watch(login, `${prefix}?timeout=400ms`)).status;
}

/** Records the verdict on each charge for a watch of guests. A second passes after each refusal. */
async function recordGuestCharges(): Promise<readonly string[]> {
  const { calls, stores } = store.gateway.gateway.service;
  const { client } = stores.of(orThrow(await calls.authenticate(undefined)));
  const chargeWatch = client.chargeWatch.bind(client);
  const verdicts: string[] = [];
  jest.spyOn(client, 'chargeWatch').mockImplementation((namespace) => {
    const refusal = chargeWatch(namespace);
    verdicts.push(refusal?.code ?? 'OK');
    if (refusal !== undefined) nowMs += 1_000;
    return refusal;
  });
  return verdicts;
}

test('a person pays for tags, keys and comparisons, and can still renew and revoke a lease', async () => {
  await start({ bytes_per_second: LIMITS.bytes_per_second });
  const ann = store.as(await loginOf('ann', { groups: ['people'] }));
  const { lease = 0 } = await ann.call('LeaseGrant', { ttl_seconds: 60 });
  const longKey = `users/ann/${'k'.repeat(600)}`;
  const compare = [{ key: 'users/ann/a', target: 'value' as const, value: 'v'.repeat(600) }];
  for (const write of [
    () => ann.put('users/ann/a', '', { tags: TAGS }),
    () => ann.put(longKey, ''),
    () => ann.delete(longKey),
    () => ann.call('Transaction', { compare }),
  ]) {
    nowMs += 1_000;
    await write();
    await expect(write()).rejects.toMatchObject(LIMITED);
  }
  nowMs += 1_000;
  await ann.put('users/ann/a', 'v'.repeat(5_000));
  await ann.call('LeaseKeepAlive', { lease });
  await ann.call('LeaseRevoke', { lease });
});

test('an application pays for watches and keys too', async () => {
  await start(LIMITS);
  const headers = await loginOf('app', APPLICATION);
  expect(await thirdWatch(headers, 'a/')).toBe(429);
  nowMs += 1_000;
  const remove = () =>
    store.gateway.request(`/api/v1/keys/${'k'.repeat(600)}`, { method: 'DELETE', headers });
  await remove();
  expect((await remove()).status).toBe(429);
});

test('a watch of a guest counts as a request, and waits for its turn', async () => {
  await start(LIMITS);
  expect(await thirdWatch({}, 'public/')).toBe(429);
  const verdicts = await recordGuestCharges();
  expect((await watch({}, 'public/')).status).toBe(200);
  expect(verdicts).toEqual(['RATE_LIMITED', 'OK']);
});

test('a live query of a guest counts once for the limit of its namespace', async () => {
  await start({});
  await store.admin.addIndex('created', { prefix: 'public/', fields: ['create_revision'] });
  await store.admin.call('LimitSet', { namespace: 'default', requests_per_second: 1 });
  expect((await watch({}, 'public/?index=created&limit=5&timeout=400ms')).status).toBe(200);
  expect((await watch({}, 'public/?index=created&limit=5&timeout=400ms')).status).toBe(429);
});

test('each further page of a snapshot counts as a request, and waits for its turn', async () => {
  await start(LIMITS);
  for (const key of ['a', 'b', 'c']) await store.admin.put(`public/${key}`, 'v'.repeat(60_000));
  const verdicts = await recordGuestCharges();
  const { body } = await watch({}, 'public/?current=true');
  let received = '';
  for await (const text of body?.pipeThrough(new TextDecoderStream()) ?? []) {
    received += text;
    if (received.includes('public/c')) break;
  }
  expect(received.match(/public\/\w/g)).toEqual(['public/a', 'public/b', 'public/c']);
  expect(verdicts).toEqual(['OK', 'OK', 'RATE_LIMITED', 'OK']);
});
