/** One state of a folder, read a page at a time. Large values are read only on demand. */
import type { KvClient } from '../kv-client.ts';
import type { Entry } from '../model/entry.ts';
import type { ReadOptions } from '../model/options.ts';
import { PAGE_MAX } from '../model/page.ts';

export type ReadPoint = Pick<ReadOptions, 'revision' | 'time'>;

/** All keys with a prefix, or only those before `end`. */
export interface PlannedKeys {
  readonly prefix: string;
  readonly end?: string;
}

export interface Listing {
  readonly revision: number;
  readonly entries: AsyncGenerator<Entry, void>;
}

export async function openListing(
  kv: KvClient,
  keys: PlannedKeys,
  at?: ReadPoint,
): Promise<Listing> {
  const options = { ...at, limit: PAGE_MAX, omitLarge: true };
  const first = await kv.listPage(keys, options);
  async function* entries(): AsyncGenerator<Entry, void> {
    for (
      let page = first;
      ;
      page = await kv.listPage(keys, { ...options, cursor: page.nextCursor })
    ) {
      yield* page.items;
      if (page.nextCursor === undefined) return;
    }
  }
  return { revision: first.revision, entries: entries() };
}
