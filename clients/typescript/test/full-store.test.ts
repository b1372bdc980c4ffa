/** The client at a store that refuses every request with a put, and admits deletes. */
import { KvClient, type KvClientOptions } from '@kvstore/client';

interface Body {
  readonly operations?: readonly { readonly type: string }[];
  readonly entries?: readonly { readonly delete?: true }[];
}

const FULL = { code: 'UNAVAILABLE', reason: 'store-full', retryable: true };

class FullStore {
  /** The writes of each request, such as `put delete`. */
  readonly requests: string[] = [];
  /** How many requests are refused before there is space. */
  refusalsLeft = Infinity;
  answersToLose = 0;

  client(options: KvClientOptions = {}): KvClient {
    return new KvClient('store.invalid', {
      timeout: '1m',
      fetch: async (_url, { method, body }) =>
        method === 'POST'
          ? this.#answerBatch(JSON.parse(body as string) as Body)
          : this.#answer([method.toLowerCase()]),
      ...options,
    });
  }

  #answerBatch({ operations, entries = [] }: Body): Response {
    if (operations !== undefined) return this.#answer(operations.map(({ type }) => type));
    this.requests.push('sequence');
    const end = entries.findIndex((entry) => !entry.delete);
    const deleted = entries.slice(0, end === -1 ? undefined : end);
    const results = deleted.map(() => ({ status: 'ok', existed: true }));
    return Response.json({
      revision: 7,
      results: end === -1 ? results : [...results, { status: 'error', ...FULL }],
    });
  }

  #answer(types: readonly string[]): Response {
    this.requests.push(types.join(' '));
    if (this.answersToLose-- > 0) throw new Error('the connection broke');
    if (types.includes('put') && this.refusalsLeft-- > 0) {
      const headers = { 'content-type': 'application/problem+json' };
      return Response.json({ ...FULL, detail: 'the disk is full' }, { status: 503, headers });
    }
    const results = types.map((type) => ({ type, existed: true, version: 1 }));
    return Response.json({ key: 'k', revision: 7, version: 1, results });
  }
}

let store: FullStore;
beforeEach(() => {
  store = new FullStore();
});

test('deletes pass while the puts of their batch wait for space', async () => {
  const kv = store.client({ retryWhenFull: true });
  const puts = Promise.all([kv.put('a', 1), kv.put('b', 1)]);
  expect(await Promise.all([kv.delete('c'), kv.delete('d')])).toEqual([true, true]);
  store.refusalsLeft = 0;
  expect(await puts).toMatchObject([{ revision: 7 }, { revision: 7 }]);
  expect(store.requests.slice(0, 3)).toEqual(['put put delete delete', 'put put', 'delete delete']);
});

test('a put fails at its first refusal, so a read behind it does not wait', async () => {
  const kv = store.client();
  const puts = Promise.allSettled([kv.put('a', 1), kv.put('a', 2)]);
  await kv.get('a');
  const reason = { ...FULL, message: expect.stringContaining('retryWhenFull: true') };
  expect(await puts).toMatchObject([{ reason }, { reason }]);
  expect(store.requests).toEqual(['put', 'put', 'get']);
});

test('a batch that may have been applied is repeated unchanged', async () => {
  store.answersToLose = 1;
  store.refusalsLeft = 2;
  const kv = store.client({ retryWhenFull: false });
  const writes = Promise.all([kv.put('a', 1), kv.delete('b')]);
  expect(await writes).toMatchObject([{ revision: 7 }, true]);
  expect(store.requests).toEqual(Array(4).fill('put delete'));
});

test('a delete passes behind refused puts of its key', async () => {
  const kv = store.client({ retryWhenFull: false });
  const writes = [kv.delete('a'), kv.put('a', 1), kv.put('a', 2), kv.put('a', 3), kv.delete('a')];
  const [refused, deleted] = [{ reason: FULL }, { value: true }];
  expect(await Promise.allSettled(writes)).toMatchObject([
    deleted,
    refused,
    refused,
    refused,
    deleted,
  ]);
  expect(store.requests).toContain('sequence');
});
