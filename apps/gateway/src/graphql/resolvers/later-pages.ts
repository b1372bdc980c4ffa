/**
 * Keeps the later pages of a listing from putting outdated entries into a client's cache.
 *
 * Later pages are read at the first page's revision, so their entries may be outdated. Clients
 * cache entries by id, so such an entry could overwrite a newer one. To prevent that, the keys of a
 * later page are read again. An entry that has changed is marked as past, which gives it a separate
 * id.
 *
 * With the GraphQL argument `present`, every page is read at the latest revision, and needs no such
 * check.
 */
import { FailureException, Limits, refuse } from '@kvstore/contract';
import type { QueryArgs } from '../gen/arguments.ts';
import type { GraphqlContext } from '../graphql-context.ts';
import type { RequestFields } from '../messages.ts';
import { limitOf, type ListedEntry } from './connection.ts';
import { asPastVersion, readsPast } from './entry-identity.ts';

type PageArgs = QueryArgs['keys' | 'index'];
type PageRequest = RequestFields<'List'> & RequestFields<'IndexQuery'>;
type Entries = readonly ListedEntry[];
type Versions = readonly Pick<ListedEntry, 'key' | 'mod_revision'>[];

/**
 * Converts the GraphQL arguments of a paged field to those of the API request. A cursor normally
 * pins the revision of the first page. With `present`, `unpinCursor` is called to remove that
 * revision from the cursor.
 */
export function pageArguments(
  args: PageArgs,
  unpinCursor: (requestArgs: PageRequest) => string,
): PageRequest {
  const { after, present } = args;
  if (present && readsPast(args)) {
    const other = args.time ? 'time' : 'revision';
    refuse(`The arguments present and ${other} contradict each other: pass only one.`);
  }
  const requestArgs: PageRequest = { ...args, limit: limitOf(args), cursor: after };
  return present && after ? { ...requestArgs, cursor: unpinCursor(requestArgs) } : requestArgs;
}

/**
 * Returns a function that marks an entry of the page as past, unless it is the current version of
 * its key. `selected` lists the entry fields that the query selects.
 */
export async function createPastVersionMarker(
  page: { readonly entries?: Entries | null | undefined },
  args: PageArgs,
  selected: readonly string[],
  readCurrent: (keys: readonly string[]) => Promise<Versions>,
): Promise<(entry: ListedEntry) => ListedEntry> {
  // A listing at an explicit revision or time reads history, so all its entries count as past.
  if (readsPast(args)) return asPastVersion;
  const isFirstPage = !args.after;
  const isReadAtLatestRevision = isFirstPage || Boolean(args.present);
  // A mark changes only the id, so it does not matter to a query that does not select `id`.
  if (isReadAtLatestRevision || !selected.includes('id')) return (entry) => entry;
  const keys = page.entries?.map(({ key }) => key ?? '') ?? [];
  const current = keys.length === 0 ? [] : await readCurrent(keys).catch(noneIfFailed);
  const currentRevisions = new Map(current.map((entry) => [entry.key, entry.mod_revision]));
  return (entry) =>
    currentRevisions.get(entry.key) === entry.mod_revision ? entry : asPastVersion(entry);
}

/**
 * Reads the current versions of the keys on a listing page. Reads no values, and needs no further
 * permission.
 */
export async function currentVersionsInRange(
  keys: readonly string[],
  args: QueryArgs['keys'],
  context: GraphqlContext,
): Promise<Versions> {
  const [start, last] = args.reverse ? [keys.at(-1), keys[0]] : [keys[0], keys.at(-1)];
  // `end` is exclusive, so a NUL is appended to include `last`. `every: 0` turns sampling off, so
  // that all keys are listed.
  const range: RequestFields<'List'> = {
    ...args,
    start,
    end: `${last}\0`,
    every: 0,
    keysOnly: true,
    limit: Limits.batchItemsMax,
  };
  return (await context.run('List', range)).entries ?? [];
}

/** Reads the current versions of the keys on an index page, which are not adjacent. */
export async function currentVersionsOfKeys(
  keys: readonly string[],
  args: QueryArgs['index'],
  context: GraphqlContext,
): Promise<Versions> {
  return (await context.run('BatchGet', { ...args, keys })).results ?? [];
}

/**
 * Treats a failed read as finding no current versions. All entries are then marked as past, which
 * is always safe.
 */
function noneIfFailed(error: unknown): Versions {
  if (error instanceof FailureException) return [];
  throw error;
}
