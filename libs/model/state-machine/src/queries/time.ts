/**
 * Asks for the last revision at or before a log time.
 *
 *   query    u64 time
 *   result   u64 revision (0: none) · u64 log time · u64 oldest revision · u64 oldest time (0: none)
 */
import type { ByteReader, ByteWriter, LogTimeMs, Revision } from '@kvstore/std';
import type { QueryableState } from './read-point.ts';

export interface TimeQuery {
  readonly kind: 'time';
  readonly time: LogTimeMs;
}

export interface TimeResult {
  /** Undefined if the time is before `oldestTime`. */
  readonly revision: Revision | undefined;
  /** The time of the last entry. Until it is above the query's time, `revision` may still rise. */
  readonly logTime: LogTimeMs;
  /** The oldest readable revision. 0 while no history was dropped. */
  readonly oldest: Revision;
  /** The oldest readable time. Undefined if nothing was ever written. */
  readonly oldestTime: LogTimeMs | undefined;
}

export function readTimeQuery(reader: ByteReader): TimeQuery {
  return { kind: 'time', time: reader.u64() as LogTimeMs };
}

export function runTime(
  { retention, state }: QueryableState,
  { time }: TimeQuery,
  writer: ByteWriter,
): void {
  writer.u64(retention.readableRevisionAt(time) ?? 0).u64(state.logTime);
  writer.u64(state.watermark).u64(retention.oldestTime ?? 0);
}

export function readTimeResult(reader: ByteReader): TimeResult {
  return {
    revision: (reader.u64() || undefined) as Revision | undefined,
    logTime: reader.u64() as LogTimeMs,
    oldest: reader.u64() as Revision,
    oldestTime: (reader.u64() || undefined) as LogTimeMs | undefined,
  };
}
