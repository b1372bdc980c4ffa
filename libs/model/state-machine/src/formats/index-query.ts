/**
 * The `index` query: a page of the keys that match in an index, with their entries, at one read
 * point (a revision and a log time). Results are ordered by term (the encoded values of the indexed
 * fields), then by key. The query's values are strings, because only a storage knows the types of
 * the fields.
 *
 * In the formats, `·` separates consecutive fields, `u8+x` is `x` preceded by its length, and `[…]`
 * is present only if its flag is set.
 *
 *   query:  u8+namespace · u8+name · u8 count · count × u16+value of `equal`
 *           · u8 flag · [u16+from] · u8 flag · [u16+to] · u8 reverse · u8 QueryFlag
 *           · u32 limit · u32 bytesMax · read point · u16+resumeAt (empty: none) · [u16+prefix]
 *   result: u8 status, with the bits of ResultFlag · u16+spec · u64 readyAt · u16+detail
 *           · [u64 leftOut] · page, if the status is `found` · [u8 resumesOutside]
 *
 * The page is encoded like the result of a range query. Its resume position is the key of an index
 * row.
 */
import {
  type ByteReader,
  type ByteWriter,
  DecodeError,
  decodeUtf8,
  encodeUtf8,
  type Revision,
} from '@kvstore/std';
import { RangeResult } from '../queries/range-result.ts';
import { type ReadPoint, readReadPoint, writeReadPoint } from '../queries/read-point.ts';
import { decodeIndexSpec, type IndexSpec } from './index-spec.ts';

export interface IndexQuery {
  readonly kind: 'index';
  readonly namespace: string;
  readonly name: string;
  /** The values that the first fields of the index must equal, in the order of the fields. */
  readonly equal: readonly string[];
  /** Bounds on the first field after those in `equal`. `from` is inclusive, `to` is exclusive. */
  readonly from: string | undefined;
  readonly to: string | undefined;
  readonly reverse: boolean;
  readonly keysOnly: boolean;
  /** The page has a count and no items. */
  readonly countOnly?: boolean;
  /**
   * Only keys with this prefix match. An index has a prefix of its own, which this one may narrow.
   */
  readonly prefix?: Uint8Array | undefined;
  /**
   * The maximum number of keys in the page. With 0, the page has no keys, and only the resume
   * position advances to the next match.
   */
  readonly limit: number;
  /**
   * As in `RangeQuery`: `bytesMax` limits the page's size, `at` is the read point, and `resumeAt`
   * is the position that the previous page returned.
   */
  readonly bytesMax: number;
  readonly at: ReadPoint | undefined;
  readonly resumeAt: Uint8Array | undefined;
}

/**
 * A status is encoded as its position in this list. `too-early` means that the index became ready
 * after the read point, and `invalid` that the query's values do not fit the index's fields.
 */
const STATUSES = ['found', 'missing', 'building', 'failed', 'too-early', 'invalid'] as const;

export interface IndexResult {
  readonly status: (typeof STATUSES)[number];
  /** Undefined if the index is missing. */
  readonly spec: IndexSpec | undefined;
  /** The revision at which the index became ready. */
  readonly readyAt: Revision;
  /** Why the query is invalid. */
  readonly detail: string;
  /** Set only if the status is `found`. */
  readonly page: RangeResult | undefined;
  /**
   * The current number of keys that the index leaves out because their values yield no term.
   * Undefined if they are not counted, or if the query covers only a part of the index's keys.
   */
  readonly leftOut: number | undefined;
  /**
   * True if the page's resume position may name a key outside the query's prefix. That key must not
   * be revealed to a caller who may read only the prefix.
   */
  readonly resumesOutside: boolean;
}

const QueryFlag = { keysOnly: 1, countOnly: 2, prefix: 4, all: 7 } as const;
/**
 * Bits of the status byte that announce optional fields of the result. `leftOut` announces the
 * field of that name. `partial` means that the query's prefix excludes some of the index's keys,
 * and announces the field `resumesOutside`. `all` is the mask of both bits.
 */
const ResultFlag = { leftOut: 64, partial: 128, all: 192 } as const;
const NONE = new Uint8Array(0);

export function writeIndexQuery(writer: ByteWriter, query: IndexQuery): void {
  writer.bytes8(encodeUtf8(query.namespace)).bytes8(encodeUtf8(query.name)).u8(query.equal.length);
  for (const text of query.equal) writer.bytes16(encodeUtf8(text));
  for (const bound of [query.from, query.to]) {
    if (bound === undefined) writer.u8(0);
    else writer.u8(1).bytes16(encodeUtf8(bound));
  }
  writer.u8(query.reverse ? 1 : 0);
  writer.u8(
    (query.keysOnly ? QueryFlag.keysOnly : 0) |
      (query.countOnly ? QueryFlag.countOnly : 0) |
      (query.prefix ? QueryFlag.prefix : 0),
  );
  writer.u32(query.limit).u32(query.bytesMax);
  writeReadPoint(writer, query.at);
  writer.bytes16(query.resumeAt ?? NONE);
  if (query.prefix) writer.bytes16(query.prefix);
}

export function readIndexQuery(reader: ByteReader): IndexQuery {
  const text = (): string => decodeUtf8(reader.bytes16());
  const match = {
    namespace: decodeUtf8(reader.bytes8()),
    name: decodeUtf8(reader.bytes8()),
    equal: reader.list(reader.u8(), text),
    from: reader.flag() ? text() : undefined,
    to: reader.flag() ? text() : undefined,
    reverse: reader.flag(),
  };
  const flags = reader.u8();
  if (flags > QueryFlag.all) throw new DecodeError('unknown flag of an index query');
  return {
    kind: 'index',
    ...match,
    keysOnly: (flags & QueryFlag.keysOnly) !== 0,
    countOnly: (flags & QueryFlag.countOnly) !== 0,
    limit: reader.u32(),
    bytesMax: reader.u32(),
    at: readReadPoint(reader),
    resumeAt: undefinedIfEmpty(reader.bytes16()),
    prefix: (flags & QueryFlag.prefix) === 0 ? undefined : reader.bytes16(),
  };
}

export function readIndexResult(reader: ByteReader): IndexResult {
  const statusByte = reader.u8();
  const status = STATUSES[statusByte & ~ResultFlag.all];
  if (status === undefined) throw new DecodeError('unknown status of an index');
  const encodedSpec = reader.bytes16();
  return {
    status,
    spec: status === 'missing' ? undefined : decodeIndexSpec(encodedSpec),
    readyAt: reader.u64() as Revision,
    detail: decodeUtf8(reader.bytes16()),
    leftOut: (statusByte & ResultFlag.leftOut) === 0 ? undefined : reader.u64(),
    page: status === 'found' ? new RangeResult(reader) : undefined,
    resumesOutside: (statusByte & ResultFlag.partial) !== 0 && reader.flag(),
  };
}

/** The fields of a result that come before its page. */
interface ResultHead extends Pick<IndexResult, 'status' | 'readyAt' | 'detail' | 'leftOut'> {
  /** The encoded `IndexSpec`. It is empty if the index is missing. */
  readonly encodedSpec: Uint8Array;
  /**
   * Whether the query's prefix excludes some of the index's keys. If so, the flag `resumesOutside`
   * follows the page.
   */
  readonly isPartial: boolean;
}

export function writeIndexResultHead(writer: ByteWriter, head: ResultHead): void {
  let statusByte = STATUSES.indexOf(head.status);
  if (head.isPartial) statusByte |= ResultFlag.partial;
  if (head.leftOut !== undefined) statusByte |= ResultFlag.leftOut;
  writer
    .u8(statusByte)
    .bytes16(head.encodedSpec)
    .u64(head.readyAt)
    .bytes16(encodeUtf8(head.detail));
  if (head.leftOut !== undefined) writer.u64(head.leftOut);
}

function undefinedIfEmpty(bytes: Uint8Array): Uint8Array | undefined {
  return bytes.length === 0 ? undefined : bytes;
}
