/** Collections with Zod schemas, while other programs write the same keys. */
import { randomUUID } from 'node:crypto';
import { indexRange, KvClient, type Page, type PageOptions } from '@kvstore/client';
import { z } from 'zod';
import type { Store } from '../../support/store.ts';

const User = z.object({ name: z.string(), nick: z.string().optional() });

export function testCollections(store: Store): void {
  let kv: KvClient;
  beforeEach(() => {
    // The first use of a schema starts a thread, which takes seconds on a busy machine.
    kv = new KvClient(store.endpoints, { namespace: 'collections', timeout: '60s' });
  });
  afterEach(async () => {
    await kv.deleteRange({ start: '\0' });
    await kv.close();
  });
  const stored = async (key: string) => (await kv.get(key))?.value;

  test.each(['text/plain', 'application/octet-stream', 'application/x-www-form-urlencoded'])(
    'JSON that is stored as %s is read and updated',
    async (contentType) => {
      await kv.put('flags/a', 'false', { contentType });
      const flags = kv.collection('flags/', z.boolean());
      expect((await flags.get('a'))?.value).toBe(false);
      expect(await Array.fromAsync(flags.list())).toMatchObject([{ value: false }]);
      await flags.update('a', (isOn) => !isOn);
      expect(await stored('flags/a')).toBe(true);
    },
  );

  test('a string stays text, and a JSON string is not parsed twice', async () => {
    const texts = kv.collection('', z.string());
    await texts.put('a', '"quoted"');
    expect(await texts.get('a')).toMatchObject({ value: '"quoted"', contentType: 'text/plain' });
    await texts.put('a', 'false', { contentType: 'application/json' });
    await expect(kv.collection('', z.boolean()).get('a')).rejects.toThrow('does not fit');
  });

  test('a string is stored as JSON under a schema of the store, in the order of calls', async () => {
    await kv.call('SchemaSet', { prefix: 'themes/', schema: '{"enum": ["dark", "light"]}' });
    const themes = kv.collection('themes/', z.string());
    const [, read] = await Promise.all([
      themes.put('a', 'dark'),
      themes.get('a'),
      themes.put('b', 'dark', { idempotencyKey: randomUUID() }),
      themes.update('c', () => 'light'),
    ]);
    expect(read).toMatchObject({ value: 'dark', contentType: 'application/json' });
    expect(await stored('themes/c')).toBe('light');
    const violation = { code: 'SCHEMA_VIOLATION' };
    await expect(themes.put('a', 'pink')).rejects.toMatchObject(violation);
    await expect(themes.put('a', 'dark', { contentType: 'text/plain' })).rejects.toMatchObject(
      violation,
    );
    await kv.call('SchemaDelete', { prefix: 'themes/' });
  });

  test('a transaction checks the whole key of an entry, wherever it was read', async () => {
    const users = kv.collection('users/', User);
    const watch = users.watch();
    await watch.ready;
    await users.put('1', { name: 'Ada' });
    const transaction = await kv.atomic().get('users/1').commit();
    const checks = [
      await users.get('1'),
      ...(await Promise.all([users.get('1'), users.get('1')])),
      (await users.list().next()).value,
      (await kv.history('users/1').next()).value,
      (await watch.next()).value,
      (await users.watch({ current: true }).next()).value,
      transaction.ok ? transaction.results[0]?.entry : undefined,
    ];
    const outcomes = async () => {
      const commits = checks.map((check) => kv.atomic().check(check!).add('n').commit());
      return (await Promise.all(commits)).map(({ ok }) => ok);
    };
    expect(await outcomes()).not.toContain(false);
    await users.put('1', { name: 'Bob' });
    expect(await outcomes()).not.toContain(true);
    expect(() => kv.namespace('other').atomic().check(checks[0]!)).toThrow('is in the namespace');
  });

  test('an update keeps unknown members, and removes a known one', async () => {
    await kv.put('team', { lead: { name: 'Ada', nick: 'a', age: 36 }, plan: 'pro' });
    await kv
      .collection('', z.object({ lead: User }))
      .update('team', () => ({ lead: { name: 'A.' } }));
    expect(await stored('team')).toEqual({ lead: { name: 'A.', age: 36 }, plan: 'pro' });
  });

  test('pages have each key once, at one revision, and a listing continues from their cursor', async () => {
    await kv.call('IndexAdd', { name: 'name', prefix: 'p/', fields: ['/name'] });
    const ids = ['1', '2', '3', '4', '5'];
    const keys = ids.map((id) => `p/u/${id}`);
    await Promise.all([...keys, 'p/other'].map((key) => kv.put(key, { name: key })));
    const users = kv.collection('p/u/', User);
    type Item = string | { key: string };
    const keysOf = (items: Item[]) =>
      items.map((item) => (typeof item === 'string' ? item : item.key));
    const walk = async (read: (options: PageOptions) => Promise<Page<Item>>) => {
      const items: Item[] = [];
      let cursor: string | undefined;
      do {
        const page = await read({ limit: 2, cursor });
        expect(page.items.length).toBeLessThanOrEqual(2);
        items.push(...page.items);
        cursor = page.nextCursor;
        await users.put('late', { name: 'z' });
      } while (cursor !== undefined);
      await users.delete('late');
      return keysOf(items);
    };
    expect(await walk((page) => kv.keysPage('p/u/', page))).toEqual(keys);
    expect(await walk((page) => users.listPage({ ...page, reverse: true }))).toEqual(
      ids.toReversed(),
    );
    expect(await walk((page) => users.findPage('name', indexRange(), page))).toEqual(ids);

    const listed = { cursor: (await kv.listPage('p/u/', { limit: 2 })).nextCursor };
    expect(await Array.fromAsync(kv.keys('p/u/', listed))).toEqual(keys.slice(2));
    const found = { cursor: (await kv.findPage('name', indexRange(), { limit: 1 })).nextCursor };
    expect(keysOf(await Array.fromAsync(kv.find('name', indexRange(), found)))).toEqual(keys);
    await expect(kv.listPage('p/', listed)).rejects.toMatchObject({ code: 'CURSOR_INVALID' });
    for (const limit of [0, 1_001])
      await expect(kv.keysPage('', { limit })).rejects.toThrow('1 to 1000');
    await kv.call('IndexRemove', { name: 'name' });
  });

  test('a patch is checked by its result, and unknown numbers keep their digits', async () => {
    await kv.put('users/1', '{"name":"Ada","id":12345678901234567890}');
    await kv.put('users/text', 'Ada');
    const users = kv.collection('users/', User);
    await users.patch('1', { nick: 'a' });
    await expect(users.patch('1', { name: null })).rejects.toThrow('does not fit');
    const failed = { code: 'CONDITION_FAILED' };
    await expect(users.patch('1', { nick: 'b' }, { ifVersion: 1 })).rejects.toMatchObject(failed);
    await expect(users.patch('text', {})).rejects.toMatchObject(failed);
    await expect(users.patch('none', {})).rejects.toMatchObject({ code: 'KEY_NOT_FOUND' });
    expect(await stored('users/1')).toBe('{"name":"Ada","id":12345678901234567890,"nick":"a"}');
  });

  test('a patch is checked again if another write comes first', async () => {
    await using other = new KvClient(store.endpoints, { namespace: kv.namespaceName });
    await kv.put('range', { min: 0, max: 9 });
    const Range = z.object({ min: z.number(), max: z.number() }).refine(async ({ min, max }) => {
      if (max === 9) await other.patch('range', { max: 3 });
      return min <= max;
    });
    await expect(kv.collection('', Range).patch('range', { min: 5 })).rejects.toThrow(
      'does not fit',
    );
    expect(await stored('range')).toEqual({ min: 0, max: 3 });
  });

  const ada = { name: 'Ada', admin: true };
  const bob = { name: 'Bob', age: 7 };
  type Users = z.infer<typeof User>[];
  test.each<[string, (users: Users) => Users, object[]]>([
    ['filtered', (users) => users.slice(1), [bob]],
    ['replaced', () => [{ name: 'Eve' }, { name: 'Bob' }], [{ name: 'Eve' }, bob]],
    ['cloned', (users) => structuredClone(users).reverse(), [bob, ada]],
    [
      'spread',
      (users) => users.reverse().map((user) => ({ ...user, name: '' })),
      [
        { ...bob, name: '' },
        { ...ada, name: '' },
      ],
    ],
  ])(
    'unknown members stay with the items of an array that is %s',
    async (_how, change, expected) => {
      await kv.put('users', [ada, bob]);
      await kv.collection('', z.array(User.readonly())).update('users', (users) => change(users!));
      expect(await stored('users')).toEqual(expected);
    },
  );

  test('unknown members stay with items that the schema reorders, filters or rewrites', async () => {
    const Users = z.array(User);
    const lowered = z.array(z.object({ name: z.string().toLowerCase() }));
    for (const [schema, expected] of [
      [Users.transform((users) => users.toReversed()), [bob, ada]],
      [Users.transform((users) => users.filter(({ name }) => name === 'Bob')), [bob]],
      [
        lowered,
        [
          { ...ada, name: 'ada' },
          { ...bob, name: 'bob' },
        ],
      ],
    ] as const) {
      await kv.put('users', [ada, bob]);
      await kv.collection('', schema).update('users', (users) => users);
      expect(await stored('users')).toEqual(expected);
    }
  });

  test('unknown members move with their object', async () => {
    await kv.put('team', { lead: ada, deputy: bob });
    const teams = kv.collection('', z.object({ lead: User, deputy: User }));
    await teams.update('team', (team) => ({ lead: team!.deputy, deputy: { ...team!.lead } }));
    expect(await stored('team')).toEqual({ lead: bob, deputy: ada });
  });

  test('an update distinguishes renamed members from unknown ones, and copes with random defaults', async () => {
    await kv.put('user', { ...ada, nick: 'a' });
    const renaming = User.transform(({ name, nick }) => ({ name, alias: nick }));
    for (const schema of [renaming, User.extend({ id: z.string().default(randomUUID) })]) {
      await kv.collection('', schema).update('user', () => ({ name: 'Ada' }));
      expect(await stored('user')).toEqual(ada);
    }
  });

  test.each<[string, z.ZodType, unknown]>([
    ['a Date', z.object({ at: z.date() }), { at: new Date(0) }],
    ['a Date under an asynchronous schema', z.date().refine(async () => true), new Date(0)],
    ['a URL', z.instanceof(URL), new URL('https://example.com')],
    ['undefined in an array', z.array(z.number().optional()), [undefined]],
  ])('%s is refused, because reading it would fail', async (_what, schema, value) => {
    const values = kv.collection('', schema);
    await expect(values.put('a', value)).rejects.toThrow('when it is read');
    await expect(values.update('a', () => value)).rejects.toThrow('when it is read');
    expect(await kv.count()).toBe(0);
  });

  test.each<[string, z.ZodType, unknown]>([
    ['a coerced Date', z.coerce.date(), new Date(0)],
    ['a byte array', z.instanceof(Uint8Array), Uint8Array.of(49)],
  ])('%s is read as it was written', async (_what, schema, value) => {
    const values = kv.collection('', schema);
    await values.put('a', value);
    expect((await values.get('a'))?.value).toEqual(value);
  });
}
