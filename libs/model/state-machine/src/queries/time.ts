/** Asks for the last revision at or before a log time. */
import { type ByteWriter, constant, Field, struct, type ValueOf, zeroAsNone } from '@kvstore/std';
import type { QueryableState } from './read-point.ts';

export type TimeQuery = ValueOf<typeof TIME_QUERY>;
export const TIME_QUERY = struct({
  kind: constant('time'),
  time: Field.logTime,
});

export const TIME_RESULT = struct({
  /** Undefined if the time is before `oldestTime`. */
  revision: zeroAsNone(Field.revision),
  /** The time of the last entry. Until it is above the query's time, `revision` may still rise. */
  logTime: Field.logTime,
  /** The oldest readable revision. 0 while no history was dropped. */
  oldest: Field.revision,
  /** The oldest readable time. Undefined if nothing was ever written. */
  oldestTime: zeroAsNone(Field.logTime),
});

export function runTime(
  { retention, state }: QueryableState,
  { time }: TimeQuery,
  writer: ByteWriter,
): void {
  TIME_RESULT.write(writer, {
    revision: retention.readableRevisionAt(time),
    logTime: state.logTime,
    oldest: state.watermark,
    oldestTime: retention.oldestTime,
  });
}
