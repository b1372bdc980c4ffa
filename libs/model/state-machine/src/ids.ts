/**
 * The ids that a store issues: session, lease and upload ids, definition versions, and access rule
 * revisions. All lie above the state's id base, which is 0 in a new store.
 *
 * A restore or a recovery continues from an older state, while clients still hold ids of the lost
 * entries. So the base is then moved far ahead. Otherwise the id of a lost lease could be issued
 * again, and its former holder could renew or revoke another client's lease.
 *
 * The base does not move if a store is unaware of the earlier ids: its directory may be an older
 * copy, or it may be a new store that is not restored yet. So the ids of sessions, leases and
 * uploads also grow with log time: each new id is above the base plus `elapsedIds` (ADR 31). A copy
 * from Monday that is started on Friday thus skips the ids that were issued in between.
 */
import type { LogTimeMs } from '@kvstore/std';

/**
 * Before the feature level `TIMED_IDS_LEVEL`, ids grow with the log index instead of log time: each
 * is at least base + entry index × `IDS_PER_ENTRY`.
 */
export const IDS_PER_ENTRY = 1_024;
/** The first feature level whose state may have an id base. */
export const ID_BASE_LEVEL = 18;
/** The first feature level whose ids follow log time. */
export const TIMED_IDS_LEVEL = 19;
/** Half of the safe integer range, which leaves the other half for later ids. */
export const ID_BASE_MAX = 2 ** 52;

/** Enough to skip the ids of a billion lost entries. */
const SKIPPED_IDS = 2 ** 40;
const RANDOM_SKIP_MAX = 2 ** 42;

/** 2020-01-01T00:00:00Z. A clock that shows an earlier time has not been set. */
const EPOCH_MS = 1_577_836_800_000;
/** The ids allotted to each millisecond. In a faster burst, ids temporarily run ahead of the clock. */
const IDS_PER_MS = 128;
/**
 * The cap on `elapsedIds`, reached 557 years after `EPOCH_MS`. With it, ids remain safe integers
 * whatever the clock shows.
 */
const ELAPSED_IDS_MAX = 2 ** 51;

/** How many ids above the base count as used at this time. It is 0 if the clock has not been set. */
export function elapsedIds(time: LogTimeMs): number {
  return Math.min(Math.max(0, time - EPOCH_MS) * IDS_PER_MS, ELAPSED_IDS_MAX);
}

/**
 * Returns the id base for a store that is restored or recovered from a state with this `lastId`.
 * The base is random, so that two restores of one backup are unlikely to issue the same ids.
 */
export function idBaseAfter(lastId: number, randomBelow: (bound: number) => number): number {
  // Use only a fraction of the remaining range, to leave room for later restores.
  const skipMax = Math.max(1, Math.floor((ID_BASE_MAX - lastId) / 1_000));
  const fixedSkip = Math.min(SKIPPED_IDS, skipMax);
  const randomSkip = randomBelow(Math.min(RANDOM_SKIP_MAX, skipMax));
  return Math.min(lastId + fixedSkip + randomSkip, ID_BASE_MAX);
}
