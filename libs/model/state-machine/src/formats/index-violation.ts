/** Parses the rejection of a write that violates a unique index. */
import type { Rejected } from '../outcomes/outcome.ts';

/**
 * The name of the index in a unique violation. It is the last word of the detail at every feature
 * level, so this also works for outcomes that earlier releases stored under idempotency keys.
 */
export function violatedIndex({ detail }: Rejected): string {
  return detail.slice(detail.lastIndexOf(' ') + 1);
}
