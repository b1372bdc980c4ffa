/**
 * Retries failed reads of a segment file, and decides whether the file is damaged. Neither a lack
 * of memory or file descriptors nor a single failed read counts as damage.
 */
import { SegmentError } from '@kvstore/lsm';
import type { DiskError } from '@kvstore/std';
import { sqliteCode } from './driver.ts';
import { diskErrorOf } from './sqlite-failure.ts';

/** Pauses before a read is retried. They block the thread, because reads are synchronous. */
const PAUSES_MS = [1, 4, 16, 64];
/** Never changes, so `Atomics.wait` on it is a synchronous sleep. */
const sleeper = new Int32Array(new SharedArrayBuffer(4));

/**
 * Runs `step`, which reads `what` from the file at the absolute `path`. `file` is the name used in
 * errors. There are two kinds of failure:
 *   - Suspected damage is retried after the first try. On any later try it throws SEGMENT_CORRUPT.
 *   - Any other `DiskError` is thrown if it is not retryable, or once `PAUSES_MS` is used up.
 */
export function readWithRetries<Result>(
  path: string,
  file: string,
  what: string,
  step: () => Result,
): Result {
  for (let retries = 0; ; retries++) {
    try {
      return step();
    } catch (error) {
      const failure = diskErrorOf(error, 'read', path, `${file}: ${what}`);
      // `failure` is undefined if the error is not from the file system, as with invalid content.
      const isDamage = failure === undefined || isLost(failure);
      if (isDamage) {
        if (retries > 0) throw corrupt(file, what, error);
      } else if (!failure.retryable || retries === PAUSES_MS.length) {
        throw failure;
      }
      Atomics.wait(sleeper, 0, 0, PAUSES_MS[retries]);
    }
  }
}

/**
 * Whether the error says that the file is missing or unreadable (an I/O error). Other disk errors
 * say nothing about the file's content.
 */
export function isLost({ code }: DiskError): boolean {
  return code === 'IO' || code === 'NOT_FOUND';
}

export function corrupt(file: string, what: string, cause: unknown): SegmentError {
  const why = sqliteCode(cause) ?? (cause instanceof Error ? cause.message : 'wrong type');
  return new SegmentError('SEGMENT_CORRUPT', file, `${what} cannot be read (${why})`, cause);
}
