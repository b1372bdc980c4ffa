/** Converts "not found" to null, for nullable fields. */
import { type ErrorCode, FailureException } from '@kvstore/contract';

export function orNull<Reply>(
  reading: Promise<Reply>,
  absent: ErrorCode = 'KEY_NOT_FOUND',
): Promise<Reply | null> {
  return reading.catch((error: unknown) => {
    if (error instanceof FailureException && error.failure.code === absent) return null;
    throw error;
  });
}
