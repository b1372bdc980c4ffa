/** The adapters for caches take keys of any length. */
import { KeyvKvStore } from '@kvstore/client/keyv';
import kvstore from '@kvstore/client/unstorage';
import { Keyv } from 'keyv';
import { createStorage } from 'unstorage';
import type { Store } from '../../support/store.ts';

interface Cache {
  set(key: string, value: number): Promise<unknown>;
  get(key: string): Promise<unknown>;
  clear(): Promise<void>;
}

export function testCacheKeys(store: Store): void {
  test.each<[string, () => Cache]>([
    ['keyv', () => new Keyv({ store: new KeyvKvStore(store.endpoints, { timeout: '1m' }) })],
    [
      'unstorage',
      () => createStorage({ driver: kvstore({ endpoints: store.endpoints, base: 'app' }) }),
    ],
  ])('%s tells apart long keys that differ at their end, and clears them', async (_name, open) => {
    const cache = open();
    const keys = ['x', '😀'].flatMap((char) => [1, 2].map((end) => char.repeat(2_000) + end));
    const values = () => Promise.all(keys.map((key) => cache.get(key)));
    await Promise.all(keys.map((key, i) => cache.set(key, i + 1)));
    expect(await values()).toEqual([1, 2, 3, 4]);
    await cache.clear();
    expect((await values()).filter(Boolean)).toEqual([]);
  });
}
