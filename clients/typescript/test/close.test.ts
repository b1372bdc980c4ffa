/** `close` waits for the calls in progress, so a program may exit after it. */
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { KvClient, type KvClientOptions } from '@kvstore/client';
import { z } from 'zod';
import { rethrow } from '../src/runtime/rethrow.ts';

const ANSWER = { key: 'k', lease: 1, revision: 1, succeeded: true, results: [{}] };

/**
 * The fake store answers on the next event loop turn, but never answers a request for changes.
 * `writes` lists the answered writes.
 */
function connect(options: KvClientOptions = {}) {
  const writes: string[] = [];
  const kv = new KvClient('store.invalid', {
    ...options,
    fetch: async (url, { method, signal }) => {
      await (url.includes('/changes') ? sleep(600_000, undefined, { signal }) : nextTurn());
      if (method !== 'GET') writes.push(`${method} ${new URL(url).pathname.split('/')[3]}`);
      return Response.json(ANSWER);
    },
  });
  return { kv, writes };
}

test.each<[string, (kv: KvClient) => Promise<unknown>]>([
  ['put', (kv) => kv.namespace('other').put('k', 1)],
  ['update', (kv) => kv.update('k', () => 1)],
  ['patch', (kv) => kv.patch('k', {})],
  ['putStream', (kv) => kv.putStream('k', new Blob(['a']))],
  [
    'a collection',
    (kv) =>
      kv
        .collection(
          '',
          z.number().refine(async () => true),
        )
        .put('k', 1),
  ],
  ['commit', (kv) => kv.atomic().set('k', 1).commit()],
  ['deleteRange', (kv) => kv.deleteRange('k')],
  ['append', (kv) => kv.series('load').append([{ value: 1 }])],
])('close waits for the writes of %s', async (_name, write) => {
  const { kv, writes } = connect();
  const calls = [write(kv), write(kv), write(kv)];
  await kv.close();
  expect(writes).toHaveLength(calls.length);
});

test('close waits for an update that has lost its place in the order', async () => {
  const { kv, writes } = connect();
  const { promise: value, resolve } = Promise.withResolvers<number>();
  kv.update('k', () => value).catch(rethrow);
  await kv.get('k');
  const closed = kv.close();
  resolve(1);
  await closed;
  expect(writes).toEqual(['PUT keys']);
});

test('a lock is released after the writes that it guards', async () => {
  const { kv, writes } = connect();
  await kv.lock('lock');
  kv.put('k', 1).catch(rethrow);
  await kv.close();
  expect(writes.slice(-2)).toEqual(['PUT keys', 'DELETE leases']);
});

test('no job starts under a lock that is acquired during close', async () => {
  const { kv } = connect();
  const job = kv.withLock('lock', () => 'started');
  await Promise.all([kv.close(), expect(job).rejects.toThrow('was closed')]);
});

test('close waits neither for a long poll, nor forever for the update that calls it', async () => {
  const { kv } = connect({ timeout: '100ms' });
  const end = new AbortController();
  const poll = kv.call('Changes', { wait_seconds: 30 }, { timeout: '1h', signal: end.signal });
  expect(await kv.update('k', () => kv.close())).toBeUndefined();
  end.abort(new Error('still polling'));
  await expect(poll).rejects.toThrow('still polling');
});

test('a watch or a view that begins after close says that the client was closed', async () => {
  const { kv } = connect();
  for (const client of [kv.withToken('ada'), kv]) {
    await client.close();
    await expect(client.watch().ready).rejects.toThrow('the client was closed');
    await expect(client.watch().next()).rejects.toThrow('the client was closed');
    await expect(client.watch().batches().next()).rejects.toThrow('the client was closed');
  }
  const failure = new Promise((_, reject) =>
    kv.view().subscribe(({ error }) => error && reject(error)),
  );
  await expect(failure).rejects.toThrow('the client was closed');
});
