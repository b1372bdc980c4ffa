/** A gateway without credentials learns, while it serves, that the store needs them. */
import 'reflect-metadata';
import { encodeDocument, GatewayAuthenticator } from '@kvstore/service';
import { GatewayHarness, problemOf } from '../../test-support/gateway-harness.ts';

const CLOSED = 'this store needs credentials';
const KEY = '/api/v1/keys/secret';

let gateway: GatewayHarness;

beforeEach(async () => {
  gateway = new GatewayHarness();
  const { access } = gateway;
  const verifiers = { password: async () => false, ldap: undefined, jwt: undefined };
  access.protect({ hasCredentials: false, hasOpenAccess: false, exposedHost: undefined });
  await gateway.start({}, [], new GatewayAuthenticator({ access, verifiers }));
  await gateway.put(KEY, 'before');
});
afterEach(() => gateway.close());

/** Writes the mark as another gateway would, without telling this one. */
async function setMark(replaces: number, isMarked: boolean): Promise<void> {
  const document = encodeDocument({
    roles: [],
    users: [],
    needs_credentials: isMarked || undefined,
  });
  const write = { namespace: 'default', principal: 'test', idempotencyKey: undefined };
  await gateway.client.write(
    { kind: 'set-access', ...write, replaces, document },
    60_000,
    replaces,
  );
}

const graphql = (query: string) =>
  gateway.request('/graphql', {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ query }),
  });

test.each([
  ['a read', () => gateway.request(KEY)],
  [
    'a read with any credentials',
    () => gateway.request(KEY, { headers: { authorization: 'Bearer x' } }),
  ],
  ['a write', () => gateway.put(KEY, 'after')],
  ['a listing', () => gateway.request('/api/v1/keys', {}, 'node')],
  ['the status', () => gateway.request('/api/v1/admin/status')],
  ['a GraphQL query', () => graphql('{ key(key: "secret") { text } }')],
])('%s is refused as the first request after the mark, and as a later one', async (_, send) => {
  await setMark(0, true);
  expect((await send()).text).toContain(CLOSED);
  expect((await send()).text).toContain(CLOSED);
  expect(problemOf(await gateway.request('/readyz')).detail).toContain(CLOSED);

  await setMark(1, false);
  expect((await gateway.request(KEY)).text).toBe('before');
});

test('an open watch gets no change from after the mark', async () => {
  const url = `http://${gateway.address}/api/v1/watch/secret`;
  const stream = await fetch(url, { headers: { accept: 'text/event-stream' } });
  await setMark(0, true);
  const write = { namespace: 'default', principal: 'test', idempotencyKey: undefined };
  const deletion = {
    kind: 'delete',
    ...write,
    key: Buffer.from('secret'),
    conditions: [],
  } as const;
  await gateway.client.write(deletion, 60_000, 1);
  const events = await stream.text();
  expect(events).toContain(CLOSED);
  expect(events).not.toContain('delete');
});
