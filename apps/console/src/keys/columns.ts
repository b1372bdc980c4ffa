/**
 * Lays out the values of one page of keys as a table, with a column for each JSON field that the
 * keys share. It uses only what the listing returned, which leaves out large values.
 */
import type { Entry } from '@kvstore/client';
import { isText, previewOf, shortened } from './editable.ts';
import { membersOf } from './formats.ts';

export interface Cell {
  readonly text: string;
  /** False for a string, so that `"1"` and `1` can look different. */
  readonly isLiteral: boolean;
}

export interface ValueRow {
  /** One for each column, undefined if the field is missing. Empty if the value has none of them. */
  readonly cells: readonly (Cell | undefined)[];
  /** A preview of what the cells do not show. */
  readonly rest: string;
}

export interface ValueTable {
  readonly columns: readonly string[];
  /** In the order of the entries. */
  readonly rows: readonly ValueRow[];
}

type Members = ReadonlyMap<string, string>;

const COLUMNS_MAX = 8;

export function valueTableOf(entries: readonly Entry[]): ValueTable {
  const objects = entries.map((entry) => (isText(entry) ? membersOf(entry.text()) : undefined));
  const columns = sharedFields(objects);
  const rows = entries.map((entry, at): ValueRow => {
    const members = objects[at];
    if (members === undefined) return { cells: [], rest: previewOf(entry) };
    const others = [...members].filter(([name]) => !columns.includes(name));
    const rest = others.map(([name, json]) => `${name}: ${json}`).join(', ');
    if (others.length === members.size) return { cells: [], rest: shortened(rest || '{}') };
    return { cells: columns.map((name) => cellOf(members.get(name))), rest: shortened(rest) };
  });
  return { columns, rows };
}

/** The fields that at least half of the values have, in the order in which they first appear. */
function sharedFields(objects: readonly (Members | undefined)[]): string[] {
  const counts = new Map<string, number>();
  for (const members of objects)
    for (const name of members?.keys() ?? []) counts.set(name, (counts.get(name) ?? 0) + 1);
  return [...counts]
    .filter(([, count]) => 2 * count >= objects.length)
    .slice(0, COLUMNS_MAX)
    .map(([name]) => name);
}

function cellOf(json: string | undefined): Cell | undefined {
  if (json === undefined) return undefined;
  // An empty string keeps its quotes, or it would look like a missing field.
  const isLiteral = !json.startsWith('"') || json === '""';
  return { text: shortened(isLiteral ? json : (JSON.parse(json) as string)), isLiteral };
}
