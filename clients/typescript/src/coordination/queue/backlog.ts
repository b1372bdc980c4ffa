/**
 * The first waiting jobs, as far as a worker knows. They may be gone: only a claim decides.
 *
 * While many jobs are due, it reads page after page. Otherwise a watch keeps it current, so an idle
 * worker does not ask for jobs, and a busy one gets no events. `Share` picks this worker's jobs.
 */
import type { Watch } from '../../live/watch/watch.ts';
import { intervalOf, isWithin, type KeyRange } from '../../model/range.ts';
import { nowMs } from '../../runtime/clock.ts';
import type { HostClient } from '../host.ts';
import type { Layout, StoredJob } from './layout.ts';
import type { Share } from './share.ts';

const PAGE_JOBS = { min: 256, max: 1_000 } as const;
/** After this time, other workers have probably taken the jobs of a page. */
const PAGE_FRESH_MS = 500;
/** After this many later pages, a worker looks whether the first jobs need its help. */
const PAGES_AHEAD_MAX = 4;

export class Backlog {
  readonly #kv: HostClient;
  readonly #layout: Layout;
  readonly #share: Share;
  readonly #signal: AbortSignal;
  readonly #onChange: () => void;
  /** In the order of their keys. */
  #jobs: StoredJob[] = [];
  /** Set if there are more jobs than a page: the last key of the page. */
  #lastKey: string | undefined;
  #pagesAhead = 0;
  #readAtMs = 0;
  #dueUntilMs = 0;
  #watch: Watch | undefined;
  #watchError: unknown;

  constructor(
    kv: HostClient,
    layout: Layout,
    share: Share,
    signal: AbortSignal,
    onChange: () => void,
  ) {
    this.#kv = kv;
    this.#layout = layout;
    this.#share = share;
    this.#signal = signal;
    this.#onChange = onChange;
  }

  /** The time until a job is due that `dueJobs` has not returned. */
  get waitMs(): number {
    const delayed = this.#jobs.filter((job) => !this.#layout.isDue(job, this.#dueUntilMs));
    const nextDueMs = Math.min(...delayed.map((job) => this.#layout.timeMsOf(job)));
    return Math.min(nextDueMs - Date.now(), this.#share.waitMs);
  }

  /** `wanted` is how many jobs the worker has room for. The result may have more. */
  async dueJobs(wanted: number): Promise<readonly StoredJob[]> {
    const error = this.#watchError;
    this.#watchError = undefined;
    if (error !== undefined) throw error;
    if (this.#needsPage()) {
      const limit = Math.min(Math.max(wanted * this.#share.workers, PAGE_JOBS.min), PAGE_JOBS.max);
      if (!(await this.#readAhead(limit))) await this.#readFirstPage(limit);
    }
    const due = this.#due();
    if (this.#watch !== undefined) this.#share.look(due, nowMs());
    return this.#share.choose(due);
  }

  remove(keys: ReadonlySet<string>): void {
    this.#jobs = this.#jobs.filter(({ key }) => !keys.has(key));
  }

  onCollision(): void {
    // An idle worker that has lost the race for the only job keeps its watch.
    if (this.#due().length > 0) this.forget();
  }

  /** Makes `dueJobs` read the first page again. */
  forget(): void {
    this.#watch?.close();
    this.#watch = undefined;
    this.#jobs = [];
    this.#pagesAhead = 0;
  }

  #due(): StoredJob[] {
    this.#dueUntilMs = Date.now();
    return this.#jobs.filter((job) => this.#layout.isDue(job, this.#dueUntilMs));
  }

  #needsPage(): boolean {
    if (this.#watch !== undefined) return this.#lastKey !== undefined && this.#jobs.length === 0;
    const isOutdated = nowMs() - this.#readAtMs > PAGE_FRESH_MS;
    return isOutdated || this.#share.choose(this.#due()).length === 0;
  }

  /** Reads past the jobs that are left to other workers. Returns whether it has found any of its own. */
  async #readAhead(limit: number): Promise<boolean> {
    const due = this.#due();
    const start = this.#lastKey;
    const hasLeftJobs = this.#pagesAhead > 0 || due.length > 0;
    const isAhead = hasLeftJobs && this.#share.choose(due).length === 0;
    if (!isAhead || start === undefined || this.#pagesAhead === PAGES_AHEAD_MAX) return false;
    await this.#readPage({ prefix: this.#layout.waiting, start }, limit);
    this.#pagesAhead += 1;
    this.#jobs = this.#share.own(this.#due());
    return this.#jobs.length > 0;
  }

  async #readFirstPage(limit: number): Promise<void> {
    this.forget();
    const revision = await this.#readPage(this.#layout.waiting, limit);
    const due = this.#due();
    this.#share.look(due, nowMs());
    if (due.length === 0) this.#watchFrom(revision);
  }

  /** Returns the revision of the page. */
  async #readPage(range: KeyRange, limit: number): Promise<number> {
    const options = { limit, signal: this.#signal };
    let page = await this.#kv.listPage(range, options);
    while (page.items.length === 0 && page.nextCursor !== undefined)
      page = await this.#kv.listPage(range, { ...options, cursor: page.nextCursor });
    this.#jobs = page.items.map((entry) => this.#layout.jobOf(entry, this.#layout.waiting));
    this.#lastKey = page.nextCursor === undefined ? undefined : page.items.at(-1)?.key;
    this.#readAtMs = nowMs();
    return page.revision;
  }

  #watchFrom(fromRevision: number): void {
    const watch = this.#kv.watch(this.#layout.waiting, { fromRevision, signal: this.#signal });
    this.#watch = watch;
    this.#follow(watch).catch((error: unknown) => {
      if (this.#watch !== watch) return;
      this.forget();
      this.#watchError = error;
      this.#onChange();
    });
  }

  async #follow(watch: Watch): Promise<void> {
    const layout = this.#layout;
    const page = intervalOf(this.#lastKey === undefined ? {} : { end: `${this.#lastKey}\0` });
    for await (const { events } of watch.batches()) {
      if (this.#watch !== watch) return;
      const jobs = new Map(this.#jobs.map((job) => [job.key, job]));
      for (const event of events) {
        if (event.type !== 'put') jobs.delete(event.key);
        else if (isWithin(event.key, page))
          jobs.set(event.key, layout.jobOf(event.entry, layout.waiting));
      }
      this.#jobs = [...jobs.values()].sort((a, b) => (a.key < b.key ? -1 : 1));
      if (jobs.size > 2 * PAGE_JOBS.min) this.forget();
      this.#onChange();
    }
  }
}
