import 'reflect-metadata';
import { newMessage, operationOf, type ReplyOf, type RequestOf } from '@kvstore/api';
import { type Failure, failure } from '@kvstore/contract';
import type { RangeQuery } from '@kvstore/state-machine';
import { MemoryKvCluster } from '../../test-support/memory-kv-cluster.ts';
import { openOperations } from '../../test-support/open-operations.ts';

const call = { credentials: undefined, timeoutMs: 60_000, requestId: 'r-1' };

/** A cluster with 20 values of 100 kB. One answer of a storage has room for three. */
async function start() {
  const client = new MemoryKvCluster();
  const operations = openOperations(client);
  const put = (key: string, value: string | Buffer) => {
    const request = newMessage(operationOf('Put').request);
    return operations.run('Put', { ...request, key, value: Buffer.from(value) }, call);
  };
  for (let i = 10; i < 30; i++) await put(`k${i}`, Buffer.alloc(100_000, 7));
  const list = (request: Partial<RequestOf<'List'>>) =>
    operations.run('List', { ...newMessage(operationOf('List').request), ...request }, call);
  return { client, put, list };
}

test('a page is assembled from responses at one revision, and only the first costs a consensus round', async () => {
  const { client, list } = await start();
  const query = jest.spyOn(client, 'query');
  const page = (await list({})) as ReplyOf<'List'>;
  expect(page.entries).toHaveLength(20);
  expect(page.next_cursor).toBeUndefined();
  const asked = query.mock.calls.map(([each, { consistency }]) => [
    (each as RangeQuery).at?.revision,
    consistency.kind,
  ]);
  expect(asked.length).toBeGreaterThan(5);
  expect(asked[0]).toEqual([undefined, 'linearizable']);
  for (const later of asked.slice(1)) expect(later).toEqual([20, 'session']);
});

test('a failure while a page is assembled returns the error, not a partial page', async () => {
  const { client, list } = await start();
  const served = client.query.bind(client);
  let answers = 0;
  client.query = (query, options, timeoutMs) => {
    if (++answers === 4) client.failing = failure('UNAVAILABLE', 'The storage is gone.');
    return served(query, options, timeoutMs);
  };
  expect(await list({})).toMatchObject({ kind: 'failure', code: 'UNAVAILABLE' });
  expect(answers).toBe(4);
});

test('a slow page is returned early, and says where the next page begins', async () => {
  const { client, list } = await start();
  const served = client.query.bind(client);
  let nowMs = 0;
  const clock = jest.spyOn(performance, 'now').mockImplementation(() => nowMs);
  client.query = (query, options, timeoutMs) => {
    nowMs += 20_000;
    return served(query, options, timeoutMs);
  };
  const pages: ReplyOf<'List'>[] = [];
  do pages.push((await list({ cursor: pages.at(-1)?.next_cursor ?? '' })) as ReplyOf<'List'>);
  while (pages.at(-1)?.next_cursor !== undefined);
  clock.mockRestore();
  const lengths = pages.map(({ entries }) => entries!.length);
  expect(lengths).toEqual([9, 9, 2]);
});

test('a cursor whose revision was compacted is refused, and the error has a cursor that resumes at the current revision', async () => {
  const { client, put, list } = await start();
  const { next_cursor: cursor } = (await list({ limit: 5 })) as ReplyOf<'List'>;
  await client.compact();
  expect(await list({ limit: 5, cursor: cursor! })).toMatchObject({ revision: 20 });
  await put('k15', 'later');
  await client.compact();
  const refused = (await list({ limit: 5, cursor: cursor! })) as Failure;
  expect(refused).toMatchObject({ code: 'REVISION_COMPACTED', extra: { oldest: 21 } });
  const rest = await list({ limit: 5, cursor: refused.extra!['next_cursor'] as string });
  expect(rest).toMatchObject({
    revision: 21,
    entries: [{ key: 'k15', version: 2 }, {}, {}, {}, {}],
  });
});

test.each([1, 2, 7, 20, 21])(
  'every=%i gives the same keys wherever the time limit ends a page',
  async (every) => {
    const { client, list } = await start();
    const served = client.query.bind(client);
    let nowMs = 0;
    const clock = jest.spyOn(performance, 'now').mockImplementation(() => nowMs);
    client.query = (query, options, timeoutMs) => {
      nowMs += 20_000;
      const range = query as RangeQuery;
      const short = { ...range, limit: Math.min(range.limit, 2) };
      return served(short as typeof query, options, timeoutMs);
    };
    const keys: unknown[] = [];
    let pages = 0;
    for (let cursor: string | undefined = ''; cursor !== undefined; pages++) {
      const page = (await list({ keys_only: true, every, cursor })) as ReplyOf<'List'>;
      keys.push(...(page.entries ?? []).map(({ key }) => key));
      cursor = page.next_cursor ?? undefined;
    }
    clock.mockRestore();
    const all = Array.from({ length: 20 }, (_, i) => `k${10 + i}`);
    expect(keys).toEqual(all.filter((_, i) => i % every === 0));
    expect(pages).toBeGreaterThan(1);
  },
);
