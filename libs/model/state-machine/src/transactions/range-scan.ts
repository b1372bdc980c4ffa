/**
 * Decides range conditions without walking their keys in apply. A gateway scans the ranges at one
 * read point, in pages that let other requests pass, and sends the result with the transaction.
 * Apply corrects it by the keys that have changed or expired since that point.
 *
 *   read point · for each range (u32 count · u32 newer · u64 newest)
 *
 * Invariant: all replicas decide alike, because they read only the expiry index and history above
 * the watermark, which all of them store.
 */
import { type ByteReader, type ByteWriter, compareBytes, type Revision } from '@kvstore/std';
import type { Keyspace } from '../keys/keyspace.ts';
import { type ReadPoint, readReadPoint, writeReadPoint } from '../queries/read-point.ts';
import { STEP_WORK_BUDGET } from '../work/work-meter.ts';
import { countKey, type RangeCondition, type RangeSummary } from './range-condition.ts';

export interface RangeScan {
  readonly at: ReadPoint;
  /** One for each range of the transaction. */
  readonly summaries: readonly RangeSummary[];
}

const READ_POINT_BYTES = 17;
const SUMMARY_BYTES = 16;

/** The summaries as they are now. Undefined if updating them would take more than a step of work. */
export function currentSummaries(
  keyspace: Keyspace,
  namespace: string,
  ranges: readonly RangeCondition[],
  { at, summaries }: RangeScan,
): readonly RangeSummary[] | undefined {
  const { work, revision, logTime } = keyspace;
  const workMax = work.spent + STEP_WORK_BUDGET;
  const changed = keyspace.keysChangedSince(namespace, at);
  if (changed === undefined) return undefined;
  const current: RangeSummary[] = [];
  for (const [place, range] of ranges.entries()) {
    const summary = { ...(summaries[place] as RangeSummary) };
    for (const key of keysIn(changed, range)) {
      const before = keyspace.modRevisionAt(namespace, key, at);
      const after = keyspace.modRevisionAt(namespace, key, { revision, logTime });
      if (work.spent > workMax) return undefined;
      if (before !== undefined) countKey(summary, range, before, -1);
      if (after !== undefined) countKey(summary, range, after);
    }
    // Apply relies on no gateway: a wrong scan must still give an outcome that can be encoded.
    current.push({ ...summary, count: Math.max(0, summary.count) });
  }
  return current;
}

function keysIn(sorted: readonly Uint8Array[], { key, end }: RangeCondition): Uint8Array[] {
  const stop = end.length === 0 ? sorted.length : countBelow(sorted, end);
  return sorted.slice(countBelow(sorted, key), stop);
}

function countBelow(sorted: readonly Uint8Array[], bound: Uint8Array): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compareBytes(sorted[middle] as Uint8Array, bound) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The encoded size of the scan of these ranges. */
export function rangeScanBytes(ranges: readonly RangeCondition[]): number {
  return ranges.length === 0 ? 0 : READ_POINT_BYTES + SUMMARY_BYTES * ranges.length;
}

export function writeRangeScan(writer: ByteWriter, scan: RangeScan | undefined): void {
  writeReadPoint(writer, scan?.at);
  for (const { count, newer, newest } of scan?.summaries ?? [])
    writer.u32(count).u32(newer).u64(newest);
}

/** Throws `DecodeError`. */
export function readRangeScan(reader: ByteReader, rangeCount: number): RangeScan | undefined {
  const at = readReadPoint(reader);
  const readSummary = (): RangeSummary => ({
    count: reader.u32(),
    newer: reader.u32(),
    newest: reader.u64() as Revision,
  });
  return at && { at, summaries: reader.list(rangeCount, readSummary) };
}
