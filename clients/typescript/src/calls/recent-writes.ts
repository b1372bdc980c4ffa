/**
 * Says which writes of a namespace were unfinished at an earlier moment. A copy of all of them for each
 * moment would take n² memory for n calls. So moments share one record, which begins with such a copy
 * and then follows the writes until it has doubled.
 */
import { type Interval, isWithin } from '../model/range.ts';

/** The moments at which a key or a range had an unfinished write. `until` is exclusive. */
interface Period {
  readonly since: number;
  until: number;
}

/** The writes that were unfinished at one moment. */
export interface Moment {
  includes(key: string): boolean;
  readonly finished: Promise<unknown>;
}

const FOLLOWED_WRITES_MIN = 64;

export class RecentWrites {
  readonly #keys = new Map<string, Period[]>();
  readonly #ranges = new Map<Promise<void>, Period & { readonly interval: Interval }>();
  /** The number of the next moment. */
  #now = 0;
  /** Resolves when the writes before the last moment have finished. */
  #finished: Promise<unknown> = Promise.resolve();
  readonly #sinceLastMoment: Promise<void>[] = [];
  #count = 0;
  #countMax = Infinity;

  /** If true, this record must take no more moments, and needs to follow no more writes. */
  get isFull(): boolean {
    return this.#count > this.#countMax;
  }

  beginKey(key: string, completion: Promise<void>): void {
    const periods = this.#keys.get(key) ?? [];
    this.#keys.set(key, periods);
    if (periods.at(-1)?.until !== Infinity) periods.push({ since: this.#now, until: Infinity });
    this.#add(completion);
  }

  /** Call it when the last unfinished write of the key ends. */
  endKey(key: string): void {
    const period = this.#keys.get(key)?.at(-1);
    if (period !== undefined) period.until = this.#now;
  }

  beginRange(interval: Interval, completion: Promise<void>): void {
    this.#ranges.set(completion, { interval, since: this.#now, until: Infinity });
    this.#add(completion);
  }

  endRange(completion: Promise<void>): void {
    const period = this.#ranges.get(completion);
    if (period !== undefined) period.until = Math.min(period.until, this.#now);
  }

  takeMoment(): Moment {
    const moment = this.#now++;
    if (moment === 0) this.#countMax = 2 * this.#count + FOLLOWED_WRITES_MIN;
    if (this.#sinceLastMoment.length > 0)
      this.#finished = Promise.all([this.#finished, ...this.#sinceLastMoment.splice(0)]);
    const covers = ({ since, until }: Period): boolean => since <= moment && moment < until;
    return {
      includes: (key) =>
        this.#keys.get(key)?.some(covers) === true ||
        [...this.#ranges.values()].some((each) => covers(each) && isWithin(key, each.interval)),
      finished: this.#finished,
    };
  }

  #add(completion: Promise<void>): void {
    this.#sinceLastMoment.push(completion);
    this.#count++;
  }
}
