/** A `set` changes only what it names, also when two race. */
import 'reflect-metadata';
import { type KvClient, type RequestOf } from '@kvstore/client';
import { TokenAuthenticator } from '@kvstore/service';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';

const token = 'token-of-the-store-1234';
const harness = new GatewayHarness();
let kv: KvClient;
beforeAll(async () => {
  await harness.start(
    {},
    [],
    userAuthenticator(harness, { tokens: new TokenAuthenticator([token]) }),
  );
  kv = harness.connect({ token, retry: false });
  await kv.call('RoleSet', { role: 'app', permissions: ['kvstore:*'] });
});
afterAll(() => harness.close());

const LIMITED = {
  roles: ['app'],
  auth_method: 'jwt',
  namespace_prefix: 'app:',
  namespaces: ['shop'],
  requests_per_second: 5,
  bytes_per_second: 6,
  watches: 7,
};

let users = 0;
/** Applies the changes to a new user, and returns what is stored afterwards. */
async function userAfter(...changes: readonly object[]) {
  const username = `user${users++}`;
  for (const change of changes) await kv.call('UserSet', { username, ...change });
  return storedUser(username);
}

async function storedUser(name: string) {
  return (await kv.call('UserList', {})).users?.find(({ username }) => username === name);
}

test('the reply says whether the user is new', async () => {
  const set = () => kv.call('UserSet', { username: 'twice', ...LIMITED });
  expect([(await set()).created, (await set()).created]).toEqual([true, false]);
});

test('a new password keeps the roles and limits of a user', async () => {
  const user = { ...LIMITED, auth_method: 'password' };
  const [first, second] = [{ password: 'first password' }, { password: 'second password' }];
  expect(await userAfter({ ...user, ...first }, second)).toMatchObject(user);
});

test.each([
  ['roles', []],
  ['namespace_prefix', ''],
  ['requests_per_second', 0],
  ['bytes_per_second', 0],
  ['watches', 0],
])('%s is removed by clear, and nothing else is', async (field, empty) => {
  for (const change of [{ clear: [field] }, { clear: [field], [field]: empty }]) {
    const user = (await userAfter(LIMITED, change)) as Record<string, unknown>;
    expect({ ...user, [field]: user[field] ?? empty }).toMatchObject({
      ...LIMITED,
      [field]: empty,
    });
  }
});

test('an empty list removes the roles', async () => {
  expect((await userAfter(LIMITED, { roles: [] }))?.roles ?? []).toEqual([]);
});

test('null keeps every field', async () => {
  const nulls = Object.fromEntries(Object.keys(LIMITED).map((field) => [field, null]));
  expect(await userAfter(LIMITED, { ...nulls, watches: 77 })).toMatchObject({
    ...LIMITED,
    watches: 77,
  });
});

const PREFIX = { namespace_prefix: 'app:' };
const EVERYWHERE = { ...PREFIX, namespaces: ['*'] };
test.each<[readonly object[], readonly string[]]>([
  [[{}], []],
  [[PREFIX], ['default']],
  [[{}, PREFIX], ['default']],
  [[{ namespaces: ['shop'] }, PREFIX], ['shop']],
  [[PREFIX, { clear: ['namespaces'] }], ['default']],
  [[PREFIX, { clear: ['namespace_prefix'] }], ['default']],
  [[PREFIX, { namespaces: ['*'] }], []],
  // This is also how earlier releases stored a prefix without namespaces.
  [[EVERYWHERE, { auth_method: 'password', password: 'a new password' }], []],
  [[EVERYWHERE, PREFIX], []],
  [[EVERYWHERE, { namespace_prefix: 'other:' }], ['default']],
])('after %j, the namespaces are %j', async ([first, ...others], namespaces) => {
  const user = await userAfter({ auth_method: 'jwt', ...first }, ...others);
  expect(user?.namespaces ?? []).toEqual(namespaces);
});

test.each<[Omit<RequestOf<'UserSet'>, 'username'>, RegExp]>([
  [{}, /changes nothing.*--role none/],
  [{ auth_method: 'jwt' }, /changes nothing/],
  [{ password: 'a long password' }, /logs in by jwt/],
  [{ clear: ['password'] }, /clear has "password": use roles, /],
  [{ watches: 1, clear: ['watches'] }, /watches has a value, and is also in clear/],
  [{ namespaces: ['*', 'shop'] }, /"\*" in namespaces/],
  [{ watches: 1, if_exists: false }, /already exists/],
])('%j is refused for an existing user', async (change, reason) => {
  await expect(userAfter(LIMITED, change)).rejects.toThrow(reason);
  expect(await storedUser(`user${users - 1}`)).toMatchObject(LIMITED);
});

test('if_exists keeps a change from creating, and a creation from replacing', async () => {
  await expect(userAfter({ ...LIMITED, if_exists: true })).rejects.toThrow('does not exist');
  const role = { role: 'app', permissions: ['cluster:*'], if_exists: false };
  await expect(kv.call('RoleSet', role)).rejects.toThrow('the role app already exists');
});

test('racing changes of a user all take effect', async () => {
  await kv.call('UserSet', { username: 'raced', auth_method: 'jwt' });
  const { auth_method: _, ...fields } = LIMITED;
  await Promise.all(
    Object.entries(fields).map(([name, value]) =>
      kv.call('UserSet', { username: 'raced', [name]: value }),
    ),
  );
  expect(await storedUser('raced')).toMatchObject(LIMITED);
});

test('racing changes of rate limits all take effect, and one is removed alone', async () => {
  const set = (fields: object) => kv.call('LimitSet', { namespace: 'batch', ...fields });
  const stored = async () => (await kv.call('LimitList', {})).limits;
  await Promise.all([set({ requests_per_second: 1 }), set({ bytes_per_second: 2 })]);
  expect(await stored()).toMatchObject([{ requests_per_second: 1, bytes_per_second: 2 }]);
  await expect(set({})).rejects.toThrow('list it in clear');
  await set({ clear: ['requests_per_second'] });
  expect(await stored()).toEqual([{ namespace: 'batch', bytes_per_second: 2 }]);
  await set({ clear: ['bytes_per_second'] });
  expect(await stored()).toEqual([]);
});

test.each([
  ['QuotaSet', 'QuotaGet', { namespace: 'raced' }],
  ['FolderQuotaSet', 'FolderQuotaGet', { namespace: 'raced', prefix: 'users/' }],
] as const)('racing calls of %s all take effect', async (set, get, id) => {
  const change = (fields: object) => kv.call(set, { ...id, ...fields });
  // The first round creates the quota, and the second changes it.
  for (const limit of [1, 2]) {
    await Promise.all([change({ keys: limit }), change({ bytes: limit })]);
    expect((await kv.call(get, id)).quota).toMatchObject({ keys: limit, bytes: limit });
  }
  await Promise.all([change({ clear: ['keys'] }), change({ clear: ['bytes'] })]);
  await expect(kv.call(get, id)).rejects.toMatchObject({ code: 'KEY_NOT_FOUND' });
});
