/**
 * Chooses the revision at which a restored cluster continues. It is above every revision that
 * clients of the old cluster can remember. It is also random, so that two restores of one backup,
 * which know nothing of each other, do not give equal revisions to different values.
 */
import { randomInt } from 'node:crypto';
import { REVISIONS_AHEAD } from '@kvstore/state-machine';

/**
 * The size of the range from which the revision is drawn. If two restored clusters make a million
 * writes each, their revisions overlap with a chance of one in two million.
 */
const SPREAD = 2 ** 42;
/** The highest revision that `advance-revision` accepts. */
const REVISION_MAX = 2 ** 52;

/**
 * `known` is the highest revision known to have been issued. `REVISIONS_AHEAD` is a margin for
 * later writes that no backup has.
 */
export function firstRevisionAfter(known: number): number {
  const lowest = known + REVISIONS_AHEAD;
  // Use only a fraction of the remaining range, to leave room for later restores.
  const spread = Math.min(SPREAD, Math.floor((REVISION_MAX - lowest) / 1_000));
  return lowest + randomInt(Math.max(1, spread));
}
