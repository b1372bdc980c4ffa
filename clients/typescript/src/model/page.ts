/** One page of a listing or of an index query, for programs that handle pagination themselves. */
import { checkObject, rule } from './checks.ts';
import type { JsonEntry } from './entry.ts';
import type { ListOptions } from './options.ts';

export interface Page<Item> {
  /** May hold fewer items than the limit, or none, even if more pages follow. */
  readonly items: Item[];
  /** Pass this as `cursor` to get the next page. Undefined on the last page. */
  readonly nextCursor: string | undefined;
  /** All pages show the store at this revision. */
  readonly revision: number;
}

export interface PageOptions extends ListOptions {
  /** The maximum number of items in the page: 1 to 1,000, by default 100. */
  readonly limit?: number;
}

/** A page as the store sends it. */
export interface JsonPage extends Omit<Page<never>, 'items'> {
  readonly entries: readonly JsonEntry[];
}

export const PAGE_MAX = 1_000;

const checkLimit = rule(
  `1 to ${PAGE_MAX} for a page`,
  (value) => Number(value) >= 1 && Number(value) <= PAGE_MAX,
);

/** Reads only the first page that `pages` yields, and converts its entries with `itemOf`. */
export async function readPage<Item>(
  pages: (options: PageOptions) => AsyncGenerator<JsonPage, void>,
  options: PageOptions,
  itemOf: (json: JsonEntry) => Item | Promise<Item>,
): Promise<Page<Item>> {
  checkObject(options, 'options');
  const { limit = 100 } = options;
  checkLimit(limit, 'limit');
  const first = await pages({ ...options, limit }).next();
  if (first.done === true) return { items: [], nextCursor: undefined, revision: 0 };
  const { entries, nextCursor, revision } = first.value;
  const items: Item[] = [];
  for (const json of entries) items.push(await itemOf(json));
  return { items, nextCursor, revision };
}
