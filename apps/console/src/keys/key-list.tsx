/** Lists one page of a folder: first its subfolders with their key counts, then its keys. */
import type { KvClient } from '@kvstore/client';
import { useEffect, useRef, useState } from 'preact/hooks';
import { ErrorNotice } from '../parts/controls.tsx';
import { formatCount, plural } from '../parts/format.ts';
import { useLoaded } from '../parts/hooks.ts';
import type { Session } from '../session.ts';
import { type Address, folderOf, linkTo } from './address.ts';
import { KeyTable } from './key-table.tsx';
import { type Page, pageOf, type PageStart } from './listing.ts';
import { type Namespaces, NoKeys } from './no-keys.tsx';
import { SelectionActions, useSelection } from './selection.tsx';

interface KeyListProps {
  readonly session: Session;
  readonly address: Address;
  /**
   * Empty unless the user may list only certain prefixes within this folder. Those prefixes are
   * then shown as subfolders, in place of a listing.
   */
  readonly allowedPrefixes: readonly string[];
  /** A counter of writes. The list reloads whenever it changes. */
  readonly writeCount: number;
  readonly namespaces: Namespaces;
  /** Whether the URL names no place, so that the console chooses one. */
  readonly isHome: boolean;
}

export function KeyList(props: KeyListProps) {
  const { session, address, allowedPrefixes, writeCount } = props;
  const { kv } = session;
  /** The stack of pages that the user has paged to. Empty on the first page. */
  const [pageStarts, setPageStarts] = useState<readonly PageStart[]>([]);
  const listing = useLoaded(
    async (): Promise<Page> =>
      allowedPrefixes.length > 0
        ? { folders: allowedPrefixes, entries: [], hasDetails: false, next: undefined }
        : pageOf(session, address, pageStarts.at(-1)),
    [kv, pageStarts, writeCount, JSON.stringify(allowedPrefixes)],
  );
  const counts = useCounts(kv.namespace(address.namespace), listing.value?.folders);
  const selection = useSelection(listing.value?.entries ?? []);
  const { selected, select } = selection;
  const hasShownKeys = useRef(false);
  // A cursor would go on showing the keys as they were before a write.
  const leaveCursor = (): void => {
    if (pageStarts.at(-1)?.kind === 'cursor') setPageStarts([]);
  };
  useEffect(leaveCursor, [writeCount]);
  const reload = (): void => {
    leaveCursor();
    listing.reload();
  };
  useEffect(() => select([]), [pageStarts]);
  if (listing.error !== undefined) return <ErrorNotice of={listing.error} />;
  if (listing.value === undefined) return <p class="faint">Loading.</p>;
  const { folders, entries, next: nextPageStart } = listing.value;
  const isEmpty = folders.length + entries.length === 0;
  const isPaged = pageStarts.length > 0 || nextPageStart !== undefined;
  hasShownKeys.current ||= !isEmpty;
  const onDeleted = (): void => {
    const isOpenKeyDeleted = selected.some(({ key }) => key === address.key);
    if (isOpenKeyDeleted) location.hash = linkTo({ ...address, key: undefined });
    select([]);
    reload();
  };
  return (
    <>
      {isEmpty ? (
        <NoKeys
          session={session}
          address={address}
          namespaces={props.namespaces}
          opensFirst={props.isHome && !hasShownKeys.current}
        />
      ) : (
        <>
          {allowedPrefixes.length === 0 && <Order address={address} page={listing.value} />}
          <KeyTable
            key={pageStarts.length}
            page={listing.value}
            parent={folderOf(address.prefix, address.separator)}
            linkOf={(to) => linkTo({ ...address, ...to })}
            openKey={address.key}
            counts={counts}
            selection={selection}
          />
        </>
      )}
      <SelectionActions
        session={session}
        namespace={address.namespace}
        selected={selected}
        onDeleted={onDeleted}
        onConflict={reload}
      />
      <p class="row">
        {pageStarts.length > 0 && (
          <button onClick={() => setPageStarts(pageStarts.slice(0, -1))}>Previous page</button>
        )}
        {nextPageStart !== undefined && (
          <button
            onClick={() => {
              const isAlreadyLoading = nextPageStart === pageStarts.at(-1);
              if (!isAlreadyLoading) setPageStarts([...pageStarts, nextPageStart]);
            }}
          >
            Next page
          </button>
        )}
        {isPaged && <span class="faint">Page {formatCount(pageStarts.length + 1)}</span>}
      </p>
    </>
  );
}

/** Says how the keys are sorted, and links to the other order. */
function Order({ address, page }: { address: Address; page: Page }) {
  const isByName = address.order === undefined;
  return (
    <p class="order faint">
      {isByName ? 'Sorted by name.' : describeNewestFirst(page)}{' '}
      <a href={linkTo({ ...address, order: isByName ? 'newest' : undefined })}>
        {isByName ? 'Newest first' : 'Sort by name'}
      </a>
    </p>
  );
}

function describeNewestFirst({ index, isByName }: Page): string {
  if (index !== undefined)
    return `Sorted by creation, with the keys of subfolders (index ${index}).`;
  return isByName
    ? 'Still sorted by name. Newest first needs the right to read, and in a large folder an index on create_revision and cluster:read.'
    : 'Sorted by last write.';
}

/** Counts the keys of each folder, one folder at a time, because a count reads all keys of its folder. */
function useCounts(kv: KvClient, folders: readonly string[] | undefined) {
  const [counts, setCounts] = useState<ReadonlyMap<string, string>>(new Map());
  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    const countAll = async (): Promise<void> => {
      for (const folder of folders ?? []) {
        const countLabel = await kv.count(folder, { signal, timeout: '60s' }).then(
          (amount) => plural(amount, 'key'),
          () => 'unknown',
        );
        if (signal.aborted) return;
        setCounts((before) => new Map(before).set(folder, countLabel));
      }
    };
    countAll().catch(reportError);
    return () => controller.abort();
  }, [folders]);
  return counts;
}
