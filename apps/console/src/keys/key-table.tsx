/** The table of keys that both a folder and the result of an index are shown in. */
import type { Entry } from '@kvstore/client';
import { useEffect, useMemo, useRef } from 'preact/hooks';
import { formatBytes, formatTime, timeLeft } from '../parts/format.ts';
import type { Address } from './address.ts';
import { type ValueTable, valueTableOf } from './columns.ts';
import type { Page } from './listing.ts';
import type { Selection } from './selection.tsx';
import { ValueCells, ValueHeadings } from './value-cells.tsx';

interface KeyTableProps {
  readonly page: Pick<Page, 'folders' | 'entries' | 'hasDetails'>;
  readonly linkOf: (to: Partial<Address>) => string;
  /** The start of all names, which is not shown. */
  readonly parent?: string;
  /** Its editor takes the room of the values and times. */
  readonly openKey?: string | undefined;
  /** The label of each folder's size. */
  readonly counts?: ReadonlyMap<string, string>;
  /** Without it, the keys have no checkboxes. */
  readonly selection?: Selection;
}

/** A narrow window scrolls rather than make a column narrower than this many characters. */
const UNCUT_LENGTH = 12;

const ICONS = {
  folder: 'M1.5 3h4.5l1.5 2h7v8h-13z',
  file: 'M3.5 1.5h6l3 3v10h-9zM9.5 1.5v3h3',
};

export function KeyTable({ page, linkOf, parent = '', openKey, counts, selection }: KeyTableProps) {
  const { folders, entries, hasDetails } = page;
  const showsValues = hasDetails && entries.length > 0 && openKey === undefined;
  const values = useMemo(
    () => (showsValues ? valueTableOf(entries) : undefined),
    [entries, showsValues],
  );
  const listElement = useRef<HTMLDivElement>(null);
  useEffect(() => scrollToOpenKey(listElement.current), [openKey]);
  const nameCell = (icon: keyof typeof ICONS, fullName: string, to: Partial<Address>) => (
    <td class="name">
      <a class="key" href={linkOf(to)} aria-current={icon === 'file' && fullName === openKey}>
        <svg class={icon} viewBox="0 0 16 16" aria-hidden="true">
          <path d={ICONS[icon]} />
        </svg>
        {fullName.slice(parent.length) || fullName}
      </a>
    </td>
  );
  return (
    <div class="keys" ref={listElement}>
      <table class={values && 'values'} style={{ gridTemplateColumns: values && tracksOf(values) }}>
        <thead>
          <tr>
            <th>{selection && entries.length > 0 && <SelectAll of={entries} in={selection} />}</th>
            <th>Name</th>
            {values && <ValueHeadings of={values} />}
            {values && <th>Written</th>}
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
              {values && <td />}
              <td class="number">{counts?.get(folder) ?? '…'}</td>
              <td>folder</td>
              <td />
            </tr>
          ))}
          {entries.map((entry, at) => (
            <tr key={`key ${entry.key}`}>
              <td>
                {selection && (
                  <input
                    type="checkbox"
                    aria-label={`Select ${entry.key}`}
                    checked={selection.selected.includes(entry)}
                    onClick={({ shiftKey }) => selection.toggle(entry, shiftKey)}
                  />
                )}
              </td>
              {nameCell('file', entry.key, { key: entry.key })}
              {values && <ValueCells of={values} row={values.rows[at]} />}
              {values && <td class="number">{formatTime(entry.updatedAt)}</td>}
              {hasDetails ? <Details of={entry} /> : <td colSpan={3} />}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

/**
 * The widths of the columns. Short fields get what they need, and long ones share the remaining
 * width, so a text is cut only when the row is full.
 */
function tracksOf({ columns, rows }: ValueTable): string {
  const fields = columns.map((name, at) => {
    const longest = Math.max(name.length, ...rows.map(({ cells }) => cells[at]?.text.length ?? 0));
    return `minmax(calc(${Math.min(longest, UNCUT_LENGTH)}ch + 1rem), max-content)`;
  });
  return `max-content max-content ${fields.join(' ')} auto repeat(4, max-content)`;
}

function SelectAll({
  of: entries,
  in: { selected, select },
}: {
  of: readonly Entry[];
  in: Selection;
}) {
  const isAllSelected = selected.length === entries.length;
  return (
    <input
      type="checkbox"
      aria-label="Select all keys of this page"
      checked={isAllSelected}
      indeterminate={selected.length > 0 && !isAllSelected}
      onChange={() => select(isAllSelected ? [] : entries)}
    />
  );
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
