/** Who is the author of a revision, and who may see it. */
import 'reflect-metadata';
import type { KvClient } from '@kvstore/client';
import { decodeDocument, encodeDocument } from '@kvstore/service';
import { loginOf, PeopleHarness } from '../../test-support/people-harness.ts';

let store: PeopleHarness;

beforeEach(async () => {
  store = await new PeopleHarness().start();
});
afterEach(() => store.close());

interface Attributed {
  readonly author?: string;
  readonly message?: string;
}

const lineOf = ({ author = '-', message = '-' }: Attributed) => `${author} ${message}`;

/** Oldest first. */
async function historyOf(kv: KvClient, key: string): Promise<string[]> {
  return (await Array.fromAsync(kv.history(key, { omitLarge: true }), lineOf)).toReversed();
}

/** The history of a key, the revisions of its prefix, and the feed, each oldest first. */
async function viewsOf(kv: KvClient, key: string): Promise<string[][]> {
  const { revisions = [] } = await kv.call('Revisions', { prefix: key });
  const { changes = [] } = await kv.call('Changes', { prefix: key, after: '0' });
  return [await historyOf(kv, key), revisions.map(lineOf).toReversed(), changes.map(lineOf)];
}

test.each([
  { author: '(guest)', key: 'public/a', role: 'visitor', keys: 'public/*', sub: undefined },
  { author: 'jwt:ann', key: 'users/ann/a', role: 'member', keys: 'users/${sub}/*', sub: 'ann' },
])(
  '$author sees authors and messages only with kvstore:history',
  async ({ author, key, role, keys, sub }) => {
    const login = sub === undefined ? {} : await loginOf(sub);
    const kv = store.as(login);
    await kv.put(key, 1, { message: 'mine' });
    await store.admin.put(key, 2, { ttl: 1 });
    store.gateway.client.nowMs += 2_000;
    await store.admin.put('other', '');
    const all = [`${author} mine`, 'token -', '(expiry) -'];
    const none = ['- -', '- -', '- -'];
    expect(await viewsOf(store.admin, key)).toEqual([all, all, all]);
    expect(await viewsOf(kv, key)).toEqual([none, none, none]);
    await store.setRole(role, `kvstore:*:${keys}`, `kvstore:history:${keys}`);
    expect(await viewsOf(kv, key)).toEqual([all, all, all]);
  },
);

test('neither a read nor a watch has an author or a message', async () => {
  const { revision } = await store.admin.put('public/a', 1, { message: 'secret' });
  await store.admin.put('public/a', 2, { message: 'secret' });
  const guest = store.as({});
  const watch = guest.watch('public/', { fromRevision: revision, previous: true });
  const { value: event } = await watch[Symbol.asyncIterator]().next();
  watch.close();
  const seen = [
    event,
    await guest.get('public/a'),
    await guest.call('List', { prefix: 'public/' }),
  ];
  await guest.close();
  expect(JSON.stringify(seen)).not.toMatch(/secret|token/);
});

test('the reader of a pull sink sees authors only by its own rights', async () => {
  const ann = store.as(await loginOf('ann'));
  await store.admin.call('SinkAdd', {
    name: 'admins',
    destination: 'pull',
    prefix: 'users/ann/',
    reader: 'jwt:ann',
  });
  await ann.put('users/ann/a', 1, { message: 'mine' });
  const read = async (kv: KvClient) =>
    (await kv.call('Changes', { sink: 'admins' })).changes?.map(lineOf);
  expect(await read(store.admin)).toEqual(['jwt:ann mine']);
  expect(await read(ann)).toEqual(['- -']);
});

test('a sink has authors only if its owner may see them', async () => {
  const permissions = ['kvstore:*:users/${sub}/*', 'cluster:write'];
  await store.setRole('member', ...permissions);
  const ann = store.as(await loginOf('ann'));
  await ann.call('SinkAdd', { name: 'anns', destination: 'pull', prefix: 'users/ann/' });
  await ann.put('users/ann/a', 1, { message: 'mine' });
  const read = async () =>
    (await store.admin.call('Changes', { sink: 'anns' })).changes?.map(lineOf);
  expect(await read()).toEqual(['- -']);
  await store.setRole('member', ...permissions, 'kvstore:history:users/${sub}/*');
  expect(await read()).toEqual(['jwt:ann mine']);
});

test('every write of the client stores its message', async () => {
  const kv = store.admin;
  await kv.put('a', { n: 1 }, { message: 'put & ?=+%\r\n\u001b[2J' });
  await kv.patch('a', { n: 2 }, { message: 'patch' });
  await kv.update('a', () => 1, { message: 'update' });
  await kv.increment('a', 1, { message: 'increment' });
  await kv.expire('a', 600, { message: 'expire' });
  await kv.delete('a', { message: 'delete' });
  await kv.put('a', 'x'.repeat(400_000), { message: 'large' });
  await kv.atomic().set('a', 'x'.repeat(400_000)).commit({ message: 'atomic' });
  await kv.transact((tx) => void tx.delete('a'), { message: 'transact' });
  await kv.call('BatchPut', { entries: [{ key: 'a', value: '1' }], message: 'batch' });
  await kv.deleteRange('a', { message: 'range' });
  const messages = [
    'put & ?=+%\r\n\u001b[2J',
    'patch',
    'update',
    'increment',
    'expire',
    'delete',
    'large',
    'atomic',
    'transact',
    'batch',
    'range',
  ];
  expect(await historyOf(kv, 'a')).toEqual(messages.map((message) => `token ${message}`));
});

test('the client batches and merges only writes with the same message', async () => {
  const kv = store.admin;
  const messages = ['x', 'x', 'x', 'x', 'y', 'y', 'y', undefined, 'x'];
  const lines = messages.map((message = '-') => `token ${message}`);
  const burst = <Result>(
    write: (options: { message: string | undefined }, n: number) => Promise<Result>,
  ) => Promise.all(messages.map((message, n) => write({ message }, n)));

  const written = await burst((options, n) => kv.put(`keys/${n}`, n, options));
  expect(new Set(written.map(({ revision }) => revision)).size).toBe(3);
  const histories = await burst((_options, n) => historyOf(kv, `keys/${n}`));
  expect(histories.flat()).toEqual(lines);

  await burst((options, n) => kv.put('sequence', n, options));
  expect(await historyOf(kv, 'sequence')).toEqual(lines);

  const runs = ['token x', 'token y', 'token -', 'token x'];
  await burst((options) => kv.increment('sum', 1, options));
  expect(await historyOf(kv, 'sum')).toEqual(runs);
  await burst((options) => kv.expire('sum', 600, options));
  expect(await historyOf(kv, 'sum')).toEqual([...runs, ...runs]);
});

test('no new user gets the name of the guests, but stored rules that have one stay readable', async () => {
  const user = { username: '(guest)', auth_method: 'jwt', roles: [] } as const;
  await expect(store.admin.call('UserSet', user)).rejects.toThrow('the name of all guests');
  expect(decodeDocument(encodeDocument({ roles: [], users: [user] }))?.users).toEqual([user]);
});
