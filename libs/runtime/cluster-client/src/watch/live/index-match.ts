/**
 * The filter of a live query (a watch on the result of an index query), and the conversion of
 * changes into its events.
 */
import {
  type Change,
  type IndexBuild,
  type IndexQuery,
  type StoredRecord,
  type TermRange,
  writtenAt,
} from '@kvstore/state-machine';
import { compareBytes } from '@kvstore/std';
import type { WatchedChange } from '../watched-revision.ts';

export interface WatchedIndex {
  /** A string that identifies `build`, and the order of `termsOf`. */
  readonly id: string;
  readonly build: IndexBuild;
  /** The index covers the keys with this prefix. */
  readonly prefix: Uint8Array;
  /**
   * Returns the record's terms (its indexed values) in the order in which the query reaches them. A
   * tombstone has none.
   */
  termsOf(record: StoredRecord): readonly Uint8Array[];
}

export interface IndexMatch {
  readonly index: WatchedIndex;
  /** A key matches if one of its terms is in this range. */
  readonly terms: TermRange;
  /** The index query with the same result, for snapshots. */
  readonly query: IndexQuery;
}

/**
 * Converts a change to a live query's event: a put if the key now matches, and otherwise a removal.
 * The key must have matched before the change or after it.
 */
export function matchedChange(
  { index, terms: { from, to } }: IndexMatch,
  change: Change,
): WatchedChange {
  const first = index
    .termsOf(change.record)
    .find((term) => compareBytes(term, from) >= 0 && compareBytes(term, to) < 0);
  return first === undefined ? removalFromResult(change) : putInResult(change, first);
}

/**
 * Returns the put event for a key in the result. `term` is the key's first matching term, and
 * becomes the event's sort key, `order`.
 */
export function putInResult({ namespace, key, record }: Change, term: Uint8Array): WatchedChange {
  return { namespace, key, record, order: Buffer.from(term).toString('hex') };
}

/**
 * The event for a key that has left the result. If the key still exists, the event is a tombstone
 * marked `left`, without the new value.
 */
export function removalFromResult(change: Change): WatchedChange {
  const { namespace, key, record } = change;
  if (record.kind === 'tombstone') return change;
  const { modRevision } = record;
  return {
    namespace,
    key,
    record: { kind: 'tombstone', cause: 'delete', modRevision, removedAt: writtenAt(record) },
    left: true,
  };
}
