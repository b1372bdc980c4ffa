/**
 * The changes to the keys of a range, in order of revision. Watches are built on this query. To
 * catch up, to follow new changes and to continue at another storage, a client sends the same query
 * with the position from the last answer.
 *
 * The query scans the change log: a part of the store that lists, for each revision, the identities
 * of the keys that it changed. An identity is a namespace and a key, encoded together. While it
 * passes over the changes of other keys, it spends as much work on a survey of its own keys
 * (`range-surveys.ts`). Once that is finished, the scan jumps from one of their revisions to the next.
 *
 *   query:    u8+namespace · u16+from · u16+to · u8 flag · position (if the flag is 1) · u32 bytesMax
 *   result:   u32 count · count × (u16+identity · u32+stored record) · position · attributions
 *   position: u64 revision · u32 number of that revision's changes that were already read
 */
import {
  assert,
  type ByteReader,
  type ByteWriter,
  compareBytes,
  decodeUtf8,
  encodeUtf8,
  layout,
  type Revision,
} from '@kvstore/std';
import { Attributions, AttributionsWriter, itemCountOf } from '../authors/attributions.ts';
import {
  attributionOfChange,
  identityOfChange,
  lookUpAttribution,
} from '../authors/change-value.ts';
import { type LazyRecord, lookUpRecord } from '../records/lazy-record.ts';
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
} from '../keys/ordered-keys.ts';
import type { KeyValue, OrderedStore } from '../keys/ordered-store.ts';
import { readRecord32, type StoredRecord } from '../records/stored-record.ts';
import type { SystemState } from '../system-state.ts';
import {
  type ChangedRevisions,
  nextOfInterest,
  type RangeSurveys,
  type SurveyRequest,
  type VersionRange,
} from './range-surveys.ts';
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
  /** Removed for a caller who may not see them. */
  readonly attributions?: Attributions | undefined;
}

export interface ChangeSource {
  readonly store: OrderedStore;
  readonly surveys: RangeSurveys;
}

/** Selects some of the changes in a query's range. */
export interface ChangeFilter {
  selects(key: Uint8Array, revision: Revision): boolean;
  /** The revisions in which it can select a change, if they can be found within the request's steps. */
  survey(request: SurveyRequest): ChangedRevisions | undefined;
}

/** The bytes that a change adds to a result besides its key and record: their two length prefixes. */
const CHANGE_OVERHEAD_BYTES = 6;
/** A page first works on a survey after passing over this many changes, and again whenever that has doubled. */
const FIRST_SURVEY_STEPS = 32;
/** A seek takes about as long as reading this many changes. */
const SEEK_STEPS = 16;
const NO_BOUND = new Uint8Array(0);

export const CHANGES_QUERY = layout({ read: readChangesQuery, write: writeChangesQuery });

function writeChangesQuery(writer: ByteWriter, query: ChangesQuery): void {
  writer
    .bytes8(encodeUtf8(query.namespace))
    .bytes16(query.from)
    .bytes16(query.to ?? NO_BOUND)
    .u8(query.at === undefined ? 0 : 1);
  if (query.at !== undefined) writePosition(writer, query.at);
  writer.u32(query.bytesMax);
}

function readChangesQuery(reader: ByteReader): ChangesQuery {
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
  const count = reader.u32();
  const changes = reader.list(itemCountOf(count), () => {
    const { namespace, key } = decodeIdentity(reader.bytes16());
    return { namespace, key, record: readRecord32(reader) };
  });
  return { next: readPosition(reader), changes, attributions: new Attributions(reader, count) };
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

/** Runs the query, and appends the encoded result to `writer`. `slice` is the page's work budget. */
export function runChanges(
  { store, surveys }: ChangeSource,
  query: ChangesQuery,
  current: Revision,
  slice: Slice,
  writer: ByteWriter,
  filter?: ChangeFilter,
): void {
  const countOffset = writer.length;
  writer.u32(0);
  let count = 0;
  let bytes = 0;
  // Unless the page ends early, the next query continues after the current revision. A query
  // without a position also starts there, and so finds no changes.
  let next: ChangePosition = { revision: (current + 1) as Revision, taken: 0 };
  const range = query.namespace === '' ? undefined : versionRangeOf(query);
  const isInRange = rangeFilterOf(query);
  const log = new ChangeLogScan(store, slice);
  const attributions = new AttributionsWriter();
  let lastAdded = 0;
  let passedOver = 0;
  let steps = FIRST_SURVEY_STEPS;
  for (const { position, value } of log.from(query.at ?? next)) {
    // `isSpent` stays false until `recordProgress`, so every page moves past at least one change.
    slice.spend(1);
    if (slice.isSpent) {
      next = position;
      break;
    }
    const { revision } = position;
    const identity = identityOfChange(value);
    if (isInRange(identity) && (filter?.selects(decodeIdentity(identity).key, revision) ?? true)) {
      const record = recordAt(store, identity, revision);
      const attribution =
        revision === lastAdded ? undefined : attributionAt(store, position, value);
      bytes += CHANGE_OVERHEAD_BYTES + identity.length + record.length;
      bytes += AttributionsWriter.bytesOf(attribution);
      if (bytes > Math.min(query.bytesMax, RESULT_BYTES_MAX) && count > 0) {
        next = position;
        break;
      }
      writer.bytes16(identity).bytes32(record.whole);
      attributions.add(revision, attribution);
      lastAdded = revision;
      count += 1;
    } else if (range !== undefined && ++passedOver === steps) {
      const request = { at: revision, current, steps };
      log.changed = filter?.survey(request) ?? surveys.advance(range, request) ?? log.changed;
      steps *= 2;
    }
    slice.recordProgress();
  }
  writePosition(writer, next);
  attributions.finish(writer, countOffset, count);
}

/** A revision's first change may lie in an earlier page, or outside the range. */
function attributionAt(
  store: OrderedStore,
  { revision, taken }: ChangePosition,
  value: Uint8Array,
): Uint8Array | undefined {
  return taken > 0 ? lookUpAttribution(store, revision) : attributionOfChange(value);
}

class ChangeLogScan {
  /** Once this is set, the scan may leave out the revisions that it rules out. */
  changed: ChangedRevisions | undefined;
  readonly #store: OrderedStore;
  readonly #slice: Slice;

  constructor(store: OrderedStore, slice: Slice) {
    this.#store = store;
    this.#slice = slice;
  }

  *from(start: ChangePosition): Generator<{ position: ChangePosition; value: Uint8Array }> {
    let from: Uint8Array | undefined = changeKey(start.revision, start.taken);
    while (from !== undefined) {
      const pairs: Iterable<KeyValue> = this.#store.scan({ from, to: CHANGES_END });
      from = undefined;
      let needless = 0;
      for (const { key, value } of pairs) {
        const position = decodeChangeKey(key);
        const { revision } = position;
        const wanted = this.changed ? nextOfInterest(this.changed, revision) : revision;
        needless = wanted === revision ? 0 : needless + 1;
        // Each revision has at least one change, but may have thousands.
        if (needless + wanted - revision > SEEK_STEPS) {
          from = changeKey(wanted as Revision, 0);
          this.#slice.spend(SEEK_STEPS);
          break;
        }
        yield { position, value };
      }
    }
  }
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

function versionRangeOf({ namespace, from, to }: ChangesQuery): VersionRange {
  const hasNoUpperBound = to === undefined || to.length === 0;
  return {
    from: newestVersionKey(namespace, from),
    to: hasNoUpperBound ? namespaceEnd(namespace) : newestVersionKey(namespace, to),
  };
}

/**
 * Returns a test for whether a key is in the query's range. The test takes the key's identity (its encoded
 * namespace and key), which sorts like the key itself.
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
