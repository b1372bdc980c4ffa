/** Converts local times in a zone to instants, using the time zone data of Node.js. */
import { UsageError } from '@kvstore/config';
import { LRUCache } from 'lru-cache';
import { quoted } from '../quoted.ts';

const DAY_MS = 86_400_000;
const CACHED_DAYS_MAX = 50_000;
/**
 * Zone abbreviations are rejected: BST may be Britain or Bangladesh, and EST may or may not include
 * summer time.
 */
const ABBREVIATION = /^(?!UTC|GMT)[a-z]{2,3}T$/i;

export class TimeZone {
  readonly #name: string;
  /** Caches the offsets in force around each day, because `Temporal` is too slow to call for each sample. */
  readonly #offsets = new LRUCache<number, readonly number[]>({ max: CACHED_DAYS_MAX });

  /** Throws `UsageError`. */
  constructor(timeZone: string) {
    if (ABBREVIATION.test(timeZone)) {
      throw new UsageError(
        `--time-zone ${quoted(timeZone)} is ambiguous: write UTC, a name such as Europe/London, or +01:00`,
      );
    }
    try {
      this.#name = new Temporal.ZonedDateTime(0n, timeZone).timeZoneId;
    } catch {
      throw new UsageError(
        `--time-zone ${quoted(timeZone)} is unknown: write UTC, a name such as Europe/Berlin, or +01:00`,
      );
    }
  }

  /**
   * Returns the instants at which the zone's clocks show `local`, a wall-clock time encoded as if
   * it were UTC. Normally there is one. There is none if a clock change skips that time, and there
   * are two if a change repeats it.
   */
  instantsOf(local: number): readonly number[] {
    const instants = this.#offsetsAround(Math.floor(local / DAY_MS)).map(
      (offset) => local - offset,
    );
    // Two candidates mean that the clocks change near this day. Keep those whose offset is really
    // in force at that instant.
    return instants.length === 1
      ? instants
      : instants.filter((time) => time + this.#offsetAt(time) === local);
  }

  /** The offset without summer time, such as `+01:00`, for a local time near a change of the clocks. */
  standardOffset(local: number): string {
    const offset = Math.min(...this.#offsetsAround(Math.floor(local / DAY_MS)));
    return (offset < 0 ? '-' : '+') + new Date(Math.abs(offset)).toISOString().slice(11, 16);
  }

  /**
   * Samples the offset a day before this day begins and a day after it ends. Two results mean that
   * the clocks change in between.
   */
  #offsetsAround(day: number): readonly number[] {
    let offsets = this.#offsets.get(day);
    if (offsets === undefined) {
      offsets = [...new Set([day - 1, day + 2].map((each) => this.#offsetAt(each * DAY_MS)))];
      this.#offsets.set(day, offsets);
    }
    return offsets;
  }

  #offsetAt(time: number): number {
    const instant = Temporal.Instant.fromEpochMilliseconds(time);
    return instant.toZonedDateTimeISO(this.#name).offsetNanoseconds / 1e6;
  }
}
