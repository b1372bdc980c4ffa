/**
 * The keys of a range in one namespace, as they were at one read point (a revision and a log time).
 * Results come in pages, ascending or descending. `range-result.ts` has their format.
 *
 * A query normally walks the keys. A log time in the read point makes it check each key for expiry.
 * Counting has two shortcuts:
 * - The current count of a whole namespace may be derived from the store's total.
 * - With `countsRest`, the count cache is used. That cache ignores expiry, so it serves only a read
 *   point without a log time. A count of the current keys drops its log time if no key has expired.
 *
 * In the format of the query, `·` means "followed by", and `u16+x` is a u16 length followed by the
 * bytes of x. An absent `to`, `delimiter` or `resumeAt` is encoded as empty. The high bit of `give`
 * holds `countsRest`.
 *
 *   u8+namespace · u16+prefix · u16+from · u16+to · u8 reverse · u8 give · u16+delimiter
 *   · u32 limit · u32 bytesMax · read point · u16+resumeAt
 */
import {
  type ByteReader,
  type ByteWriter,
  compareBytes,
  DecodeError,
  decodeUtf8,
  encodeUtf8,
  prefixEnd,
  sharesPrefix,
} from '@kvstore/std';
import { isKey, isNamespace } from '../command-validity.ts';
import type { TrackedStore } from '../dead-ranges/tracked-store.ts';
import { type LazyRecord, lookUpLive } from '../records/lazy-record.ts';
import {
  copyUserKey,
  namespaceEnd,
  namespacePrefix,
  newestVersionKey,
  setRevision,
  userKeyOf,
} from '../keys/ordered-keys.ts';
import { withoutContent } from '../records/stored-record.ts';
import type { CountCache } from './count-cache.ts';
import { ItemWriter } from './item-writer.ts';
import { KeyWalk } from './key-walk.ts';
import { countsFromTotals } from './known-counts.ts';
import {
  mayHaveExpiredKeys,
  type ReadPoint,
  readReadPoint,
  type QueryableState,
  writeReadPoint,
} from './read-point.ts';
import { RESULT_BYTES_MAX } from './result.ts';
import { Slice } from './slice.ts';

export interface RangeQuery {
  readonly kind: 'range';
  readonly namespace: string;
  /** Only keys with this prefix are returned. Empty matches all keys. */
  readonly prefix: Uint8Array;
  /** Inclusive lower bound. Empty means no bound. */
  readonly from: Uint8Array;
  /** Exclusive upper bound. Undefined or empty means no bound. */
  readonly to: Uint8Array | undefined;
  readonly reverse: boolean;
  /**
   * Selects the data returned for each key. `entries` gives the whole entry. `attributes` gives an
   * entry with an empty value, and without content type and tags. `keys` gives the key with its
   * revision and version. `count` gives only the number of keys. From `OUTLINES_LEVEL` on, `outline`
   * gives an entry with only the size of its value (`outlineOf`).
   */
  readonly give: RangeProjection;
  /**
   * Groups keys like folders, as in an S3 listing. A key with the delimiter after `prefix` is cut
   * off after the first such delimiter, and this "common prefix" is returned once for all keys that
   * share it. If undefined or empty, every key is returned.
   */
  readonly delimiter: Uint8Array | undefined;
  /**
   * The maximum number of keys and common prefixes in a page, at least 1. Ignored when only
   * counting. A page may have fewer, or none, even if more follow.
   */
  readonly limit: number;
  /**
   * The byte limit for keys and records in a page. The first item is included even if it exceeds
   * the limit. `RESULT_BYTES_MAX` applies in any case.
   */
  readonly bytesMax: number;
  /** Undefined reads the current state. Later pages pass the read point of the first page. */
  readonly at: ReadPoint | undefined;
  /** Where the previous page ended. Undefined for the first page. */
  readonly resumeAt: Uint8Array | undefined;
  /**
   * Asks that the `count` of a full page also include the keys after the page (`count-cache.ts`).
   * If the cache cannot be used, or time runs out while those keys are counted, `count` covers only
   * the page. Not supported with a delimiter.
   */
  readonly countsRest?: boolean;
}

export interface RangeSource extends QueryableState {
  readonly countCache: CountCache;
}

export type RangeProjection = 'entries' | 'keys' | 'count' | 'attributes' | 'outline';

const PROJECTIONS: readonly RangeProjection[] = [
  'entries',
  'keys',
  'count',
  'attributes',
  'outline',
];
/** The bytes that an item takes in addition to its key and record. */
const ITEM_BYTES = 19;
const COUNTS_REST_BIT = 0x80;
const NONE = new Uint8Array(0);

export function writeRangeQuery(writer: ByteWriter, query: RangeQuery): void {
  writer
    .bytes8(encodeUtf8(query.namespace))
    .bytes16(query.prefix)
    .bytes16(query.from)
    .bytes16(query.to ?? NONE)
    .u8(query.reverse ? 1 : 0)
    .u8(PROJECTIONS.indexOf(query.give) | (query.countsRest === true ? COUNTS_REST_BIT : 0))
    .bytes16(query.delimiter ?? NONE)
    .u32(query.limit)
    .u32(query.bytesMax);
  writeReadPoint(writer, query.at);
  writer.bytes16(query.resumeAt ?? NONE);
}

export function readRangeQuery(reader: ByteReader): RangeQuery {
  const namespace = decodeUtf8(reader.bytes8());
  const prefix = reader.bytes16();
  const from = reader.bytes16();
  const to = undefinedIfEmpty(reader.bytes16());
  const reverse = reader.flag();
  const projectionByte = reader.u8();
  const query: RangeQuery = {
    kind: 'range',
    namespace,
    prefix,
    from,
    to,
    reverse,
    give: projectionOf(projectionByte & ~COUNTS_REST_BIT),
    delimiter: undefinedIfEmpty(reader.bytes16()),
    limit: reader.u32(),
    bytesMax: reader.u32(),
    at: readReadPoint(reader),
    resumeAt: undefinedIfEmpty(reader.bytes16()),
  };
  return (projectionByte & COUNTS_REST_BIT) === 0 ? query : { ...query, countsRest: true };
}

function projectionOf(code: number): RangeProjection {
  const give = PROJECTIONS[code];
  if (give === undefined)
    throw new DecodeError('a range gives entries, keys, attributes, outlines or a count');
  return give;
}

function undefinedIfEmpty(bytes: Uint8Array): Uint8Array | undefined {
  return bytes.length === 0 ? undefined : bytes;
}

/** Runs the query, and appends the encoded result to `writer`. */
export function runRange(
  source: RangeSource,
  query: RangeQuery,
  at: ReadPoint,
  isTimeUp: () => boolean,
  writer: ByteWriter,
): void {
  // A shortcut: the count of one large namespace can be derived from the store's total, without
  // visiting its keys. `namespaceCounts` is undefined if the shortcut does not apply.
  const namespaceCounts = countsWholeNamespace(query)
    ? countsFromTotals(source, isTimeUp)
    : undefined;
  if (namespaceCounts === undefined) {
    const point = withoutNeedlessLogTime(source, query, at);
    new RangePage(query, writer, point).fill(source, new Slice(isTimeUp));
    return;
  }
  writeReadPoint(writer, at);
  const count = namespaceCounts.find(({ name }) => name === query.namespace)?.keys ?? 0;
  // The result has the count, zero items, and no next page.
  writer.u32(count).u32(0).bytes16(NONE);
}

/**
 * Drops the log time for a count of the current keys, if no key has expired. Later pages reuse the
 * read point, so they skip the expiry checks too.
 */
function withoutNeedlessLogTime(source: RangeSource, query: RangeQuery, at: ReadPoint): ReadPoint {
  const isCounting = query.give === 'count' || query.countsRest === true;
  const skipsExpiry = isCounting && query.at === undefined && !mayHaveExpiredKeys(source);
  return skipsExpiry ? { revision: at.revision, logTime: undefined } : at;
}

/** Whether the query asks only for the present number of keys in the whole namespace. */
function countsWholeNamespace({
  give,
  prefix,
  from,
  to,
  delimiter,
  at,
  resumeAt,
}: RangeQuery): boolean {
  const isWhole = [prefix, from, to, delimiter].every((each) => (each ?? NONE).length === 0);
  return give === 'count' && isWhole && at === undefined && resumeAt === undefined;
}

/** Asks for the attributes of one key. A storage answers that by a point lookup. */
export function keyAttributesQuery(
  namespace: string,
  key: Uint8Array,
  at: ReadPoint | undefined,
  give: 'attributes' | 'outline' = 'attributes',
): RangeQuery {
  return {
    kind: 'range',
    namespace,
    prefix: NONE,
    from: key,
    to: keyAfter(key),
    reverse: false,
    give,
    delimiter: undefined,
    limit: 1,
    bytesMax: RESULT_BYTES_MAX,
    at,
    resumeAt: undefined,
  };
}

/** Whether the query asks for the attributes of the key `from` alone. */
export function asksForOneKey({
  give,
  prefix,
  from,
  to,
  delimiter,
  resumeAt,
}: RangeQuery): boolean {
  return (
    (give === 'attributes' || give === 'outline') &&
    to?.length === from.length + 1 &&
    to.at(-1) === 0 &&
    sharesPrefix(to, from, from.length) &&
    [prefix, delimiter, resumeAt].every((each) => (each ?? NONE).length === 0)
  );
}

function keyAfter(key: Uint8Array): Uint8Array {
  const successor = new Uint8Array(key.length + 1);
  successor.set(key);
  return successor;
}

class RangePage {
  readonly #query: RangeQuery;
  readonly #writer: ByteWriter;
  readonly #itemWriter: ItemWriter;
  readonly #readPoint: ReadPoint;
  /**
   * The store keeps each version of a user's key under a "version key". This field is the offset of
   * the user's key within a version key.
   */
  readonly #keyOffset: number;
  /** A buffer that starts with the current key. */
  #keyBuffer = new Uint8Array(64);
  /** The `count` of the result. Unlike `#itemCount`, it includes keys that are counted but not returned. */
  #count = 0;
  #itemCount = 0;
  #pageBytes = 0;

  constructor(query: RangeQuery, writer: ByteWriter, at: ReadPoint) {
    this.#query = query;
    this.#writer = writer;
    this.#itemWriter = new ItemWriter(writer);
    this.#readPoint = at;
    this.#keyOffset = namespacePrefix(query.namespace).length;
  }

  /**
   * Writes the result: the read point, the two counts, the items, and `resumeAt`. `slice` is the
   * page's work budget.
   */
  fill(source: RangeSource, slice: Slice): void {
    writeReadPoint(this.#writer, this.#readPoint);
    const countsOffset = this.#writer.length;
    // Reserve room for the two counts, which are known only after the items are written.
    this.#writer.u32(0).u32(0);
    // An invalid namespace name gives an empty page.
    const resumeAt = isNamespace(this.#query.namespace) ? this.#read(source, slice) : undefined;
    this.#writer.patchU32(countsOffset, this.#count);
    this.#writer.patchU32(countsOffset + 4, this.#itemCount);
    this.#writer.bytes16(resumeAt ?? NONE);
  }

  /**
   * Fills the page. Returns where the next page begins, or undefined if this page is the last.
   *
   * With `countsRest`, the count cache does the counting. If its work budget runs out, the cache
   * returns a partial count and the version key at which it stopped (`firstUncounted`).
   */
  #read({ store, countCache }: RangeSource, slice: Slice): Uint8Array | undefined {
    const query = this.#query;
    if (asksForOneKey(query)) {
      this.#addByLookup(store, query.from);
      return undefined;
    }
    const { revision, logTime } = this.#readPoint;
    const usesCountCache = query.countsRest === true && logTime === undefined;
    if (!usesCountCache) return this.#walk(store, slice);
    // An ascending count needs no items, so the cache answers the whole query.
    if (query.give === 'count' && !query.reverse) {
      const { from, to } = boundsOf(query);
      const { count, firstUncounted } = countCache.count(from, to, revision, slice);
      this.#count = count;
      return firstUncounted && userKeyOf(firstUncounted, this.#keyOffset);
    }
    // Fill the page first. If it reaches `limit` and more keys follow, add their number to the
    // count.
    const resumeAt = this.#walk(store, slice);
    const hasReachedLimit = this.#itemCount >= Math.max(1, query.limit);
    if (resumeAt === undefined || !hasReachedLimit) return resumeAt;
    const { from, to } = boundsOf({ ...query, resumeAt });
    const { count, firstUncounted } = countCache.count(from, to, revision, slice);
    // A partial count is dropped: the result counts either the page alone, or all later keys too.
    if (firstUncounted === undefined) this.#count += count;
    return resumeAt;
  }

  /** A lookup opens one block, whereas a walk opens one in every layer of the store. */
  #addByLookup(store: TrackedStore, key: Uint8Array): void {
    if (!isKey(key)) return;
    const { revision, logTime } = this.#readPoint;
    const versionKey = newestVersionKey(this.#query.namespace, key);
    setRevision(versionKey, revision);
    const found = lookUpLive(store, versionKey, logTime);
    if (found === undefined) return;
    const record = this.#query.give === 'outline' ? found.outline : withoutContent(found.head);
    this.#itemWriter.writeEntry(key, key.length, record, 0, record.length);
    this.#count = this.#itemCount = 1;
  }

  #walk(store: TrackedStore, slice: Slice): Uint8Array | undefined {
    const { from, to } = boundsOf(this.#query);
    const bounds = { from, to, reverse: this.#query.reverse };
    const walk = new KeyWalk(store, bounds, this.#readPoint, slice);
    try {
      return this.#fillFrom(walk);
    } finally {
      walk.close();
    }
  }

  /**
   * Adds keys until the page is full, the work budget is spent, or the range ends. Returns where
   * the next page begins, if there is one.
   */
  #fillFrom(walk: KeyWalk): Uint8Array | undefined {
    const { give, delimiter = NONE } = this.#query;
    if (give === 'count' && delimiter.length === 0) {
      this.#count = walk.count();
    } else {
      while (walk.nextLive()) {
        const length = this.#copyKeyToBuffer(walk);
        const commonPrefixLength = offsetAfterDelimiter(
          this.#keyBuffer,
          length,
          this.#query.prefix.length,
          delimiter,
        );
        const wasAdded = this.#tryAdd(walk, length, commonPrefixLength);
        if (!wasAdded) return this.#resumePointFor(this.#keyBuffer.slice(0, length));
        if (commonPrefixLength > 0)
          this.#skipCommonPrefix(walk, this.#keyBuffer.slice(0, commonPrefixLength));
      }
    }
    const { nextVersionKey } = walk;
    // `nextVersionKey` is set if the work budget ran out before the end of the range.
    return nextVersionKey && this.#resumePointFor(userKeyOf(nextVersionKey, this.#keyOffset));
  }

  /** Copies the walk's current user key to `#keyBuffer`, and returns its length. */
  #copyKeyToBuffer(walk: KeyWalk): number {
    if (walk.keyLength > this.#keyBuffer.length) this.#keyBuffer = new Uint8Array(walk.key.length);
    return copyUserKey(walk.key, walk.keyLength, this.#keyOffset, this.#keyBuffer);
  }

  /**
   * Returns the `resumeAt` that makes the next page begin with `key`. When descending, `resumeAt`
   * is an exclusive bound, so a zero byte is appended.
   */
  #resumePointFor(key: Uint8Array): Uint8Array {
    return this.#query.reverse ? keyAfter(key) : key;
  }

  /**
   * Adds the current key to the page, or only its common prefix if `commonPrefixLength` is not 0.
   * Returns false, and adds nothing, if the page has no room.
   */
  #tryAdd(walk: KeyWalk, keyLength: number, commonPrefixLength: number): boolean {
    const { give, limit } = this.#query;
    if (give === 'count') {
      this.#count += 1;
      return true;
    }
    if (this.#count >= Math.max(1, limit)) return false;
    const { recordOffset, recordLength } = walk;
    const items = this.#itemWriter;
    const key = this.#keyBuffer;
    if (commonPrefixLength > 0) {
      if (!this.#tryReserveItem(commonPrefixLength)) return false;
      items.writePrefix(key, commonPrefixLength);
    } else if (give === 'entries') {
      if (!this.#tryReserveItem(keyLength + recordLength)) return false;
      items.writeEntry(key, keyLength, walk.wholeBytes, recordOffset, recordLength);
    } else if (give === 'attributes' || give === 'outline') {
      const record =
        give === 'outline'
          ? (walk.record as LazyRecord).outline
          : withoutContent(walk.headBytes.subarray(recordOffset));
      if (!this.#tryReserveItem(keyLength + record.length)) return false;
      items.writeEntry(key, keyLength, record, 0, record.length);
    } else {
      if (!this.#tryReserveItem(keyLength)) return false;
      items.writeKey(key, keyLength, walk.headBytes, recordOffset);
    }
    this.#count += 1;
    return true;
  }

  /** Reserves room in the page for one item, or returns false. The first item always fits. */
  #tryReserveItem(keyAndRecordBytes: number): boolean {
    const size = ITEM_BYTES + keyAndRecordBytes;
    const exceedsLimit = this.#pageBytes + size > Math.min(this.#query.bytesMax, RESULT_BYTES_MAX);
    if (exceedsLimit && this.#count > 0) return false;
    this.#pageBytes += size;
    this.#itemCount += 1;
    return true;
  }

  /** Skips the other keys that begin with `commonPrefix`. */
  #skipCommonPrefix(walk: KeyWalk, commonPrefix: Uint8Array): void {
    const { nextVersionKey } = walk;
    if (nextVersionKey === undefined) return;
    const next = userKeyOf(nextVersionKey, this.#keyOffset);
    if (!sharesPrefix(next, commonPrefix, commonPrefix.length)) return;
    const { namespace, reverse } = this.#query;
    // Jump to just before the keys with this prefix when descending, and to just after them when
    // ascending.
    if (reverse) walk.skipTo(newestVersionKey(namespace, commonPrefix));
    else walk.skipTo(exclusiveBoundOf(namespace, prefixEnd(commonPrefix, commonPrefix.length)));
  }
}

/** Returns the offset just past the key's first delimiter at or after `from`, or 0 if there is none. */
export function offsetAfterDelimiter(
  key: Uint8Array,
  keyLength: number,
  from: number,
  delimiter: Uint8Array,
): number {
  if (delimiter.length === 0) return 0;
  const last = keyLength - delimiter.length;
  for (let at = from; at <= last; at++)
    if (hasDelimiterAt(key, at, delimiter)) return at + delimiter.length;
  return 0;
}

function hasDelimiterAt(key: Uint8Array, at: number, delimiter: Uint8Array): boolean {
  for (let i = 0; i < delimiter.length; i++) if (key[at + i] !== delimiter[i]) return false;
  return true;
}

/**
 * Returns the bounds of a page as version keys. They are the intersection of the prefix, the
 * query's bounds, and the keys that earlier pages have left (`resumeAt`). Versions are sorted
 * newest first, so `newestVersionKey` is where a key's versions begin.
 */
export function boundsOf(
  query: Pick<RangeQuery, 'namespace' | 'prefix' | 'from' | 'to' | 'reverse' | 'resumeAt'>,
): { readonly from: Uint8Array; readonly to: Uint8Array } {
  const { namespace, prefix, reverse, resumeAt } = query;
  let from = tighterLowerBound(prefix, query.from);
  let to = tighterUpperBound(prefixEnd(prefix, prefix.length), undefinedIfEmpty(query.to ?? NONE));
  if (resumeAt !== undefined) {
    if (reverse) to = tighterUpperBound(to, resumeAt);
    else from = tighterLowerBound(from, resumeAt);
  }
  return { from: newestVersionKey(namespace, from), to: exclusiveBoundOf(namespace, to) };
}

/**
 * The version key that sorts before all versions of `key`. If `key` is undefined, returns the end
 * of the namespace.
 */
function exclusiveBoundOf(namespace: string, key: Uint8Array | undefined): Uint8Array {
  return key === undefined ? namespaceEnd(namespace) : newestVersionKey(namespace, key);
}

function tighterLowerBound(a: Uint8Array, b: Uint8Array): Uint8Array {
  return compareBytes(a, b) < 0 ? b : a;
}

/** The lower of two upper bounds. Undefined means no bound. */
function tighterUpperBound(
  a: Uint8Array | undefined,
  b: Uint8Array | undefined,
): Uint8Array | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  return compareBytes(a, b) < 0 ? a : b;
}
