/** An index shows nothing of keys that the caller may not read. */
import 'reflect-metadata';
import { KvClient, type Match } from '@kvstore/client';
import { z } from 'zod';
import { encodeDocument, type User } from '@kvstore/service';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';

const ROLES = {
  admin: ['kvstore:*', 'cluster:*'],
  part: ['kvstore:*:u/own/*', 'cluster:*'],
  lister: ['kvstore:list', 'kvstore:read:u/own/*'],
  blind: ['kvstore:list'],
};
const DENIED = {
  code: 'PERMISSION_DENIED',
  message: expect.not.stringMatching(/secret/) as string,
};

const gateway = new GatewayHarness();

function as(name: keyof typeof ROLES): KvClient {
  const headers = { authorization: `Basic ${Buffer.from(`${name}:pw`).toString('base64')}` };
  return new KvClient(`127.0.0.1:${gateway.gateway.httpPort}`, { headers, timeout: '60s' });
}

async function keysOf(entries: AsyncIterable<{ readonly key: string }>): Promise<string[]> {
  const keys: string[] = [];
  for await (const { key } of entries) keys.push(key);
  return keys;
}

beforeAll(async () => {
  await gateway.start({}, [], userAuthenticator(gateway));
  const roles = Object.entries(ROLES).map(([name, permissions]) => ({ name, permissions }));
  const users = roles.map(({ name }): User => {
    return { username: name, roles: [name], auth_method: 'password', password_hash: 'pw' };
  });
  const write = { namespace: 'default', principal: 'test', idempotencyKey: undefined };
  const document = encodeDocument({ roles, users });
  await gateway.client.write({ kind: 'set-access', ...write, replaces: 0, document }, 1_000);
  const admin = as('admin');
  await admin.put('u/secret', { mail: 'a', age: 1 });
  await admin.put('u/own/1', { mail: 'b' });
  await admin.call('IndexAdd', { name: 'mail', prefix: 'u/', fields: ['/mail'], unique: true });
  await admin.call('IndexAdd', { name: 'broken', prefix: 'u/', fields: ['/age'] });
});
afterAll(() => gateway.close());

test('a query is refused unless all keys of the index may be read, whatever it would find', async () => {
  for (const kv of [as('part'), as('lister')]) {
    for (const request of [{ eq: ['a'], keys_only: true }, { eq: ['b'] }, { eq: ['a', 'b'] }]) {
      const asking = kv.call('IndexQuery', { name: 'mail', ...request });
      await expect(asking).rejects.toMatchObject(DENIED);
    }
  }
  const request = { name: 'probe', prefix: 'u/', fields: ['/mail'], unique: true };
  await expect(as('part').call('IndexAdd', request)).rejects.toMatchObject(DENIED);
});

test('a refusal names the index', async () => {
  const lacks = 'lacks kvstore:read for the keys of the index mail';
  await expect(as('blind').findOne('mail', 'a')).rejects.toThrow(
    `${lacks} in the namespace default`,
  );
  await expect(as('lister').findOne('mail', 'a')).rejects.toThrow(
    `${lacks} (keys that begin with "u/")`,
  );
});

test('neither a failed build nor a unique violation names a key that may not be read', async () => {
  const detailFor = async (kv: KvClient) => (await kv.call('IndexList', {})).indexes?.[0]?.detail;
  expect(await detailFor(as('admin'))).toMatch(/"u\/secret": \/age has the type number/);
  expect(await detailFor(as('part'))).toMatch(/at keys that you may not read/);
  const taken = { ...DENIED, code: 'UNIQUE_VIOLATION', retryable: false };
  await expect(as('part').put('u/own/2', { mail: 'a' })).rejects.toMatchObject(taken);
});

test('a collection finds only its own keys, and a value that is missing does not match all', async () => {
  const kv = as('admin');
  const anything = {
    '~standard': { version: 1, vendor: '', validate: (value: unknown) => ({ value }) },
  } as const;
  const own = kv.collection('u/own/', anything);
  expect(await keysOf(kv.find('mail', {}, { reverse: true }))).toEqual(['u/own/1', 'u/secret']);
  expect(await own.findOne('mail', { from: 'a' })).toMatchObject({
    key: '1',
    value: { mail: 'b' },
  });
  expect(await keysOf(own.find('mail', { to: '' }))).toEqual([]);
  for (const match of [undefined, null, { eq: undefined }, [undefined], { mail: 'b' }, NaN]) {
    const finding = own.findOne('mail', match as Match);
    await expect(finding).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
  }
});

test('findOne never returns the first key for a match without a value', async () => {
  const kv = as('admin');
  const users = kv.collection('u/', z.unknown());
  for (const match of [{}, [], { eq: [] }, { from: '' }, { from: undefined, to: undefined }]) {
    await expect(kv.findOne('mail', match as Match)).rejects.toThrow('needs a value or a bound');
    await expect(users.findOne('mail', match as Match)).rejects.toThrow('needs a value or a bound');
  }
  expect(await kv.findOne('mail', '')).toBeUndefined();
});
