/**
 * The condition that a range is as it was read: no live key is newer than the revision of the read,
 * and the live keys are as many as the reader saw. Keys that are not newer were all part of the
 * read, so an equal count proves that none was deleted or has expired since. That needs no
 * tombstones, which differ between replicas. A key that was created and removed again goes unnoticed.
 *
 *   u16+start · u16+end · u64 revision · u64 count
 */
import type { ByteReader, ByteWriter, Revision } from '@kvstore/std';
import type { SpanReader } from '../nested/span-reader.ts';
import type { FailedCompare } from '../outcomes/outcome.ts';
import { readModRevision } from '../records/stored-record.ts';

export interface RangeCondition {
  /** The inclusive lower bound. */
  readonly key: Uint8Array;
  /** The exclusive upper bound. Empty means none. */
  readonly end: Uint8Array;
  readonly revision: number;
  readonly count: number;
}

/** The live keys of a range. */
export interface RangeSummary {
  count: number;
  /** The number of keys that are newer than the condition's revision. */
  newer: number;
  /** The highest mod revision that was counted, or 0. That key may have been removed since. */
  newest: Revision;
}

/** The encoded size of a condition without its bounds. */
export const RANGE_CONDITION_BYTES = 20;

/**
 * Undefined if the condition holds. Otherwise `version` is the number of keys, and `modRevision`
 * that of the newest one. Nobody can have read a revision above `current`, so such a condition fails.
 */
export function failureOfRange(
  condition: RangeCondition,
  place: number,
  { count, newer, newest }: RangeSummary,
  current: Revision,
): FailedCompare | undefined {
  const { revision } = condition;
  if (count === condition.count && newer === 0 && revision <= current) return undefined;
  const modRevision = newer === 0 ? (Math.min(newest, revision) as Revision) : newest;
  return { place, modRevision, version: count };
}

export function emptySummary(): RangeSummary {
  return { count: 0, newer: 0, newest: 0 as Revision };
}

/** Adds a key to the summary of a range, or with `sign` -1 takes it out. */
export function countKey(
  summary: RangeSummary,
  { revision }: RangeCondition,
  modRevision: Revision,
  sign: 1 | -1 = 1,
): void {
  summary.count += sign;
  if (modRevision > revision) summary.newer += sign;
  if (modRevision > summary.newest) summary.newest = modRevision;
}

/** Walks the range, for a transaction that comes without a scan (`range-scan.ts`). */
export function summarizeRange(spans: SpanReader, range: RangeCondition): RangeSummary {
  const summary = emptySummary();
  for (const { record } of spans.liveKeys(range))
    countKey(summary, range, readModRevision(record.head));
  return summary;
}

export function writeRangeCondition(
  writer: ByteWriter,
  { key, end, revision, count }: RangeCondition,
): void {
  writer.bytes16(key).bytes16(end).u64(revision).u64(count);
}

/** Throws `DecodeError`. */
export function readRangeCondition(reader: ByteReader): RangeCondition {
  return {
    key: reader.bytes16(),
    end: reader.bytes16(),
    revision: reader.u64(),
    count: reader.u64(),
  };
}
