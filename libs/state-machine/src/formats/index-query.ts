/**
 * A page of the keys that an index finds, with their entries, as they were at one point. They come in the
 * order of their terms, then of their keys. The query has texts: only a storage knows the types of the fields.
 *
 *   query:  u8+namespace · u8+name · u8 equal × u16+text · twice, from and to: u8 flag · [u16+text]
 *           · u8 flag reverse · u8 QueryFlag · u32 limit · u32 bytes max · point · u16+resume at (empty: none)
 *           · [u16+prefix]
 *   result: u8 status + ResultFlag · u16+definition · u64 ready at · u16+why invalid · [u64 left out]
 *           · if found: the result of a range, which resumes at the key of a row · [u8 flag resumes outside]
 */
import {
  type ByteReader,
  type ByteWriter,
  DecodeError,
  decodeUtf8,
  encodeUtf8,
  prefixEnd,
  type Revision,
  sharesPrefix,
} from '@kvstore/std';
import type { OrderedStore } from '../ordered-store.ts';
import { ItemWriter } from '../queries/item-writer.ts';
import { RangeResult } from '../queries/range-result.ts';
import { type ReadPoint, readReadPoint, writeReadPoint } from '../queries/read-point.ts';
import { RESULT_BYTES_MAX } from '../queries/result.ts';
import type { Slice } from '../queries/slice.ts';
import type { RowBounds } from '../../../features/src/indexes/apply/index-rows.ts';
import {
  decodeIndexSpec,
  INDEX_OPTIONS_LEVEL,
  INDEXES_LEVEL,
  type IndexSpec,
} from './index-spec.ts';
import type { Index, IndexTable } from '../../../features/src/indexes/apply/index-table.ts';
import { MatchWalk } from '../../../features/src/indexes/apply/match-walk.ts';

/** Why not a part of `Source`: indexes are built on the walks that queries have. */
interface IndexedSource {
  readonly store: OrderedStore;
  readonly indexes: IndexTable;
}

export interface IndexQuery {
  readonly kind: 'index';
  readonly namespace: string;
  readonly name: string;
  /** The values of the leading fields. */
  readonly equal: readonly string[];
  /** Bounds of the field after these. `from` is included, `to` is not. */
  readonly from: string | undefined;
  readonly to: string | undefined;
  readonly reverse: boolean;
  readonly keysOnly: boolean;
  /** The page has a count and no items. */
  readonly countOnly?: boolean;
  /** Only keys that begin with it match. */
  readonly prefix?: Uint8Array | undefined;
  /** The most keys in the page. With 0, it only moves on to the next match. */
  readonly limit: number;
  /** As in `RangeQuery`, and so are the others. */
  readonly bytesMax: number;
  readonly at: ReadPoint | undefined;
  readonly resumeAt: Uint8Array | undefined;
}

/** `too-early`: it became ready after the point. `invalid`: the texts do not fit its fields. */
const STATUSES = ['found', 'missing', 'building', 'failed', 'too-early', 'invalid'] as const;

export interface IndexResult {
  readonly status: (typeof STATUSES)[number];
  /** Undefined if it is missing. */
  readonly spec: IndexSpec | undefined;
  readonly readyAt: Revision;
  /** Why it is invalid. */
  readonly detail: string;
  /** Only if found. */
  readonly page: RangeResult | undefined;
  /** The present `IndexState.leftOut`. Undefined also if the query is for a part of the index's keys. */
  readonly leftOut: number | undefined;
  /** The page may resume at the row of a key outside the prefix of the query. Such a position is confidential. */
  readonly resumesOutside: boolean;
}

/** What an item adds besides its key and record. */
const ITEM_BYTES = 19;
const QueryFlag = { keysOnly: 1, countOnly: 2, prefix: 4, all: 7 } as const;
/** They announce the two optional fields. */
const ResultFlag = { leftOut: 64, partial: 128, all: 192 } as const;
const NONE = new Uint8Array(0);

export function levelOfIndexQuery({ prefix, countOnly }: IndexQuery): number {
  return prefix !== undefined || countOnly === true ? INDEX_OPTIONS_LEVEL : INDEXES_LEVEL;
}

/** Whether the prefix of the query excludes keys that the index covers. */
function isPartial({ prefix = NONE }: IndexQuery, spec: IndexSpec): boolean {
  return !sharesPrefix(spec.prefix, prefix, prefix.length);
}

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
    resumeAt: optional(reader.bytes16()),
    prefix: (flags & QueryFlag.prefix) === 0 ? undefined : reader.bytes16(),
  };
}

export function readIndexResult(reader: ByteReader): IndexResult {
  const code = reader.u8();
  const status = STATUSES[code & ~ResultFlag.all];
  if (status === undefined) throw new DecodeError('unknown status of an index');
  const body = reader.bytes16();
  return {
    status,
    spec: status === 'missing' ? undefined : decodeIndexSpec(body),
    readyAt: reader.u64() as Revision,
    detail: decodeUtf8(reader.bytes16()),
    leftOut: (code & ResultFlag.leftOut) === 0 ? undefined : reader.u64(),
    page: status === 'found' ? new RangeResult(reader) : undefined,
    resumesOutside: (code & ResultFlag.partial) !== 0 && reader.flag(),
  };
}

/** Appends the result. */
export function runIndexQuery(
  { store, indexes }: IndexedSource,
  query: IndexQuery,
  at: ReadPoint,
  slice: Slice,
  writer: ByteWriter,
): void {
  const index = indexes.find(query.namespace, query.name);
  const begin = (status: IndexResult['status'], detail = '', flags = 0): void => {
    writer.u8(STATUSES.indexOf(status) | flags).bytes16(index?.body ?? NONE);
    writer.u64(index?.state.readyAt ?? 0);
    writer.bytes16(encodeUtf8(detail));
  };
  if (index === undefined) return begin('missing');
  const { phase, readyAt, leftOut } = index.state;
  if (phase !== 'ready') return begin(phase);
  if (at.revision < readyAt) return begin('too-early');
  const bounds = boundsOf(index, query);
  if (typeof bounds === 'string') return begin('invalid', bounds);
  const isPart = isPartial(query, index.spec);
  if (isPart || leftOut === undefined) {
    begin('found', '', isPart ? ResultFlag.partial : 0);
  } else {
    begin('found', '', ResultFlag.leftOut);
    writer.u64(leftOut);
  }
  const { resumeAt, prefix = NONE, equal } = query;
  const mayRepeat = index.spec.fields.findIndex(({ isArray }) => isArray) >= equal.length;
  const walk = new MatchWalk(store, index, { bounds, resumeAt, prefix, mayRepeat, at }, slice);
  try {
    writeReadPoint(writer, at);
    const nextMatch = writeMatches(walk, query, writer);
    const next = nextMatch ?? walk.rows.ahead;
    // A descending page begins before its position.
    writer.bytes16(next && query.reverse ? Uint8Array.of(...next, 0) : (next ?? NONE));
    if (isPart) writer.u8(next === nextMatch ? 0 : 1);
  } finally {
    walk.rows.close();
  }
}

/** A string: why the query does not fit the index. */
function boundsOf({ terms }: Index, query: IndexQuery): RowBounds | string {
  const { equal, reverse } = query;
  const from = terms.termOfTexts(query.from === undefined ? equal : [...equal, query.from]);
  const last = terms.termOfTexts(query.to === undefined ? equal : [...equal, query.to]);
  if (typeof from === 'string') return from;
  if (typeof last === 'string') return last;
  const to = query.to === undefined ? prefixEnd(last, last.length) : last;
  return { from, to, reverse };
}

/** Returns the row of the first match that the page has no room for, if the walk has reached one. */
function writeMatches(
  walk: MatchWalk,
  query: IndexQuery,
  writer: ByteWriter,
): Uint8Array | undefined {
  const { keysOnly, countOnly, limit } = query;
  const countsAt = writer.length;
  writer.u32(0).u32(0);
  const items = new ItemWriter(writer);
  let room = Math.min(query.bytesMax, RESULT_BYTES_MAX);
  let count = 0;
  let match = walk.next();
  while (match !== undefined && count < limit) {
    if (!countOnly) {
      const { key, record } = match;
      room -= ITEM_BYTES + key.length + (keysOnly ? 0 : record.length);
      if (count > 0 && room < 0) break;
      if (keysOnly) items.key(key, key.length, record, 0);
      else items.entry(key, key.length, record, 0, record.length);
    }
    count += 1;
    match = walk.next();
  }
  writer.patchU32(countsAt, count);
  writer.patchU32(countsAt + 4, countOnly ? 0 : count);
  return match && walk.rows.rowKey;
}

function optional(bytes: Uint8Array): Uint8Array | undefined {
  return bytes.length === 0 ? undefined : bytes;
}
