/** Lists one page of a folder: first its subfolders with their key counts, then its keys. */
import type { Entry, KvClient } from '@kvstore/client';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { ErrorNotice } from '../parts/controls.tsx';
import { formatBytes, formatCount, plural, timeLeft } from '../parts/format.ts';
import { useLoaded } from '../parts/hooks.ts';
import type { Session } from '../session.ts';
import { type Address, folderOf, linkTo } from './address.ts';
import { valueTableOf } from './columns.ts';
import { type Page, pageOf } from './listing.ts';
import { SelectionActions, useSelection } from './selection.tsx';
import { ValueCells, ValueHeadings } from './value-cells.tsx';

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
}

const ICONS = {
  folder: 'M1.5 3h4.5l1.5 2h7v8h-13z',
  file: 'M3.5 1.5h6l3 3v10h-9zM9.5 1.5v3h3',
};

export function KeyList({ session, address, allowedPrefixes, writeCount }: KeyListProps) {
  const { kv } = session;
  /**
   * The stack of pages that the user has paged to, each identified by its first key or folder name.
   * Empty on the first page.
   */
  const [pageStarts, setPageStarts] = useState<readonly string[]>([]);
  const listing = useLoaded(
    async () =>
      allowedPrefixes.length > 0
        ? { folders: allowedPrefixes, entries: [], hasDetails: false, next: undefined }
        : pageOf(kv, address, pageStarts.at(-1) ?? ''),
    [kv, pageStarts, writeCount, JSON.stringify(allowedPrefixes)],
  );
  const counts = useCounts(kv.namespace(address.namespace), listing.value?.folders);
  const { selected, select, toggle } = useSelection(listing.value?.entries ?? []);
  useEffect(() => select([]), [pageStarts]);
  const values = useValueTable(listing.value, address);
  const listElement = useRef<HTMLDivElement>(null);
  // Scroll when another key is opened, and when the listing first appears.
  useEffect(() => scrollToOpenKey(listElement.current), [address.key, listing.value === undefined]);
  if (listing.error !== undefined) return <ErrorNotice of={listing.error} />;
  if (listing.value === undefined) return <p class="faint">Loading.</p>;
  const { folders, entries, hasDetails, next: nextPageStart } = listing.value;
  const parent = folderOf(address.prefix, address.separator);
  const isAllSelected = selected.length === entries.length;
  const onDeleted = (): void => {
    const isOpenKeyDeleted = selected.some(({ key }) => key === address.key);
    if (isOpenKeyDeleted) location.hash = linkTo({ ...address, key: undefined });
    select([]);
    listing.reload();
  };
  const isOpenKey = (key: string | undefined): boolean => key !== undefined && key === address.key;
  const nameCell = (icon: keyof typeof ICONS, fullName: string, to: Partial<Address>) => (
    <td class="name">
      <a class="key" href={linkTo({ ...address, ...to })} aria-current={isOpenKey(to.key)}>
        <svg class={icon} viewBox="0 0 16 16" aria-hidden="true">
          <path d={ICONS[icon]} />
        </svg>
        {fullName.slice(parent.length) || fullName}
      </a>
    </td>
  );
  return (
    <>
      {folders.length + entries.length === 0 ? (
        <p class="faint">No keys here.</p>
      ) : (
        <div class="keys" ref={listElement} key={pageStarts.at(-1)}>
          <table class={values && 'values'}>
            <thead>
              <tr>
                <th>
                  {entries.length > 0 && (
                    <input
                      type="checkbox"
                      aria-label="Select all keys of this page"
                      checked={isAllSelected}
                      indeterminate={selected.length > 0 && !isAllSelected}
                      onChange={() => select(isAllSelected ? [] : entries)}
                    />
                  )}
                </th>
                <th>Name</th>
                {values && <ValueHeadings of={values} />}
                <th class="number">Size</th>
                <th>Type</th>
                <th class="number">TTL</th>
              </tr>
            </thead>
            <tbody>
              {folders.map((folder) => (
                <tr key={`folder ${folder}`}>
                  <td />
                  {nameCell('folder', folder, { prefix: folder, key: undefined })}
                  {values && <ValueCells of={values} />}
                  <td class="number">{counts.get(folder) ?? '…'}</td>
                  <td>folder</td>
                  <td />
                </tr>
              ))}
              {entries.map((entry, at) => (
                <tr key={`key ${entry.key}`}>
                  <td>
                    <input
                      type="checkbox"
                      aria-label={`Select ${entry.key}`}
                      checked={selected.includes(entry)}
                      onClick={({ shiftKey }) => toggle(entry, shiftKey)}
                    />
                  </td>
                  {nameCell('file', entry.key, { key: entry.key })}
                  {values && <ValueCells of={values} row={values.rows[at]} />}
                  {hasDetails ? <Details of={entry} /> : <td colSpan={3} />}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
      <SelectionActions
        session={session}
        namespace={address.namespace}
        selected={selected}
        onDeleted={onDeleted}
        onConflict={listing.reload}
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
        {(pageStarts.length > 0 || nextPageStart) && (
          <span class="faint">Page {formatCount(pageStarts.length + 1)}</span>
        )}
      </p>
    </>
  );
}

/** Undefined if the page has no values, or if the editor of an open key takes their room. */
function useValueTable(page: Page | undefined, { key: openKey }: Address) {
  const isShown = page?.hasDetails === true && page.entries.length > 0 && openKey === undefined;
  return useMemo(() => (isShown ? valueTableOf(page.entries) : undefined), [page, isShown]);
}

/** Why not `scrollIntoView`: it would scroll the page, too. */
function scrollToOpenKey(listElement: HTMLElement | null): void {
  const row = listElement?.querySelector('[aria-current=true]')?.closest('tr');
  if (!listElement || !row) return;
  const top = row.offsetTop - listElement.scrollTop;
  const isVisible = top >= 0 && top + row.offsetHeight <= listElement.clientHeight;
  if (!isVisible) listElement.scrollTop = row.offsetTop - listElement.clientHeight / 2;
}

function Details({ of: { size, contentType, lease, expiresAt } }: { of: Entry }) {
  // Strip the main type, an `x-` prefix, a `+` suffix and parameters: `image/svg+xml` becomes
  // `svg`.
  const subtype = contentType.replace(/^[^/]*\/(x-)?|[;+].*/g, '');
  const shortNames = { plain: 'text', 'octet-stream': 'bytes', 'www-form-urlencoded': 'form' };
  return (
    <>
      <td class="number">{formatBytes(size)}</td>
      <td class="type" title={contentType}>
        {Object.hasOwn(shortNames, subtype)
          ? shortNames[subtype as keyof typeof shortNames]
          : subtype}
      </td>
      <td class="number">{lease ? 'lease' : timeLeft(expiresAt)}</td>
    </>
  );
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
