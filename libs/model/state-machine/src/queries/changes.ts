/**
 * The changes to the keys of a range, in order of revision. Watches are built on this query. To
 * catch up, to follow new changes and to continue at another storage, a client sends the same query
 * with the position from the last answer.
 *
 * The query scans the change log: a part of the store that lists, for each revision, the identities
 * of the keys that it changed. An identity is a namespace and a key, encoded together.
 *
 *   query:    u8+namespace · u16+from · u16+to · u8 flag · position (if the flag is 1) · u32 bytesMax
 *   result:   u32 count · count × (u16+identity · u32+stored record) · position
 *   position: u64 revision · u32 number of that revision's changes that were already read
 */
import {
  assert,
  type ByteReader,
  type ByteWriter,
  compareBytes,
  decodeUtf8,
  encodeUtf8,
  type Revision,
} from '@kvstore/std';
import { type LazyRecord, lookUpRecord } from '../lazy-record.ts';
import {
  CHANGES_END,
  changeKey,
  decodeChangeKey,
  decodeIdentity,
  identityOf,
  namespaceEnd,
  newestVersionKey,
  newestVersionKeyOf,
  RESERVED_START,
  setRevision,
} from '../ordered-keys.ts';
import type { OrderedStore } from '../ordered-store.ts';
import { readRecord32, type StoredRecord } from '../stored-record.ts';
import type { SystemState } from '../system-state.ts';
import type { Unreadable } from './read-point.ts';
import { RESULT_BYTES_MAX } from './result.ts';
import type { Slice } from './slice.ts';

export interface ChangesQuery {
  readonly kind: 'changes';
  /** Empty selects the keys of all user namespaces, and the other bounds are then ignored. */
  readonly namespace: string;
  /** Inclusive lower bound. Empty means no bound. */
  readonly from: Uint8Array;
  /** Exclusive upper bound. Undefined or empty means no bound. */
  readonly to: Uint8Array | undefined;
  /** The position to read from. If undefined, the answer has no changes, only the current position. */
  readonly at: ChangePosition | undefined;
  /**
   * The byte limit for keys and records. The limit is capped at `RESULT_BYTES_MAX`. The first
   * change is returned even if it exceeds the limit.
   */
  readonly bytesMax: number;
}

/**
 * A position between two changes: after all lower revisions, and after `taken` changes of this one.
 */
export interface ChangePosition {
  readonly revision: Revision;
  readonly taken: number;
}

export interface Change {
  readonly namespace: string;
  readonly key: Uint8Array;
  /** The record's `modRevision` is the revision of the change. */
  readonly record: StoredRecord;
}

export interface ChangesResult {
  /** Where the next query continues. No earlier change is missing. */
  readonly next: ChangePosition;
  readonly changes: readonly Change[];
}

/** The bytes that a change adds to a result besides its key and record: their two length prefixes. */
const CHANGE_OVERHEAD_BYTES = 6;
const NO_BOUND = new Uint8Array(0);

export function writeChangesQuery(writer: ByteWriter, query: ChangesQuery): void {
  writer
    .bytes8(encodeUtf8(query.namespace))
    .bytes16(query.from)
    .bytes16(query.to ?? NO_BOUND)
    .u8(query.at === undefined ? 0 : 1);
  if (query.at !== undefined) writePosition(writer, query.at);
  writer.u32(query.bytesMax);
}

export function readChangesQuery(reader: ByteReader): ChangesQuery {
  const namespace = decodeUtf8(reader.bytes8());
  const from = reader.bytes16();
  const to = reader.bytes16();
  return {
    kind: 'changes',
    namespace,
    from,
    to: to.length === 0 ? undefined : to,
    at: reader.flag() ? readPosition(reader) : undefined,
    bytesMax: reader.u32(),
  };
}

function writePosition(writer: ByteWriter, { revision, taken }: ChangePosition): void {
  writer.u64(revision).u32(taken);
}

function readPosition(reader: ByteReader): ChangePosition {
  return { revision: reader.u64() as Revision, taken: reader.u32() };
}

export function readChangesResult(reader: ByteReader): ChangesResult {
  const changes = reader.list(reader.u32(), () => {
    const { namespace, key } = decodeIdentity(reader.bytes16());
    return { namespace, key, record: readRecord32(reader) };
  });
  return { next: readPosition(reader), changes };
}

/** Why the changes from this position on cannot be read. Undefined if they can. */
export function unreadableChanges(
  { revision: latestRevision, watermark }: SystemState,
  startPosition: ChangePosition | undefined,
): Unreadable | undefined {
  if (startPosition === undefined) return undefined;
  // `watermark` is the oldest readable revision, and only the changes after it are sure to be kept.
  const lastSeenRevision = startPosition.revision - 1;
  if (lastSeenRevision < watermark) return { kind: 'compacted', oldest: watermark };
  return lastSeenRevision > latestRevision ? { kind: 'future' } : undefined;
}

/**
 * Runs the query, and appends the encoded result to `writer`. `slice` is the page's work budget.
 * `selects` is an additional filter on the changes.
 */
export function runChanges(
  store: OrderedStore,
  query: ChangesQuery,
  currentRevision: Revision,
  slice: Slice,
  writer: ByteWriter,
  selects?: (key: Uint8Array, revision: Revision) => boolean,
): void {
  const countOffset = writer.length;
  writer.u32(0);
  let count = 0;
  let bytes = 0;
  // Unless the page ends early, the next query continues after the current revision. A query
  // without a position also starts there, and so finds no changes.
  let next: ChangePosition = { revision: (currentRevision + 1) as Revision, taken: 0 };
  const startPosition = query.at ?? next;
  const isInRange = rangeFilterOf(query);
  const bounds = { from: changeKey(startPosition.revision, startPosition.taken), to: CHANGES_END };
  for (const { key, value: identity } of store.scan(bounds)) {
    const position = decodeChangeKey(key);
    // `isSpent` stays false until `recordProgress`, so every page moves past at least one change.
    slice.spend(1);
    if (slice.isSpent) {
      next = position;
      break;
    }
    const isSelected =
      isInRange(identity) && (selects?.(decodeIdentity(identity).key, position.revision) ?? true);
    if (isSelected) {
      const record = recordAt(store, identity, position.revision);
      bytes += CHANGE_OVERHEAD_BYTES + identity.length + record.length;
      if (bytes > Math.min(query.bytesMax, RESULT_BYTES_MAX) && count > 0) {
        next = position;
        break;
      }
      writer.bytes16(identity).bytes32(record.whole);
      count += 1;
    }
    slice.recordProgress();
  }
  writer.patchU32(countOffset, count);
  writePosition(writer, next);
}

/** Looks up the stored record of a change: the key's version at the change's revision. */
function recordAt(store: OrderedStore, identity: Uint8Array, revision: Revision): LazyRecord {
  const versionKey = newestVersionKeyOf(identity);
  setRevision(versionKey, revision);
  const record = lookUpRecord(store, versionKey);
  assert(record !== undefined, 'every change must have a stored version');
  return record;
}

/**
 * False for the reserved namespaces, which hold indexes and begin with `~`. A change there is no
 * user's write. It only records the time of a revision that was taken for work on an index.
 */
function isInUserNamespace(identity: Uint8Array): boolean {
  const tilde = RESERVED_START[1];
  return identity[0] !== tilde;
}

/**
 * Returns a test for whether a key is in the query's range. The test takes the key's identity (its
 * encoded namespace and key), which sorts like the key itself.
 */
function rangeFilterOf({ namespace, from, to }: ChangesQuery): (identity: Uint8Array) => boolean {
  if (namespace === '') return isInUserNamespace;
  const rangeStart = identityOf(newestVersionKey(namespace, from));
  const hasNoUpperBound = to === undefined || to.length === 0;
  // `subarray(1)` drops the byte that begins every version key, because identities do not have it.
  const rangeEnd = hasNoUpperBound
    ? namespaceEnd(namespace).subarray(1)
    : identityOf(newestVersionKey(namespace, to));
  return (identity) =>
    compareBytes(identity, rangeStart) >= 0 && compareBytes(identity, rangeEnd) < 0;
}
