/**
 * Idempotency keys, by which the store recognizes a retried request: a random client id plus a
 * counter. Each key says how long the store must remember it, because remembered keys take up
 * space.
 */
import { randomId } from '../runtime/random-id.ts';

const LIFE_MINUTES_MIN = 10;
const LIFE_MINUTES_MAX = 24 * 60;

let client: string | undefined;
let count = 0;

/** Returns a key for a call that is retried for at most `timeoutMs`. */
export function idempotencyKey(timeoutMs: number): string {
  client ??= randomId(12);
  // Add a minute, because the last attempt may still be in flight at the timeout.
  const minutes = Math.max(Math.ceil(timeoutMs / 60_000) + 1, LIFE_MINUTES_MIN);
  return `${client}-${(count++).toString(36)};ttl=${Math.min(minutes, LIFE_MINUTES_MAX)}m`;
}
