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
  readonly count: number;
  /** The highest mod revision, or 0 without keys. */
  readonly newest: Revision;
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
  { count, newest }: RangeSummary,
  current: Revision,
): FailedCompare | undefined {
  const { revision } = condition;
  const holds = count === condition.count && newest <= revision && revision <= current;
  return holds ? undefined : { place, modRevision: newest, version: count };
}

export function summarizeRange(spans: SpanReader, range: RangeCondition): RangeSummary {
  let count = 0;
  let newest = 0 as Revision;
  for (const { record } of spans.liveKeys(range)) {
    count += 1;
    newest = Math.max(newest, readModRevision(record.head)) as Revision;
  }
  return { count, newest };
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
