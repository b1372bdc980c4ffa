/**
 * Explains why a key's operations have no order: finds a short part of its history that already has
 * none.
 *
 * Each reduction keeps this true, because it only removes requirements:
 *   - at the end: operations that returned later need not have happened yet
 *   - at the beginning: the key may have any content (`ANY`), and writes in flight may have
 *     happened before
 *   - reads and failed conditions are left out if they are not needed
 *
 * Other writes are never left out. Without them, a correct history could look wrong.
 */
import { ABSENT, ANY, type KeyState } from './key-state.ts';
import { isObservation, revisionsTaken, type Step } from './key-steps.ts';
import { searchOrder } from './order-search.ts';

export interface FailingWindow {
  /** Operations that must have happened, and writes that may have happened. */
  readonly steps: readonly Step[];
  /** Whether the key may have any content at the beginning. If not, it does not exist. */
  readonly anyStart: boolean;
}

/**
 * Limits for one search and for all searches. If they are reached, the window may be longer than
 * necessary.
 */
const CONFIGURATIONS_MAX = 20_000;
const CONFIGURATIONS_TOTAL_MAX = 200_000;

/** `steps` must have no order that begins with ABSENT. */
export function failingWindow(steps: readonly Step[]): FailingWindow {
  const taken = revisionsTaken(steps);
  let left = CONFIGURATIONS_TOTAL_MAX;
  const fails = (some: readonly Step[], initial: KeyState): boolean => {
    const configurationsMax = Math.min(CONFIGURATIONS_MAX, left);
    const { kind, configurations } = searchOrder(some, initial, { taken, configurationsMax });
    left = Math.max(0, left - configurations);
    return kind === 'no-order';
  };
  const prefix = shortestPrefix(steps, (some) => fails(some, ABSENT));
  const suffix = shortestSuffix(prefix, (some) => fails(some, ANY));
  const initial = suffix === undefined ? ABSENT : ANY;
  const window = withoutNeedless(suffix ?? prefix, (some) => fails(some, initial));
  return { steps: window, anyStart: suffix !== undefined };
}

type Fails = (steps: readonly Step[]) => boolean;

function shortestPrefix(steps: readonly Step[], fails: Fails): readonly Step[] {
  const ends = steps
    .map((each) => each.return)
    .filter((time) => time !== Number.POSITIVE_INFINITY)
    .sort((a, b) => a - b);
  const at = firstThat(ends.length - 1, (n) => fails(until(steps, ends[n] as number)));
  return until(steps, ends[at] as number);
}

/** Undefined if the history fails only because the key does not exist at its beginning. */
function shortestSuffix(steps: readonly Step[], fails: Fails): readonly Step[] | undefined {
  if (!fails(steps)) return undefined;
  const starts = steps.map((each) => each.call).reverse();
  const at = firstThat(starts.length - 1, (n) => fails(since(steps, starts[n] as number)));
  return since(steps, starts[at] as number);
}

/** Operations that were called by `end`. Those that returned later become optional. */
function until(steps: readonly Step[], end: number): readonly Step[] {
  return steps
    .filter((each) => each.call <= end)
    .map((each) => (each.return > end ? optional(each) : each));
}

/** Operations that returned after `start`. Writes that were called before it become optional. */
function since(steps: readonly Step[], start: number): readonly Step[] {
  return steps
    .filter((each) => each.return >= start)
    .flatMap((each) => {
      if (each.call >= start) return each;
      return isObservation(each) ? [] : optional(each);
    });
}

function optional(each: Step): Step {
  return { ...each, return: Number.POSITIVE_INFINITY };
}

/**
 * The smallest n from 0 to `last` for which `holds` is true. It must be true for `last`, and for
 * every n above the result.
 */
function firstThat(last: number, holds: (n: number) => boolean): number {
  let low = 0;
  let high = last;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** Removes observations in chunks of decreasing size, as long as the rest still fails. */
function withoutNeedless(steps: readonly Step[], fails: Fails): readonly Step[] {
  let kept = steps.filter((each) => !(isObservation(each) && isOptional(each)));
  let candidates = kept.filter(isObservation);
  for (let size = candidates.length; size >= 1; size = Math.floor(size / 2)) {
    for (let at = 0; at < candidates.length; at += size) {
      const dropped = new Set(candidates.slice(at, at + size));
      const fewer = kept.filter((each) => !dropped.has(each));
      if (dropped.size > 0 && fails(fewer)) kept = fewer;
    }
    const still = new Set(kept);
    candidates = candidates.filter((each) => still.has(each));
  }
  return kept;
}

function isOptional(each: Step): boolean {
  return each.return === Number.POSITIVE_INFINITY;
}
