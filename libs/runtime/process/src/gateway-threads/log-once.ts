/**
 * Deduplicates log lines across gateway threads, which all see the same events, such as a new
 * certificate. The first thread that logs a line owns it for a minute, and the others drop their
 * copies meanwhile.
 */
import type { GatewayThread } from '@kvstore/lifecycle';
import type { LogFields } from '@kvstore/lifecycle/logs';
import { crc32c, encodeUtf8 } from '@kvstore/std';

const SLOTS = 1_024;
const OWNED_SECONDS = 60n;

/**
 * Returns the predicate for `KvLogger.isDuplicate`. Lines about a request or an exception are never
 * duplicates.
 */
export function createDuplicateLineFilter(
  thread: GatewayThread,
  uptimeSeconds = () => process.uptime(),
): (message: string, fields: LogFields) => boolean {
  // A hash table shared by all threads. Each slot packs, from the highest bits down: the line's
  // hash (32 bits), the owning thread (8 bits), and the uptime in seconds when it claimed the line
  // (24 bits).
  const slots = new BigUint64Array(thread.sharedMemory('log-lines', SLOTS * 8));
  const threadIndex = BigInt(thread.index);
  return (message, fields) => {
    if (fields.request_id !== undefined || fields.err !== undefined) return false;
    const hash = crc32c(encodeUtf8(JSON.stringify([message, fields]))) >>> 0;
    const now = BigInt.asUintN(24, BigInt(Math.floor(uptimeSeconds())));
    const isOwnedBySibling = (slot: bigint): boolean => {
      const claimedHash = slot >> 32n;
      if (claimedHash !== BigInt(hash)) return false;
      const owner = BigInt.asUintN(8, slot >> 24n);
      if (owner === threadIndex) return false;
      // Another thread may have read the clock just after this one, which gives its claim an age of
      // -1. Adding one second keeps that age from wrapping around to a huge number.
      const claimedAt = BigInt.asUintN(24, slot);
      return BigInt.asUintN(24, now + 1n - claimedAt) <= OWNED_SECONDS;
    };

    const slotBeforeClaim = Atomics.load(slots, hash % SLOTS);
    if (isOwnedBySibling(slotBeforeClaim)) return true;

    // Try to claim the slot. `compareExchange` returns what the slot held at that moment, which
    // shows whether another thread has claimed the same line first.
    const claim = (BigInt(hash) << 32n) | (threadIndex << 24n) | now;
    const slotAtClaim = Atomics.compareExchange(slots, hash % SLOTS, slotBeforeClaim, claim);
    return isOwnedBySibling(slotAtClaim);
  };
}
