/**
 * The query for the versions of one key, including its removals, newest first.
 *
 *   result: u64 oldest · u32 count · that many u32+record · u64 resume below (0: last page)
 *           · attributions
 */
import {
  type ByteReader,
  ByteWriter,
  constant,
  Field,
  type Revision,
  struct,
  type ValueOf,
  zeroAsNone,
} from '@kvstore/std';
import { ownAttribution, writeAttribution } from '../authors/attribution.ts';
import { Attributions, AttributionsWriter, itemCountOf } from '../authors/attributions.ts';
import { lookUpAttribution } from '../authors/change-value.ts';
import { AUTHORS_LEVEL } from '../feature-level.ts';
import { restoreRevisionOf } from '../restore/restored-records.ts';
import type { SystemState } from '../system-state.ts';
import { isKey, isNamespace } from '../command-validity.ts';
import { type LazyRecord, recordOfPair } from '../records/lazy-record.ts';
import { newestVersionKey, setRevision } from '../keys/ordered-keys.ts';
import type { OrderedStore } from '../keys/ordered-store.ts';
import { readModRevision, readRecord32, type StoredRecord } from '../records/stored-record.ts';
import { RESULT_BYTES_MAX } from './result.ts';
import type { Slice } from './slice.ts';

export type HistoryQuery = ValueOf<typeof HISTORY_QUERY>;
export const HISTORY_QUERY = struct({
  kind: constant('history'),
  namespace: Field.text8,
  key: Field.bytes16,
  /**
   * Only versions below this revision are returned, or all versions if undefined. Later pages pass
   * the previous page's `resumeBelow`.
   */
  below: zeroAsNone(Field.revision),
  /**
   * The maximum number of versions in a page, at least 1. A page may have fewer even if more
   * follow.
   */
  limit: Field.u32,
  /**
   * The byte limit for the records in a page. The first one always fits. `RESULT_BYTES_MAX` applies
   * in any case.
   */
  bytesMax: Field.u32,
});

export interface HistoryResult {
  /**
   * History is kept from this revision on, including the version that was current at this revision.
   */
  readonly oldest: Revision;
  readonly versions: readonly StoredRecord[];
  /** `below` of the next page. Undefined on the last page. */
  readonly resumeBelow: Revision | undefined;
  /** Removed for a caller who may not see them. */
  readonly attributions?: Attributions | undefined;
}

const LENGTH_PREFIX_BYTES = 4;

export function readHistoryResult(reader: ByteReader): HistoryResult {
  const oldest = reader.u64() as Revision;
  const count = reader.u32();
  return {
    oldest,
    versions: reader.list(itemCountOf(count), readRecord32),
    resumeBelow: (reader.u64() || undefined) as Revision | undefined,
    attributions: new Attributions(reader, count),
  };
}

/** Runs the query, and appends the encoded result to `writer`. `slice` is the page's work budget. */
export function runHistory(
  store: OrderedStore,
  query: HistoryQuery,
  { watermark: oldest, featureLevel }: SystemState,
  slice: Slice,
  writer: ByteWriter,
): void {
  writer.u64(oldest);
  const countAt = writer.length;
  // A placeholder for the count, which is filled in below.
  writer.u32(0);
  let count = 0;
  let resumeBelow = 0;
  let bytes = 0;
  const attributions = new AttributionsWriter();
  for (const { revision, record } of keptVersions(store, query, oldest)) {
    const attribution =
      featureLevel < AUTHORS_LEVEL ? undefined : attributionOf(store, revision, oldest);
    bytes += LENGTH_PREFIX_BYTES + record.length + AttributionsWriter.bytesOf(attribution);
    const exceedsBytesMax = bytes > Math.min(query.bytesMax, RESULT_BYTES_MAX);
    const isAtLimit = count >= Math.max(1, query.limit);
    const hasNoRoom = exceedsBytesMax && count > 0;
    if (isAtLimit || slice.isSpent || hasNoRoom) {
      // The bound is exclusive, and the next page must begin with this version.
      resumeBelow = revision + 1;
      break;
    }
    writer.bytes32(record.whole);
    attributions.add(revision, attribution);
    count += 1;
    slice.spend(1);
    slice.recordProgress();
  }
  writer.u64(resumeBelow);
  attributions.finish(writer, countAt, count);
}

/**
 * The version that was current at `oldest` has outlived its change, which only some replicas still
 * store. Its author is known only if it was written by a restore from files.
 */
function attributionOf(
  store: OrderedStore,
  revision: Revision,
  oldest: Revision,
): Uint8Array | undefined {
  if (revision > oldest) return lookUpAttribution(store, revision);
  if (revision !== restoreRevisionOf(store)) return undefined;
  const writer = new ByteWriter();
  writeAttribution(writer, ownAttribution('restore'));
  return writer.finish();
}

/**
 * Yields the key's retained versions, newest first. Versions that are no longer retained are
 * skipped even if they are still stored. Replicas drop them at different times, and must all give
 * the same answer.
 */
function* keptVersions(
  store: OrderedStore,
  { namespace, key, below }: HistoryQuery,
  oldest: Revision,
): Generator<{ readonly revision: Revision; readonly record: LazyRecord }> {
  if (!isNamespace(namespace) || !isKey(key)) return;
  const from = newestVersionKey(namespace, key);
  const to = from.slice();
  // Versions sort newest first, so revision 0 comes after all versions of the key.
  setRevision(to, 0 as Revision);
  // Never start the scan below `oldest`, because the loop stops at the first version at or below
  // it. With versions at 9 and 4, `oldest` 10 and `below` 6, a scan from 5 would miss version 9,
  // and take version 4 for the one that was current at `oldest`.
  if (below !== undefined) setRevision(from, Math.max(below - 1, oldest) as Revision);
  const cursor = store.cursor({ from, to });
  try {
    for (let pair = cursor.next(0); pair !== undefined; pair = cursor.next(0)) {
      const record = recordOfPair(pair);
      // Read the revision from the record. After a restore, the record has the revision of the
      // restore, while its store key still has the old one.
      const revision = readModRevision(record.head);
      const isBelowBound = below === undefined || revision < below;
      // The version that was current at `oldest` is retained only if it is a value, not a removal.
      if (isBelowBound && (revision > oldest || record.isValue)) yield { revision, record };
      if (revision <= oldest) return;
    }
  } finally {
    cursor.close();
  }
}
