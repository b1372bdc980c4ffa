/** Runs an index query. The result format is described in the state machine's `formats/index-query.ts`. */
import {
  type IndexQuery,
  type IndexResult,
  type IndexSpec,
  ItemWriter,
  type ReadPoint,
  RESULT_BYTES_MAX,
  type Slice,
  writeIndexResultHead,
  writeReadPoint,
} from '@kvstore/state-machine';
import { type ByteWriter, type Revision, sharesPrefix } from '@kvstore/std';
import type { Index } from './index-state.ts';
import { type MatchSource, MatchWalk } from './match-walk.ts';

/** The size of an item without its key and record. */
const ITEM_BYTES = 19;
const NONE = new Uint8Array(0);

/**
 * Appends the result to `writer`. `index` is undefined if it does not exist. `slice` is the work
 * budget of this page.
 */
export function runIndexQuery(
  source: MatchSource,
  index: Index | undefined,
  query: IndexQuery,
  at: ReadPoint,
  slice: Slice,
  writer: ByteWriter,
): void {
  if (index === undefined) return writeRefusal(writer, index, 'missing');
  // `readyAt` is the first revision at which the index can be read. `leftOut` counts the keys that
  // have no index row.
  const { phase, readyAt, leftOut } = index.state;
  if (phase !== 'ready') return writeRefusal(writer, index, phase);
  if (at.revision < readyAt) return writeRefusal(writer, index, 'too-early');
  const range = index.termReader.rangeOf(query);
  // A string says why the query is invalid.
  if (typeof range === 'string') return writeRefusal(writer, index, 'invalid', range);
  const bounds = { from: range.from, to: range.to, reverse: query.reverse };

  // A query is partial if its prefix selects only some of the index's keys. Its result omits
  // `leftOut`, which is a count for the whole index.
  const isPartial = excludesKeys(query, index.spec);
  writeIndexResultHead(writer, {
    status: 'found',
    encodedSpec: index.body,
    readyAt,
    detail: '',
    leftOut: isPartial ? undefined : leftOut,
    isPartial,
  });
  const { resumeAt, prefix = NONE, equal } = query;
  // A key with `tags: ['a', 'b']` has a row for each tag, and so can match twice. That cannot
  // happen if the array field is among the leading fields, whose values `equal` fixes.
  const mayRepeat = index.spec.fields.some(
    ({ isArray }, position) => isArray && position >= equal.length,
  );
  const walk = new MatchWalk(source, index, { bounds, resumeAt, prefix, mayRepeat, at }, slice);
  try {
    writeReadPoint(writer, at);
    const nextMatch = writeMatches(walk, query, writer);
    // The next page normally resumes at the first match that did not fit. If the work budget ran
    // out before that match was found, the next page resumes at the first unread row.
    const nextRow = nextMatch ?? walk.rows.nextRowKey;
    writer.bytes16(resumePosition(nextRow, query.reverse));
    if (isPartial) {
      // An unread row may belong to a key outside the query's prefix. Flag that case, because the
      // resume position contains the key, which the caller may not be allowed to see.
      const resumesAtUnreadRow = nextRow !== nextMatch;
      writer.u8(resumesAtUnreadRow ? 1 : 0);
    }
  } finally {
    walk.rows.close();
  }
}

function writeRefusal(
  writer: ByteWriter,
  index: Index | undefined,
  status: IndexResult['status'],
  detail = '',
): void {
  writeIndexResultHead(writer, {
    status,
    encodedSpec: index?.body ?? NONE,
    readyAt: index?.state.readyAt ?? (0 as Revision),
    detail,
    leftOut: undefined,
    isPartial: false,
  });
}

function resumePosition(nextRow: Uint8Array | undefined, reverse: boolean): Uint8Array {
  if (nextRow === undefined) return NONE;
  // A descending cursor is exclusive, so append a zero byte to include this row.
  return reverse ? Uint8Array.of(...nextRow, 0) : nextRow;
}

/** Whether the prefix of the query excludes keys that the index covers. */
function excludesKeys({ prefix = NONE }: IndexQuery, spec: IndexSpec): boolean {
  return !sharesPrefix(spec.prefix, prefix, prefix.length);
}

/**
 * Writes one page of matches. Returns the row of the first match that did not fit, if the walk
 * reached one.
 */
function writeMatches(
  walk: MatchWalk,
  query: IndexQuery,
  writer: ByteWriter,
): Uint8Array | undefined {
  const { keysOnly, countOnly, limit } = query;
  // Two placeholders, filled in below: the number of matches, and the number of items written.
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
      // The first item is written whatever its size, so that paging makes progress.
      if (count > 0 && room < 0) break;
      if (keysOnly) items.writeKey(key, key.length, record.head, 0);
      else items.writeEntry(key, key.length, record.whole, 0, record.length);
    }
    count += 1;
    match = walk.next();
  }
  writer.patchU32(countsAt, count);
  writer.patchU32(countsAt + 4, countOnly ? 0 : count);
  return match && walk.rows.rowKey;
}
