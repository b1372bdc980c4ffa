/** The calls that a burst makes. Each gets a key of its own. */
import { setImmediate } from 'node:timers/promises';
import type { KvClient } from '@kvstore/client';

type Call = (kv: KvClient, key: string) => Promise<unknown>;

const { signal } = new AbortController();

export const CALLS: Readonly<Record<string, Call>> = {
  put: (kv, key) => kv.put(key, 1),
  'put with one signal': (kv, key) => kv.put(key, 1, { signal }),
  'transact with one signal': (kv, key) => kv.transact((tx) => tx.put(key, 1), { signal }),
  get: (kv, key) => kv.get(key),
  delete: (kv, key) => kv.delete(key),
  'increment of one key': (kv) => kv.increment('one', 1),
  update: (kv, key) => kv.update(key, () => 1),
  listPage: (kv, key) => kv.listPage(key),
  deleteRange: (kv, key) => kv.deleteRange({ prefix: key }),
  atomic: (kv, key) => kv.atomic().set(key, 1).commit(),
  'put and transact': (kv, key) =>
    Promise.all([
      kv.put(key, 1),
      kv.transact(async (tx) => tx.put(`${key}copy`, (await tx.get(key))?.value)),
    ]),
  'queue.add': (kv, key) => kv.queue('q').add(1, { id: key.slice(0, -1) }),
  lease: async (kv) => (await kv.lease('1h')).release(),
  withLock: (kv, key) => kv.withLock(key, () => undefined, { ttl: '1h' }),
  // The gateway limits the watches of a connection, so these end before they open.
  'watch and close': async (kv, key) => {
    await using watch = kv.watch(key);
    await setImmediate(watch);
  },
};
