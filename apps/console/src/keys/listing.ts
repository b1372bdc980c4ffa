/** The folders and keys below a prefix, a page at a time. */
import { Entry, type KvClient, KvError, type ReplyOf } from '@kvstore/client';
import type { Address } from './address.ts';

export interface Page {
  readonly folders: readonly string[];
  readonly entries: readonly Entry[];
  /** False if the user may list the keys but not read them, so entries have only their names. */
  readonly hasDetails: boolean;
  /**
   * The key or folder name at which the next page starts. A cursor would pin the revision of the
   * listing, whereas a name lets a reloaded page show current data.
   */
  readonly next: string | undefined;
}

const PAGE_SIZE = 100;
/**
 * The most requests spent on finding where the next page starts. After many deletes, the store may
 * return several empty pages first.
 */
const EMPTY_PAGES_MAX = 20;

export async function pageOf(kv: KvClient, address: Address, start: string): Promise<Page> {
  const { namespace, prefix, separator: delimiter } = address;
  const request = { namespace, prefix, delimiter, start, limit: PAGE_SIZE };
  let hasDetails = true;
  const page = await kv.call('List', request).catch((error: unknown) => {
    if (!KvError.is(error, 'PERMISSION_DENIED')) throw error;
    hasDetails = false;
    return kv.call('List', { ...request, keys_only: true });
  });
  const firstNameAtCursor = async (cursor: string | undefined): Promise<string | undefined> => {
    for (let pages = 0; cursor !== undefined; pages++) {
      if (pages === EMPTY_PAGES_MAX)
        throw new Error('Listing the keys took too long. Use a longer prefix.');
      const probe = { ...request, cursor, limit: 1, keys_only: true };
      const found: ReplyOf<'List'> = await kv.call('List', probe);
      const name = found.prefixes?.[0] ?? found.entries?.[0]?.key;
      if (name !== undefined) return name;
      cursor = found.next_cursor;
    }
    return undefined;
  };
  return {
    folders: page.prefixes ?? [],
    entries: (page.entries ?? []).map(({ key = '', ...json }) => new Entry({ ...json, key })),
    hasDetails,
    next: await firstNameAtCursor(page.next_cursor),
  };
}
