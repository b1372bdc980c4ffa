/** An index shows nothing of keys that the caller may not read. */
import 'reflect-metadata';
import { indexRange, type KvClient, type ExactMatch } from '@kvstore/client';
import { z } from 'zod';
import { forSeeds } from '@kvstore/testing';
import { storeRules, usersOf } from '../../test-support/access-rules.ts';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';

const ROLES = {
  admin: ['kvstore:*', 'cluster:*'],
  part: ['kvstore:*:u/own/*', 'cluster:*'],
  lister: ['kvstore:list', 'kvstore:read:u/own/*'],
  stranger: ['kvstore:*:v/*'],
  blind: ['kvstore:list'],
};
const DENIED = {
  code: 'PERMISSION_DENIED',
  message: expect.not.stringMatching(/secret/) as string,
};

const gateway = gatewayForAllTests(userAuthenticator);

function as(name: keyof typeof ROLES): KvClient {
  const headers = { authorization: `Basic ${Buffer.from(`${name}:pw`).toString('base64')}` };
  return gateway.connect({ headers });
}

async function keysOf(entries: AsyncIterable<{ readonly key: string }>): Promise<string[]> {
  return Array.fromAsync(entries, ({ key }) => key);
}

beforeAll(async () => {
  const roles = Object.entries(ROLES).map(([name, permissions]) => ({ name, permissions }));
  await storeRules(gateway, { roles, users: usersOf(roles) });
  const admin = as('admin');
  await admin.put('u/secret', { mail: 'a', age: 1 });
  await admin.put('u/own/1', { mail: 'b' });
  await admin.call('IndexAdd', { name: 'mail', prefix: 'u/', fields: ['/mail'], unique: true });
  await admin.call('IndexAdd', { name: 'broken', prefix: 'u/', fields: ['/age'] });
});
afterEach(() => {
  gateway.client.isTimeUp = () => false;
  jest.restoreAllMocks();
});

test('a query without a prefix is refused unless all keys of the index may be read, whatever it would find', async () => {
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

test('an index over the keys of others reveals neither its prefix, its fields nor its state', async () => {
  for (const name of ['mail', 'broken']) {
    const refusal = `stranger lacks kvstore:list for the keys of the index ${name} in the namespace default. That permission is granted for keys that begin with "v/".`;
    for (const prefix of ['', 'u/', 'v/']) {
      for (const eq of [['a'], ['a', 'b']]) {
        await expect(as('stranger').call('IndexQuery', { name, prefix, eq })).rejects.toThrow(
          refusal,
        );
      }
      await expect(as('stranger').traverse(name, 'a', { follow: '/to', prefix })).rejects.toThrow(
        refusal,
      );
    }
  }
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
  expect(await keysOf(kv.find('mail', indexRange(), { reverse: true }))).toEqual([
    'u/own/1',
    'u/secret',
  ]);
  expect(await own.findOne('mail', { eq: 'b' })).toMatchObject({
    key: '1',
    value: { mail: 'b' },
  });
  expect(await keysOf(own.find('mail', indexRange({ to: '' })))).toEqual([]);
  for (const match of [undefined, null, { eq: undefined }, [undefined], { mail: 'b' }, NaN]) {
    const finding = own.findOne('mail', match as ExactMatch);
    await expect(finding).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
  }
});

test("a request's data never turns a lookup into a range", async () => {
  const kv = as('admin');
  const users = kv.collection('u/', z.unknown());
  const bodies = [
    '{"from":"0"}',
    '{"to":"z"}',
    '{"eq":[],"from":"0"}',
    '{"eq":[]}',
    '{}',
    '[]',
    '[[]]',
  ];
  for (const body of bodies) {
    const sent = JSON.parse(body) as string;
    const lookups = [kv, users].flatMap((source) => [
      () => source.findOne('mail', sent),
      () => source.findOne('mail', { eq: sent }),
      () => source.find('mail', sent).next(),
      () => source.find('mail', indexRange({ eq: sent, from: '0' })).next(),
      () => source.findPage('mail', sent),
      () => source.countMatches('mail', sent),
    ]);
    for (const lookUp of [
      ...lookups,
      () => kv.traverse('mail', 'a', { follow: '/mail', eq: sent }),
      async () => kv.watch('u/', { index: 'mail', eq: sent }),
      async () => kv.view('u/', { index: 'mail', eq: sent }),
      async () => users.watch({ index: 'mail', eq: sent }),
      async () => users.view({ index: 'mail', eq: sent }),
    ])
      await expect(lookUp()).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
  }
  expect(await kv.findOne('mail', '')).toBeUndefined();
});

test('a range needs indexRange, and findOne takes none', async () => {
  const kv = as('admin');
  // @ts-expect-error: a plain object is not a range.
  await expect(kv.countMatches('mail', { eq: 'a', from: 'a' })).rejects.toThrow('indexRange(');
  // @ts-expect-error: findOne takes only values.
  await expect(kv.findOne('mail', indexRange({ from: 'a' }))).rejects.toThrow('findPage(');
  expect(await kv.countMatches('mail', indexRange({ from: 'b' }))).toBe(1);
});

test('a user with a prefix can find, count and traverse only within that prefix', async () => {
  const kv = as('part');
  const own = kv.collection('u/own/', z.unknown());
  expect(await keysOf(own.find('mail', indexRange()))).toEqual(['1']);
  expect([await own.countMatches('mail', 'a'), await own.countMatches('mail', 'b')]).toEqual([
    0, 1,
  ]);
  expect(
    await kv.traverse('mail', ['a', 'b'], { follow: '/mail', prefix: 'u/own/' }),
  ).toMatchObject({ edges: 1, leftOutKeys: undefined });
  for (const prefix of ['', 'u', 'u/own', 'u/s', 'v/']) {
    await expect(kv.countMatches('mail', 'a', { prefix })).rejects.toMatchObject(DENIED);
    await expect(kv.findOne('mail', 'a', { prefix })).rejects.toThrow('Set prefix');
    await expect(kv.traverse('mail', 'a', { follow: '/mail', prefix })).rejects.toMatchObject(
      DENIED,
    );
  }
});

/** A cursor begins with its digest, the revision and the log time. */
const CURSOR_HEAD_BYTES = 24;

/** Everything that the prefix-restricted user can observe of index `n`, except the store's revision. */
async function observedIn(namespace: string): Promise<unknown[]> {
  const kv = as('part').namespace(namespace);
  const prefix = 'u/own/';
  const observed: unknown[] = [await kv.countMatches('n', indexRange(), { prefix })];
  for (const reverse of [false, true]) {
    let cursor = '';
    do {
      const page = await kv.call('IndexQuery', { name: 'n', prefix, reverse, limit: 2, cursor });
      cursor = page.next_cursor ?? '';
      observed.push(
        page.entries,
        Buffer.from(cursor, 'base64url').toString('latin1', CURSOR_HEAD_BYTES),
      );
    } while (cursor !== '');
  }
  return observed;
}

test('pages, cursors and counts within a prefix do not depend on other keys, wherever a storage pauses', async () => {
  gateway.client.isTimeUp = () => true;
  let round = 0;
  await forSeeds(3, async (dice) => {
    const namespace = `round-${round++}`;
    const admin = as('admin').namespace(namespace);
    const numbers = (length: number) => Array.from({ length }, () => dice.below(1_000));
    await admin.addIndex('n', { prefix: 'u/', fields: ['each:number:/n'] });
    for (let n = 0; n < 6; n++) await admin.put(`u/own/${n}`, { n: numbers(2) });
    const alone = await observedIn(namespace);
    expect(alone[0]).toBe(6);
    for (const key of ['a', 'own', 'own0', 'z']) await admin.put(`u/${key}`, { n: numbers(250) });
    expect(await observedIn(namespace)).toEqual(alone);
  });
});

test('when the time runs out among other keys, only a user who may read them gets a cursor', async () => {
  const admin = as('admin').namespace('late');
  await admin.addIndex('n', { prefix: 'u/', fields: ['each:number:/n'] });
  await admin.put('u/secret', { n: Array.from({ length: 250 }, (_, n) => n) });
  const now = performance.now.bind(performance);
  let skippedMs = 0;
  jest.spyOn(performance, 'now').mockImplementation(() => now() + skippedMs);
  gateway.client.isTimeUp = () => {
    skippedMs += 50_000;
    return true;
  };
  const ask = (kv: KvClient) =>
    kv.call('IndexQuery', { namespace: 'late', name: 'n', prefix: 'u/own/' }, { retry: false });
  expect(await ask(as('admin'))).toHaveProperty('next_cursor');
  await expect(ask(as('part'))).rejects.toThrow('Timed out searching the index n');
});
