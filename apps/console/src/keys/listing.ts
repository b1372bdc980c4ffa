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
  /** Set if the keys are in the order of their names, also where the newest were asked for. */
  readonly isByName?: boolean;
  readonly next: PageStart | undefined;
}

/**
 * Where a page starts. A folder continues at the name of a key or subfolder, so that a reloaded page
 * shows current data. An index continues at a cursor, which pins the revision of its first page.
 * A folder that the page has sorted itself continues at a position.
 */
export type PageStart =
  | { readonly kind: 'name'; readonly name: string }
  | { readonly kind: 'position'; readonly position: number }
  | { readonly kind: 'cursor'; readonly index: string; readonly cursor: string };

const PAGE_SIZE = 100;
/**
 * The most requests spent on finding where the next page starts. After many deletes, the store may
 * return several empty pages first.
 */
const EMPTY_PAGES_MAX = 20;
/** Without an index, a folder is sorted by its last writes only if it fits into these requests. */
const SORTED_PAGES_MAX = 5;
const SORTED_PAGE_SIZE = 1000;

export async function pageOf(session: Session, address: Address, start?: PageStart): Promise<Page> {
  const { kv } = session;
  if (start?.kind === 'cursor') return pageByIndex(kv, address, start.index, start.cursor);
  if (start?.kind === 'name' || address.order === undefined) {
    const page = await pageByName(kv, address, start?.kind === 'name' ? start.name : '');
    return { ...page, isByName: true };
  }
  const index = start === undefined ? await creationIndexOf(session, address) : undefined;
  try {
    const page = await (index === undefined
      ? pageByLastWrite(kv, address, start?.position)
      : pageByIndex(kv, address, index));
    if (page !== undefined) return page;
  } catch (error) {
    // Both are refused to a user who may list the keys, but not read them.
    if (!KvError.is(error, 'PERMISSION_DENIED')) throw error;
  }
  return { ...(await pageByName(kv, address)), isByName: true };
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

/** Resolves with undefined if the folder is too large. */
async function pageByLastWrite(
  kv: KvClient,
  { namespace, prefix, separator: delimiter }: Address,
  position = 0,
): Promise<Page | undefined> {
  const request = { namespace, prefix, delimiter, limit: SORTED_PAGE_SIZE };
  const pages: ReplyOf<'List'>[] = [];
  for (let cursor: string | undefined = ''; cursor !== undefined;) {
    if (pages.length === SORTED_PAGES_MAX) return undefined;
    const page: ReplyOf<'List'> = await kv.call('List', { ...request, cursor });
    pages.push(page);
    cursor = page.next_cursor;
  }
  const entries = pages.flatMap(entriesOf).toSorted((a, b) => b.revision - a.revision);
  const end = position + PAGE_SIZE;
  return {
    folders: position === 0 ? pages.flatMap((page) => page.prefixes ?? []) : [],
    entries: entries.slice(position, end),
    hasDetails: true,
    next: end < entries.length ? { kind: 'position', position: end } : undefined,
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
