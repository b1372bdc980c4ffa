import 'reflect-metadata';
import { ask } from '../../../test-support/graphql-client.ts';
import { GatewayHarness } from '../../../test-support/gateway-harness.ts';

let gateway: GatewayHarness;

beforeEach(async () => {
  gateway = await new GatewayHarness().start();
  for (const key of ['a', 'b', 'c', 'd', 'e']) await gateway.put(`/api/v1/keys/${key}`, key);
});
afterEach(() => gateway.close());

interface Page {
  readonly edges: readonly { readonly cursor: string; readonly node: { readonly key: string } }[];
  readonly pageInfo: {
    readonly hasNextPage: boolean;
    readonly hasPreviousPage: boolean;
    readonly startCursor: string | null;
    readonly endCursor: string | null;
  };
  readonly totalCount: number;
}

async function page(variables: object): Promise<Page> {
  const { data, errors } = await ask(
    gateway,
    `query ($first: Int, $after: String, $reverse: Boolean, $end: String, $every: Int) {
      keys(first: $first, after: $after, reverse: $reverse, end: $end, every: $every) {
        totalCount edges { cursor node { key } } pageInfo { hasNextPage hasPreviousPage startCursor endCursor }
      }
    }`,
    variables,
  );
  expect(errors).toEqual([]);
  return (data as { keys: Page }).keys;
}

const keysOf = ({ edges }: Page): string => edges.map(({ node }) => node.key).join('');

test('pagination works with page cursors and entry cursors, in both directions', async () => {
  for (const [reverse, all] of [
    [false, 'abcde'],
    [true, 'edcba'],
  ] as const) {
    const first = await page({ first: 2, reverse });
    expect(keysOf(first)).toBe(all.slice(0, 2));
    expect(first).toMatchObject({
      totalCount: 5,
      pageInfo: { hasNextPage: true, hasPreviousPage: false, startCursor: first.edges[0]?.cursor },
    });
    const next = await page({ first: 2, reverse, after: first.pageInfo.endCursor });
    expect(keysOf(next)).toBe(all.slice(2, 4));
    expect(next.pageInfo.hasPreviousPage).toBe(true);
    for (const [index, { cursor }] of first.edges.entries()) {
      expect(keysOf(await page({ reverse, after: cursor }))).toBe(all.slice(index + 1));
    }
    const rest = await page({ reverse, after: next.edges[0]?.cursor });
    expect(keysOf(rest)).toBe(all.slice(3));
    expect(rest.pageInfo.hasNextPage).toBe(false);
    const behind = await page({ reverse, after: rest.pageInfo.endCursor });
    expect(behind).toMatchObject({ edges: [], pageInfo: { endCursor: null } });
  }
});

test('all pages show the revision and key count of the first page', async () => {
  const first = await page({ first: 2 });
  await gateway.put('/api/v1/keys/bb');
  expect(keysOf(await page({ after: first.edges[0]?.cursor }))).toBe('bcde');
  expect(keysOf(await page({ after: first.pageInfo.endCursor }))).toBe('cde');
});

test('only the requested data is read', async () => {
  const asked = async (fields: string) => {
    const { errors } = await ask(
      gateway,
      `{ keys { ...f } } fragment f on EntryConnection { ${fields} }`,
    );
    expect(errors).toEqual([]);
    return gateway.client.lastQuery;
  };
  expect(await asked('nodes { key version }')).toMatchObject({ give: 'keys' });
  expect(await asked('edges { node { ... on Entry { key } } cursor }')).toMatchObject({
    give: 'keys',
  });
  expect(await asked('edges { node { key } } nodes { text }')).toMatchObject({ give: 'entries' });
  expect(
    await asked('edges { node { ...n } } } fragment n on Entry { key createdAt'),
  ).toMatchObject({ give: 'entries' });
  expect(await asked('totalCount revision')).toMatchObject({ give: 'count' });
});

test('a page without entries is refused, and so is one that is too large', async () => {
  for (const first of [0, -1, 1_001]) {
    const { code, data } = await ask(gateway, `{ keys(first: ${first}) { nodes { key } } }`);
    expect([code, data]).toEqual(['INVALID_ARGUMENT', { keys: null }]);
  }
});

test('the size of an answer is limited, even if aliases request a value many times', async () => {
  for (let i = 0; i < 10; i++) await gateway.put(`/api/v1/keys/large${i}`, 'x'.repeat(300_000));
  const often = Array.from({ length: 20 }, (_, i) => `v${i}: text`).join(' ');
  const { errors, answer } = await ask(gateway, `{ keys(prefix: "large") { nodes { ${often} } } }`);
  expect(errors[0]).toMatchObject({ extensions: { code: 'INVALID_ARGUMENT' } });
  expect(errors[0]?.message).toMatch(/at most 16777216 bytes/);
  expect(errors).toHaveLength(21);
  expect(answer.body.length).toBeLessThan(20_000_000);
});

test('with every, the cursor of an entry and the count refer to each Nth key', async () => {
  for (const [reverse, all] of [
    [false, 'ace'],
    [true, 'eca'],
  ] as const) {
    const whole = await page({ every: 2, reverse });
    expect([keysOf(whole), whole.totalCount]).toEqual([all, 3]);
    const after = whole.edges[0]?.cursor;
    expect(keysOf(await page({ every: 2, reverse, after }))).toBe(all.slice(1));
  }
});

test('the count beside a page leaves out the expired keys that wait for their removal', async () => {
  await using kv = gateway.connect();
  const put = (key: string, ttl: number) =>
    ({ type: 'put', key, value: '{"n":1}', ttl_seconds: ttl }) as const;
  await kv.addIndex('n', { prefix: 'k/', fields: ['number:/n'] });
  await kv.call('Transaction', { success: [put('k/lasting', 0), put('k/short', 2)] });
  for (const folder of ['x', 'y']) {
    const backlog = Array.from({ length: 500 }, (_, n) => put(`${folder}/${n}`, 1));
    await kv.call('Transaction', { success: backlog });
  }
  gateway.client.nowMs += 2_000;
  await gateway.put('/api/v1/keys/a', 'moves the log time');
  const fields = '{ totalCount revision nodes { key } }';

  const { data } = await ask(
    gateway,
    `{ keys(prefix: "k/") ${fields} index(name: "n") ${fields} sample: keys(prefix: "k/s", every: 2) ${fields} }`,
  );

  const lasting = { totalCount: 1, nodes: [{ key: 'k/lasting' }] };
  expect(data).toMatchObject({ keys: lasting, index: lasting, sample: { totalCount: 0 } });
  const { revision } = (data as { keys: { revision: number } }).keys;
  const stored = await ask(gateway, `{ keys(prefix: "k/", revision: ${revision}) ${fields} }`);
  expect(stored.data).toMatchObject({ keys: { totalCount: 2 } });
});
