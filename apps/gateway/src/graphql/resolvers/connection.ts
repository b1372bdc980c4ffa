/**
 * Converts a page to a connection for Relay clients (relay.dev/graphql/connections.htm): forward
 * pagination only, with a cursor for each entry.
 */
import type { Draft, Entry } from '@kvstore/api';
import { refuse } from '@kvstore/contract';
import { DEFAULT_NAMESPACE } from '@kvstore/service';

export type ListedEntry = Draft<Entry>;

export interface Page {
  /** Called for each field that needs the entries. */
  readonly entries: () => readonly ListedEntry[];
  /** The store's cursor for the next page, if there is a next page. */
  readonly nextCursor: string | null | undefined;
  /**
   * If true, `endCursor` points right after this page's last entry. Otherwise, if there is a next
   * page, `endCursor` is `nextCursor`, which may point further ahead. Suppose the page ends with
   * the key `b`, and `nextCursor` points at `f`. If the next page is read at a later revision,
   * continuing at `f` would skip a newly created `d`.
   */
  readonly endsAtLastEntry?: boolean;
}

export interface Connection {
  readonly edges: () => readonly Edge[];
  readonly nodes: () => readonly ListedEntry[];
  readonly pageInfo: {
    readonly hasNextPage: boolean;
    readonly hasPreviousPage: boolean;
    readonly startCursor: () => string | undefined;
    readonly endCursor: () => string | null | undefined;
  };
}

interface Edge {
  readonly cursor: () => string;
  readonly node: ListedEntry;
}

/**
 * `request` is the request that produced the page. A keys-only listing omits the namespace of its
 * entries, so that is filled in from the request. `cursorAfter` returns the cursor of a page that
 * begins after the entry at a position. The entry's `key` would not do, because it has lost any bytes
 * that are not UTF-8.
 */
export function connectionOf(
  { entries, nextCursor, endsAtLastEntry }: Page,
  request: { readonly namespace: string; readonly cursor: string },
  cursorAfter: (position: number) => string,
): Connection {
  const namespace = request.namespace || DEFAULT_NAMESPACE;
  const nodes = () =>
    entries().map((entry) => (entry.namespace === undefined ? { namespace, ...entry } : entry));
  return {
    edges: () => nodes().map((node, position) => ({ cursor: () => cursorAfter(position), node })),
    nodes,
    pageInfo: {
      hasNextPage: Boolean(nextCursor),
      hasPreviousPage: request.cursor !== '',
      startCursor: () => (entries().length > 0 ? cursorAfter(0) : undefined),
      endCursor: () => {
        if (nextCursor && !endsAtLastEntry) return nextCursor;
        const { length } = entries();
        return length > 0 ? cursorAfter(length - 1) : nextCursor;
      },
    },
  };
}

/**
 * Converts `first` to the limit of a request. Rejects 0, which a request would read as the default.
 */
export function limitOf({ first }: { readonly first?: number | null }): number | undefined {
  if (first === undefined || first === null) return undefined;
  if (first >= 1) return first;
  refuse('The argument first must be at least 1.', 'first');
}
