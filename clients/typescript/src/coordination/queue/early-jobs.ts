/**
 * Finds the jobs without a delay whose keys lie among the delayed ones, because the clock of their
 * producer is ahead. A watch reports those that are added while it is open. For the others, an idle
 * worker searches the keys beyond its first page.
 */
import { nowMs, wallClockMs } from '../../runtime/clock.ts';
import type { WaitingJob } from './layout.ts';
import type { WaitingKeys } from './waiting-keys.ts';

/** A search ends with the first page that reaches this far into the future. */
const CLOCK_SKEW_MS_MAX = 86_400_000;
const PAGE_JOBS = 256;
const PAGE_PAUSE_MS = 50;
/** The pause after a search that has found nothing, for each key that it has read. */
const PAUSE_MS_PER_KEY = 50;

interface Search {
  afterKey: string;
  keysRead: number;
  hasFound: boolean;
  /** The revision of its first page. */
  revision?: number;
}

export class EarlyJobs {
  readonly #keys: WaitingKeys;
  #search: Search | undefined;
  /** The key after which the next search begins. */
  #requestedKey: string | undefined;
  #nextPageAtMs = 0;
  /** The records up to this revision are known to be delayed, so they are not read again. */
  #checkedRevision = 0;

  constructor(keys: WaitingKeys) {
    this.#keys = keys;
  }

  /** The time until `search` has something to do. */
  get waitMs(): number {
    return (this.#search ?? this.#requestedKey) ? this.#nextPageAtMs - nowMs() : Infinity;
  }

  /** `afterKey` is undefined if the worker knows all keys. */
  requestSearch(afterKey: string | undefined): void {
    this.#requestedKey = afterKey;
    if (afterKey === undefined) this.#search = undefined;
  }

  /** Reads the next page, if it is time for that. */
  async search(): Promise<WaitingJob[]> {
    if (this.waitMs > 0) return [];
    const search = (this.#search ??= this.#begin());
    const { layout } = this.#keys;
    const request = { after: search.afterKey, limit: PAGE_JOBS, withRecords: false };
    const { jobs, hasMore, revision } = await this.#keys.page(request);
    const timeMs = wallClockMs();
    await this.#keys.load(
      jobs.filter((job) => job.revision > this.#checkedRevision && layout.needsRecord(job, timeMs)),
    );
    const found = jobs.filter((job) => layout.isDue(job, timeMs));
    const last = jobs.at(-1);
    search.revision ??= revision;
    search.keysRead += jobs.length;
    search.hasFound ||= found.length > 0;
    search.afterKey = last?.key ?? search.afterKey;
    this.#nextPageAtMs = nowMs() + (found.length > 0 ? 0 : PAGE_PAUSE_MS);
    if (!hasMore || (last?.timeMs ?? 0) > timeMs + CLOCK_SKEW_MS_MAX) this.#end(search);
    return found;
  }

  #begin(): Search {
    const afterKey = this.#requestedKey ?? '';
    this.#requestedKey = undefined;
    return { afterKey, keysRead: 0, hasFound: false };
  }

  #end({ hasFound, keysRead, revision = 0 }: Search): void {
    this.#search = undefined;
    if (hasFound) return;
    this.#checkedRevision = revision;
    this.#nextPageAtMs = nowMs() + keysRead * PAUSE_MS_PER_KEY;
  }
}
