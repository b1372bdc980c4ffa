import { KvClient } from '@kvstore/client';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { PeopleHarness } from '../../test-support/people-harness.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';

const KEY = '/api/v1/keys/public/a';
const FOREIGN = { host: 'site.example:8080' };
const PAGE = 'https://page.example';
const HANDSHAKE = {
  connection: 'upgrade',
  upgrade: 'websocket',
  'sec-websocket-version': '13',
  'sec-websocket-key': 'dGhlIHNhbXBsZSBub25jZQ==',
};

let gateway: GatewayHarness;

async function statusOf(path: string, headers: Record<string, string> = {}): Promise<number> {
  return (await gateway.request(path, { headers: { ...FOREIGN, ...headers } })).status;
}

describe('a store without credentials', () => {
  beforeEach(async () => {
    gateway = new GatewayHarness();
    await gateway.start({}, [PAGE], userAuthenticator(gateway));
  });
  afterEach(() => gateway.close());

  test.each(['hot', 'node'] as const)('names allowed_hosts in its refusal (%s)', async (edge) => {
    const headers = { ...FOREIGN, origin: PAGE, authorization: 'Bearer any' };
    const answer = await gateway.request(KEY, { method: 'PUT', body: 'v', headers }, edge);
    expect(answer.json()).toMatchObject({
      code: 'PERMISSION_DENIED',
      detail: expect.stringMatching(/site\.example.*allowed_hosts/),
    });
    expect(answer.headers['access-control-allow-origin']).toBe(PAGE);
    expect((await gateway.request(KEY)).status).toBe(404);
  });

  test.each(['hot', 'node'] as const)(
    'checks the names that a proxy forwards (%s)',
    async (edge) => {
      for (const [status, headers] of [
        [403, { 'x-forwarded-host': 'site.example' }],
        [403, { 'x-forwarded-host': 'inner, site.example:443' }],
        [403, { forwarded: 'for=192.0.2.1;Host="site.example:443";proto=https' }],
        [404, { 'x-forwarded-host': 'kv.test, inner', forwarded: 'for=a.example;host=nas.local' }],
      ] as const) {
        const answer = await gateway.request(KEY, { headers }, edge);
        expect([headers, answer.status]).toEqual([headers, status]);
      }
    },
  );

  test('answers only probes under a foreign name', async () => {
    for (const path of ['/', '/graphql', '/readyz?verbose', '/api/v1/watch/a', '/api/v1/keys'])
      expect([path, await statusOf(path)]).toEqual([path, 403]);
    expect(await statusOf('/api/v1/watch', HANDSHAKE)).toBe(403);
    expect([await statusOf('/livez'), await statusOf('/readyz')]).toEqual([200, 200]);
  });

  test('checks each request of a connection', async () => {
    const get = (host: string) => `GET ${KEY} HTTP/1.1\r\nhost: ${host}\r\n`;
    const requests = `${get('kv.localhost')}\r\n${get('site.example')}\r\n${get('kv')}connection: close\r\n\r\n`;
    const statuses = (await gateway.exchange(requests)).match(/(?<=HTTP\/1\.1 )\d+/g);
    expect(statuses).toEqual(['404', '403', '404']);
  });

  test('serves any name once it has a user', async () => {
    await using kv = new KvClient(gateway.address);
    await kv.call('RoleSet', { role: 'admin', permissions: ['kvstore:*', 'cluster:*'] });
    await kv.call('UserSet', { username: 'ann', password: 'a long password', roles: ['admin'] });
    expect(await statusOf(KEY)).toBe(401);
  });
});

test('a store with guests refuses a foreign name only where it could be that of the page', async () => {
  const people = await new PeopleHarness().start();
  gateway = people.gateway;
  try {
    expect(await statusOf(KEY)).toBe(403);
    expect(await statusOf(KEY, { authorization: '' })).toBe(403);
    expect(await statusOf('/graphql', { ...HANDSHAKE, origin: `http://${FOREIGN.host}` })).toBe(
      403,
    );
    expect(await statusOf(KEY, { authorization: 'Bearer made-up' })).toBe(401);
    expect(await statusOf(KEY, { authorization: `Bearer ${people.token}` })).toBe(404);
    expect(await statusOf(KEY, { host: 'localhost' })).toBe(404);
  } finally {
    await people.close();
  }
});
