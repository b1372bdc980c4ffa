/**
 * A page of the keys that an index finds, with their entries, as they were at one point. They come in the
 * order of their terms, then of their keys. The query has texts: only a storage knows the types of the fields.
 *
 *   query:  u8+namespace · u8+name · u8 equal × u16+text · twice, from and to: u8 flag · [u16+text]
 *           · u8 flag reverse · u8 flag keys only · u32 limit · u32 bytes max · point · u16+resume at (empty: none)
 *   result: u8 status · u16+definition · u64 ready at · u16+why invalid
 *           · if found: the result of a range, which resumes at the key of a row
 */
import {
  assert,
  type ByteReader,
  type ByteWriter,
  compareBytes,
  DecodeError,
  decodeUtf8,
  encodeUtf8,
  prefixEnd,
  type Revision,
} from '@kvstore/std';
import { newestVersionKey, setRevision, versionPrefixLength } from '../ordered-keys.ts';
import type { OrderedStore } from '../ordered-store.ts';
import { ItemWriter } from '../queries/item-writer.ts';
import { RangeResult } from '../queries/range-result.ts';
import {
  type ReadPoint,
  readReadPoint,
  type Source,
  writeReadPoint,
} from '../queries/read-point.ts';
import { RESULT_BYTES_MAX } from '../queries/result.ts';
import type { Slice } from '../queries/slice.ts';
import { isValueRecord, readExpiresAt } from '../stored-record.ts';
import { type RowBounds, RowWalk } from './index-rows.ts';
import { decodeIndexSpec, type IndexSpec } from './index-spec.ts';
import type { Index, IndexTable } from './index-table.ts';

/** Why not a part of `Source`: indexes are built on the walks that queries have. */
export interface IndexedSource extends Source {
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
  /** As in `RangeQuery`, and so are the others. */
  readonly limit: number;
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
}

/** What an item adds besides its key and record. */
const ITEM_BYTES = 19;
/** The read of a key takes about as long as so many steps of a walk, and one more for each KiB. */
const STEPS_PER_READ = 8;
const NONE = new Uint8Array(0);

export function writeIndexQuery(writer: ByteWriter, query: IndexQuery): void {
  writer.bytes8(encodeUtf8(query.namespace)).bytes8(encodeUtf8(query.name)).u8(query.equal.length);
  for (const text of query.equal) writer.bytes16(encodeUtf8(text));
  for (const bound of [query.from, query.to]) {
    if (bound === undefined) writer.u8(0);
    else writer.u8(1).bytes16(encodeUtf8(bound));
  }
  writer.u8(query.reverse ? 1 : 0).u8(query.keysOnly ? 1 : 0);
  writer.u32(query.limit).u32(query.bytesMax);
  writeReadPoint(writer, query.at);
  writer.bytes16(query.resumeAt ?? NONE);
}

export function readIndexQuery(reader: ByteReader): IndexQuery {
  const text = (): string => decodeUtf8(reader.bytes16());
  return {
    kind: 'index',
    namespace: decodeUtf8(reader.bytes8()),
    name: decodeUtf8(reader.bytes8()),
    equal: reader.list(reader.u8(), text),
    from: reader.flag() ? text() : undefined,
    to: reader.flag() ? text() : undefined,
    reverse: reader.flag(),
    keysOnly: reader.flag(),
    limit: reader.u32(),
    bytesMax: reader.u32(),
    at: readReadPoint(reader),
    resumeAt: optional(reader.bytes16()),
  };
}

export function readIndexResult(reader: ByteReader): IndexResult {
  const status = STATUSES[reader.u8()];
  if (status === undefined) throw new DecodeError('unknown status of an index');
  const body = reader.bytes16();
  return {
    status,
    spec: status === 'missing' ? undefined : decodeIndexSpec(body),
    readyAt: reader.u64() as Revision,
    detail: decodeUtf8(reader.bytes16()),
    page: status === 'found' ? new RangeResult(reader) : undefined,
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
  const begin = (status: IndexResult['status'], detail = ''): void => {
    writer.u8(STATUSES.indexOf(status)).bytes16(index?.body ?? NONE);
    writer.u64(index?.state.readyAt ?? 0);
    writer.bytes16(encodeUtf8(detail));
  };
  if (index === undefined) return begin('missing');
  const { phase, readyAt } = index.state;
  if (phase !== 'ready') return begin(phase);
  if (at.revision < readyAt) return begin('too-early');
  const bounds = boundsOf(index, query);
  if (typeof bounds === 'string') return begin('invalid', bounds);
  begin('found');
  const walk = new RowWalk(store, index.rows, bounds, at.revision, slice);
  try {
    writePage(store, walk, { ...query, at }, slice, writer);
  } finally {
    walk.close();
  }
}

/** A string: why the query does not fit the index. */
function boundsOf({ terms }: Index, query: IndexQuery): RowBounds | string {
  const { equal, reverse, resumeAt } = query;
  let from = terms.termOfTexts(query.from === undefined ? equal : [...equal, query.from]);
  const last = terms.termOfTexts(query.to === undefined ? equal : [...equal, query.to]);
  if (typeof from === 'string') return from;
  if (typeof last === 'string') return last;
  let to = query.to === undefined ? prefixEnd(last, last.length) : last;
  if (resumeAt !== undefined && !reverse && compareBytes(resumeAt, from) > 0) from = resumeAt;
  if (resumeAt !== undefined && reverse) {
    const isBefore = to === undefined ? resumeAt[0] !== 0xff : compareBytes(resumeAt, to) < 0;
    if (isBefore) to = resumeAt;
  }
  return { from, to, reverse };
}

function writePage(
  store: OrderedStore,
  walk: RowWalk,
  query: IndexQuery & { readonly at: ReadPoint },
  slice: Slice,
  writer: ByteWriter,
): void {
  const { at, keysOnly } = query;
  writeReadPoint(writer, at);
  const countsAt = writer.length;
  writer.u32(0).u32(0);
  const items = new ItemWriter(writer);
  let [count, room] = [0, Math.min(query.bytesMax, RESULT_BYTES_MAX)];
  let next: Uint8Array | undefined;
  while (next === undefined && walk.next()) {
    const { key } = walk;
    const record = recordAt(store, query.namespace, key, at.revision);
    slice.spend(STEPS_PER_READ + (record.length >> 10));
    if ((readExpiresAt(record) ?? Infinity) <= (at.logTime ?? 0)) continue;
    room -= ITEM_BYTES + key.length + (keysOnly ? 0 : record.length);
    if (count > 0 && (count >= query.limit || room < 0)) {
      next = walk.rowKey;
      continue;
    }
    if (keysOnly) items.key(key, key.length, record, 0);
    else items.entry(key, key.length, record, 0, record.length);
    count += 1;
  }
  next ??= walk.ahead;
  writer.patchU32(countsAt, count);
  writer.patchU32(countsAt + 4, count);
  // A descending page begins before its position.
  writer.bytes16(next && query.reverse ? Uint8Array.of(...next, 0) : (next ?? NONE));
}

function recordAt(store: OrderedStore, namespace: string, key: Uint8Array, at: Revision) {
  const probe = newestVersionKey(namespace, key);
  setRevision(probe, at);
  const record = store.newest(probe, versionPrefixLength(probe));
  assert(record !== undefined && isValueRecord(record), 'an index has a row without its key');
  return record;
}

function optional(bytes: Uint8Array): Uint8Array | undefined {
  return bytes.length === 0 ? undefined : bytes;
}
