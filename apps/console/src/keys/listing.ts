/** The folders and keys below a prefix, a page at a time. */
import { Entry, type KvClient, KvError, type ReplyOf } from '@kvstore/client';
import { hasPermission } from '../permissions.ts';
import type { Session } from '../session.ts';
import type { Address } from './address.ts';

export interface Page {
  readonly folders: readonly string[];
  readonly entries: readonly Entry[];
  /** False if the user may list the keys but not read them, so entries have only their names. */
  readonly hasDetails: boolean;
  /** The index that has sorted the keys by their creation, if one has. */
  readonly index?: string;
  readonly next: PageStart | undefined;
}

/**
 * Where a page starts. A folder continues at the name of a key or subfolder, so that a reloaded page
 * shows current data. An index continues at a cursor, which pins the revision of its first page.
 */
export type PageStart =
  | { readonly kind: 'name'; readonly name: string }
  | { readonly kind: 'cursor'; readonly index: string; readonly cursor: string };

const PAGE_SIZE = 100;
/**
 * The most requests spent on finding where the next page starts. After many deletes, the store may
 * return several empty pages first.
 */
const EMPTY_PAGES_MAX = 20;

/**
 * Only an index can put the newest of all keys first. Without one, the pages follow the order of
 * names, and each is sorted by itself.
 */
export async function pageOf(session: Session, address: Address, start?: PageStart): Promise<Page> {
  const { kv } = session;
  if (start?.kind === 'cursor') return pageByIndex(kv, address, start.index, start.cursor);
  if (address.order === undefined) return pageByName(kv, address, start?.name);
  const index = start === undefined ? await creationIndexOf(session, address) : undefined;
  try {
    if (index !== undefined) return await pageByIndex(kv, address, index);
  } catch (error) {
    // An index is refused to a user who may list its keys, but not read them.
    if (!KvError.is(error, 'PERMISSION_DENIED')) throw error;
  }
  const page = await pageByName(kv, address, start?.name);
  return { ...page, entries: page.entries.toSorted((a, b) => b.revision - a.revision) };
}

export function entriesOf({ entries = [] }: Pick<ReplyOf<'List'>, 'entries'>): Entry[] {
  return entries.map(({ key = '', ...json }) => new Entry({ ...json, key }));
}

/** The name of an index that has all keys of the prefix in the order of their creation. */
async function creationIndexOf({ kv, access }: Session, { namespace, prefix }: Address) {
  if (!hasPermission(access, 'cluster:read')) return undefined;
  const { indexes } = await kv.call('IndexList', {});
  return indexes?.find(
    (index) =>
      index.namespace === namespace &&
      index.state === 'ready' &&
      index.fields?.join() === 'create_revision' &&
      prefix.startsWith(index.prefix ?? ''),
  )?.name;
}

async function pageByIndex(
  kv: KvClient,
  address: Address,
  index: string,
  cursor = '',
): Promise<Page> {
  const { namespace, prefix } = address;
  const request = { namespace, name: index, prefix, cursor, reverse: true, limit: PAGE_SIZE };
  const page = await kv.call('IndexQuery', request);
  return {
    folders: [],
    entries: entriesOf(page),
    hasDetails: true,
    index,
    next: page.next_cursor ? { kind: 'cursor', index, cursor: page.next_cursor } : undefined,
  };
}

async function pageByName(kv: KvClient, address: Address, start = ''): Promise<Page> {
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
  const name = await firstNameAtCursor(page.next_cursor);
  return {
    folders: page.prefixes ?? [],
    entries: entriesOf(page),
    hasDetails,
    next: name === undefined ? undefined : { kind: 'name', name },
  };
}
