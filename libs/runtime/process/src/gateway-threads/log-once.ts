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

// A claim fits one 64-bit slot, so that it can be written atomically. From the highest bits down:
//   hash of the line (32 bits) · owning thread (8 bits) · uptime in seconds at the claim (24 bits)
const TIME_BITS = 24;
const OWNER_BITS = 8;
const OWNER_SHIFT = BigInt(TIME_BITS);
const HASH_SHIFT = BigInt(TIME_BITS + OWNER_BITS);

/**
 * Returns the predicate for `KvLogger.isDuplicate`. Lines about a request or an exception are never
 * duplicates.
 */
export function createDuplicateLineFilter(
  thread: GatewayThread,
  uptimeSeconds = () => process.uptime(),
): (message: string, fields: LogFields) => boolean {
  // A hash table of claims, shared by all threads.
  const slots = new BigUint64Array(thread.sharedMemory('log-lines', SLOTS * 8));
  const threadIndex = BigInt(thread.index);
  return (message, fields) => {
    if (fields.request_id !== undefined || fields.err !== undefined) return false;
    const hash = crc32c(encodeUtf8(JSON.stringify([message, fields]))) >>> 0;
    const now = BigInt.asUintN(TIME_BITS, BigInt(Math.floor(uptimeSeconds())));
    const isOwnedBySibling = (slot: bigint): boolean => {
      const isSameLine = slot >> HASH_SHIFT === BigInt(hash);
      return isSameLine && ownerOf(slot) !== threadIndex && isStillOwned(slot, now);
    };

    const slotBeforeClaim = Atomics.load(slots, hash % SLOTS);
    if (isOwnedBySibling(slotBeforeClaim)) return true;

    // Try to claim the slot. `compareExchange` returns what the slot held at that moment, which
    // shows whether another thread has claimed the same line first.
    const claim = (BigInt(hash) << HASH_SHIFT) | (threadIndex << OWNER_SHIFT) | now;
    const slotAtClaim = Atomics.compareExchange(slots, hash % SLOTS, slotBeforeClaim, claim);
    return isOwnedBySibling(slotAtClaim);
  };
}

function ownerOf(claim: bigint): bigint {
  return BigInt.asUintN(OWNER_BITS, claim >> OWNER_SHIFT);
}

function isStillOwned(claim: bigint, now: bigint): boolean {
  const claimedAt = BigInt.asUintN(TIME_BITS, claim);
  // Another thread may have read the clock just after this one, which gives its claim an age of -1.
  // Adding one second keeps that age from wrapping around to a huge number.
  return BigInt.asUintN(TIME_BITS, now + 1n - claimedAt) <= OWNED_SECONDS;
}
