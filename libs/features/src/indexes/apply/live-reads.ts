/**
 * Runs the storage queries behind live queries. A live query watches the keys that match a query on
 * an index.
 *
 * An index can be deleted and built again under the same name, so each query names the build that
 * it expects. If that build no longer exists, the result is just the byte 0. Otherwise the result
 * begins with the byte 1. The result formats are in the state machine's `formats/live-query.ts`.
 *
 * In this file, a term is the encoded value of the indexed fields, and `slice` is the work budget
 * of one page.
 */
import {
  type ChangeFilter,
  type ChangeSource,
  decodeRecord,
  type IndexBuild,
  type IndexChangesQuery,
  type IndexTermsQuery,
  type KeyVersion,
  newestVersionKey,
  type QueryRun,
  RESULT_BYTES_MAX,
  runChanges,
  setRevision,
  type Slice,
  surveyKeys,
  type TermRange,
  type TrackedStore,
  versionPrefixLength,
} from '@kvstore/state-machine';
import { compareBytes, equalBytes, type Revision, sharesPrefix } from '@kvstore/std';
import { bytesToMapKey } from './index-refusals.ts';
import { keysEverIn } from './index-rows.ts';
import type { Index } from './index-state.ts';
import type { IndexTable } from './index-table.ts';
import { readSteps } from './match-walk.ts';

/**
 * `changeFilter` tests this many changes directly, by reading the key's old and new value. Beyond
 * that, it is cheaper to read the candidate keys from the index once, and to skip all other keys.
 */
const DIRECT_CHANGES = 8;
const CANDIDATE_ROWS_MAX = 512;
/** The candidates are surveyed once a page has passed over this many changes for each of them. */
const STEPS_PER_CANDIDATE = 2;

/**
 * Writes a page of the changes whose key had a term in the range `query.terms` before or after the
 * change.
 */
export function runIndexChanges(
  source: ChangeSource & { readonly store: TrackedStore },
  table: IndexTable,
  query: IndexChangesQuery,
  { at, slice, writer }: QueryRun,
): void {
  const index = findBuild(table, query.build);
  writer.u8(index === undefined ? 0 : 1);
  if (index === undefined) return;
  runChanges(
    source,
    query.changes,
    at.revision,
    slice,
    writer,
    changeFilter(source.store, index, query.terms, slice),
  );
}

/** Writes the terms of each key version in `query.versions`, for as many versions as fit in one page. */
export function runIndexTerms(
  store: TrackedStore,
  table: IndexTable,
  query: IndexTermsQuery,
  { slice, writer }: QueryRun,
): void {
  const index = findBuild(table, query.build);
  writer.u8(index === undefined ? 0 : 1);
  if (index === undefined) return;
  const countAt = writer.length;
  writer.u32(0);
  let count = 0;
  let room = RESULT_BYTES_MAX;
  for (const version of query.versions) {
    if (slice.isSpent) break;
    const terms = termsAt(store, index, version, slice);
    // The count of terms and the length of each term take 2 bytes each. The terms of one key take
    // less than 200 KiB, so the first key always fits.
    room -= terms.reduce((bytes, term) => bytes + 2 + term.length, 2);
    if (room < 0) break;
    writer.u16(terms.length);
    for (const term of terms) writer.bytes16(term);
    count += 1;
    slice.recordProgress();
  }
  writer.patchU32(countAt, count);
}

function findBuild(
  table: IndexTable,
  { namespace, name, body, readyAt }: IndexBuild,
): Index | undefined {
  const index = table.find(namespace, name);
  if (index?.state.phase !== 'ready') return undefined;
  return index.state.readyAt === readyAt && equalBytes(index.body, body) ? index : undefined;
}

/** Selects the changes whose key had a term in `range` just before or after. */
function changeFilter(
  store: TrackedStore,
  index: Index,
  range: TermRange,
  slice: Slice,
): ChangeFilter {
  const isInRange = (term: Uint8Array): boolean =>
    compareBytes(term, range.from) >= 0 && compareBytes(term, range.to) < 0;
  const hadTermInRange = (key: Uint8Array, revision: Revision): boolean =>
    termsAt(store, index, { key, revision }, slice).some(isInRange);
  let examined = 0;
  let candidates: ReadonlyMap<string, Uint8Array> | undefined;
  const selects = (key: Uint8Array, revision: Revision): boolean => {
    const shouldLoadCandidates = examined === DIRECT_CHANGES;
    examined += 1;
    if (shouldLoadCandidates) {
      // The candidates are the keys that had a term in the range at any readable revision. `keys`
      // is undefined if the range has too many rows, and every change is then tested directly.
      const keys = keysEverIn(store, index.rowNamespace, range, CANDIDATE_ROWS_MAX);
      candidates = keys && new Map(keys.map((each) => [bytesToMapKey(each), each]));
    }
    if (candidates?.has(bytesToMapKey(key)) === false) return false;
    return hadTermInRange(key, revision) || hadTermInRange(key, (revision - 1) as Revision);
  };
  return {
    selects,
    survey: (request) =>
      candidates !== undefined && candidates.size * STEPS_PER_CANDIDATE <= request.steps
        ? surveyKeys(store, index.namespace, [...candidates.values()], request)
        : undefined,
  };
}

/**
 * Computes the terms that a key had at `revision`, from its newest version at or before that
 * revision. Charges the work to `slice`.
 */
function termsAt(
  store: TrackedStore,
  index: Index,
  { key, revision }: KeyVersion,
  slice: Slice,
): readonly Uint8Array[] {
  const { prefix } = index.spec;
  if (!sharesPrefix(key, prefix, prefix.length)) return [];
  const lookupKey = newestVersionKey(index.namespace, key);
  setRevision(lookupKey, revision);
  const stored = store.newest(lookupKey, versionPrefixLength(lookupKey));
  const terms = stored === undefined ? [] : index.termReader.termsOfRecord(decodeRecord(stored));
  slice.spend(readSteps(stored?.length ?? 0) + terms.length);
  return terms;
}
