/**
 * The ids that a store issues: of sessions, leases and uploads, the versions of definitions, and the
 * revisions of access rules. All lie above the state's id base, which is 0 in a new store.
 *
 * A restore or a recovery continues from an older state, while clients still hold ids of the lost
 * entries. So it moves the base far ahead. Otherwise the holder of a lost lease could renew and revoke
 * the lease of another client.
 */

/** The id of a session, lease or upload is at least the base + the index of its entry × this. */
export const IDS_PER_ENTRY = 1_024;
/** The first feature level whose state may have an id base. */
export const ID_BASE_LEVEL = 18;
/** As many ids can follow as can be skipped. */
export const ID_BASE_MAX = 2 ** 52;

/** The ids of a billion lost entries. */
const AHEAD = 2 ** 40;
const SPREAD = 2 ** 42;

/**
 * A base for the successor of a state with this `lastId`. It is random, because two restores of one
 * backup know nothing of each other.
 */
export function idBaseAfter(lastId: number, randomBelow: (bound: number) => number): number {
  // Why a part of what is left: there has to be room for the restores of restores.
  const room = Math.max(1, Math.floor((ID_BASE_MAX - lastId) / 1_000));
  const base = lastId + Math.min(AHEAD, room) + randomBelow(Math.min(SPREAD, room));
  return Math.min(base, ID_BASE_MAX);
}
