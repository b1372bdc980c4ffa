/** Reads the refusal of a write by a unique index. */
import type { Rejected } from '../outcome.ts';

/**
 * The name of the index in a unique violation. It is the last word of the detail at every feature level,
 * and so also in the outcomes that earlier releases have remembered for idempotency keys.
 */
export function violatedIndex({ detail }: Rejected): string {
  return detail.slice(detail.lastIndexOf(' ') + 1);
}
