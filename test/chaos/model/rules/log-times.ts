/**
 * The log times that the store may have had at each revision. A read of the present hides the keys that have expired by
 * its log time, although a backlog may delay their removal. So one revision can have several states.
 */
import type { Change, StoredEntry } from './change.ts';
import { firstIndex } from './first-index.ts';

interface Bound {
  readonly revision: number;
  /** The log time was at least this from the revision on. */
  earliestMs: number;
  /** The log time was at most this before the revision. */
  latestMs: number;
}

export class LogTimes {
  readonly #bounds: readonly Bound[];
  readonly #expiries: readonly number[];

  /** `entryBefore` gives the entry that a change has replaced. */
  constructor(
    changes: readonly Change[],
    entryBefore: (change: Change) => StoredEntry | undefined,
  ) {
    const bounds = changes.map((change) => boundOf(change, entryBefore(change)));
    let [earliestMs, latestMs] = [0, Infinity];
    for (const bound of bounds)
      bound.earliestMs = earliestMs = Math.max(earliestMs, bound.earliestMs);
    for (const bound of bounds.toReversed())
      bound.latestMs = latestMs = Math.min(latestMs, bound.latestMs);
    this.#bounds = bounds;
    const expiries = new Set(changes.flatMap(({ entry }) => entry?.expiresAtMs ?? []));
    this.#expiries = [...expiries].toSorted((a, b) => a - b);
  }

  /** The earliest possible time from `floorMs` on, and then each possible one at which a key expires. */
  at(revision: number, floorMs = 0): number[] {
    const earliestMs = Math.max(this.#bounds[this.#after(revision) - 1]?.earliestMs ?? 0, floorMs);
    const firstAbove = (ms: number) => firstIndex(this.#expiries, (each) => each > ms);
    const later = this.#expiries.slice(firstAbove(earliestMs), firstAbove(this.latestAt(revision)));
    return [earliestMs, ...later];
  }

  latestAt(revision: number): number {
    return this.#bounds[this.#after(revision)]?.latestMs ?? Infinity;
  }

  /** Says why `revision` cannot be the last one at or before this time. */
  mismatchOf(timeMs: number, revision: number): string | undefined {
    const time = new Date(timeMs).toISOString();
    if ((this.at(revision)[0] as number) > timeMs)
      return `revision ${revision} is later than ${time}`;
    if (this.latestAt(revision) > timeMs) return undefined;
    return `a revision after ${revision} is not later than ${time}`;
  }

  /** The lowest revision at which the store may have reached this time. */
  firstRevisionAt(timeMs: number): number {
    const tooEarly = firstIndex(this.#bounds, ({ latestMs }) => latestMs >= timeMs) - 1;
    return this.#bounds[tooEarly]?.revision ?? 0;
  }

  #after(revision: number): number {
    return firstIndex(this.#bounds, (bound) => bound.revision > revision);
  }
}

/** A put names its time. A key expires at its time or later, and can be deleted only before that. */
function boundOf({ revision, type, entry }: Change, before: StoredEntry | undefined): Bound {
  if (entry !== undefined)
    return { revision, earliestMs: entry.writtenAtMs, latestMs: entry.writtenAtMs };
  const expiresAtMs = before?.expiresAtMs;
  return type === 'expire'
    ? { revision, earliestMs: expiresAtMs ?? 0, latestMs: Infinity }
    : { revision, earliestMs: 0, latestMs: (expiresAtMs ?? Infinity) - 1 };
}
