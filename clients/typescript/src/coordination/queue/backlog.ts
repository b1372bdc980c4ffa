/**
 * The first waiting jobs, as far as a worker knows. They may be gone: only a claim decides.
 *
 * While jobs are due, it reads page after page. Otherwise a watch keeps it current, so an idle
 * worker does not ask for jobs, and a busy one gets no events. `Share` picks this worker's jobs.
 *
 * A job's data travels about once: a page has only keys, and a record is read just before its claim.
 * Only a worker that is alone with a backlog lists the records, because it will claim them all.
 */
import { mergedBatches, type Watch } from '../../live/watch/watch.ts';
import { intervalOf, isWithin } from '../../model/range.ts';
import { nowMs, wallClockMs } from '../../runtime/clock.ts';
import { EarlyJobs } from './early-jobs.ts';
import type { Layout, StoredJob, WaitingJob } from './layout.ts';
import type { Share } from './share.ts';
import type { WaitingKeys } from './waiting-keys.ts';

/** Whether the worker may claim this job now. */
export type MayClaim = (job: StoredJob) => boolean;

/** A page lasts each worker for this many claims. */
const CLAIMS_PER_PAGE = 4;
const PAGE_JOBS = { minPerWorker: 8, max: 1_000 } as const;
/** After this many later pages, or this long, a worker looks whether the first jobs need its help. */
const AHEAD_MAX = { pages: 4, ms: 2_000 } as const;
/** The pause of a worker that has more than a page of due jobs, and may claim none of them. */
const BLOCKED_MS = 500;
const WATCHED_JOBS_MAX = 512;
/** A worker that has had no room for this long stops its watch, which brings it the data of others' jobs. */
const BUSY_MS = 50;

export class Backlog {
  readonly #keys: WaitingKeys;
  readonly #layout: Layout;
  readonly #share: Share;
  readonly #early: EarlyJobs;
  readonly #onChange: () => void;
  /** In the order of their keys. */
  #jobs: WaitingJob[] = [];
  /** Set if there are more jobs than a page: the last job of the page. */
  #last: WaitingJob | undefined;
  #isOutdated = true;
  #pagesAhead = 0;
  #firstPageAtMs = 0;
  #dueUntilMs = 0;
  #watch: Watch | undefined;
  #watchError: unknown;
  /** When the first event arrived that `dueJobs` has not seen. */
  #unseenSinceMs = Infinity;

  constructor(keys: WaitingKeys, share: Share, onChange: () => void) {
    this.#keys = keys;
    this.#layout = keys.layout;
    this.#share = share;
    this.#early = new EarlyJobs(keys);
    this.#onChange = onChange;
  }

  /** The time until `dueJobs` may return more. */
  get waitMs(): number {
    if (this.#isOutdated) return 0;
    if (this.#watch === undefined) return Math.min(this.#share.waitMs, BLOCKED_MS);
    if (this.#hasMoreDue) return 0;
    const timesMs = [...this.#jobs, ...(this.#last ? [this.#last] : [])]
      .filter((job) => job.timeMs > this.#dueUntilMs)
      .map((job) => job.timeMs);
    return Math.min(Math.min(...timesMs) - wallClockMs(), this.#share.waitMs, this.#early.waitMs);
  }

  /** Returns up to `wanted` jobs, in their order. */
  async dueJobs(wanted: number, mayClaim: MayClaim): Promise<StoredJob[]> {
    const error = this.#watchError;
    this.#watchError = undefined;
    if (error !== undefined) throw error;
    this.#unseenSinceMs = Infinity;
    if (this.#watch !== undefined) this.#share.look(this.#due(), nowMs());
    if (this.#needsPage(mayClaim)) await this.#readNextPage(wanted, mayClaim);
    else if (this.#choose(mayClaim).length === 0) await this.#addEarlyJobs();
    const chosen = this.#choose(mayClaim).slice(0, wanted);
    this.remove(await this.#keys.load(chosen));
    const jobs = chosen.flatMap(({ stored }) => (stored && mayClaim(stored) ? stored : []));
    // Later jobs may take the place of those that were of no use.
    if (jobs.length < chosen.length) this.#onChange();
    return jobs;
  }

  /** Keeps a key that the watch has meanwhile seen written again, as by a restore. */
  remove(gone: readonly Pick<WaitingJob, 'key' | 'revision'>[]): void {
    if (gone.length === 0) return;
    const revisions = new Map(gone.map(({ key, revision }) => [key, revision]));
    this.#jobs = this.#jobs.filter(({ key, revision }) => revision > (revisions.get(key) ?? -1));
  }

  /** Until the worker has room again, its watch would only bring it the jobs of others. */
  onBusy(): void {
    if (this.#watch !== undefined && this.#share.workers > 1) this.forget();
  }

  /** An idle worker that has lost the race for the only job keeps its watch. */
  onCollision(lost: readonly StoredJob[]): void {
    this.remove(lost);
    if (this.#due().length > 0) this.forget();
  }

  /** Makes `dueJobs` read the first page again. The records of the jobs that are still there are kept. */
  forget(): void {
    this.#stopWatching();
    this.#isOutdated = true;
  }

  #stopWatching(): void {
    this.#watch?.close();
    this.#watch = undefined;
  }

  #due(): WaitingJob[] {
    this.#dueUntilMs = wallClockMs();
    return this.#jobs.filter((job) => this.#layout.isDue(job, this.#dueUntilMs));
  }

  #choose(mayClaim: MayClaim): WaitingJob[] {
    return this.#share.choose(this.#due()).filter(({ stored }) => !stored || mayClaim(stored));
  }

  /** Whether jobs beyond the page may be due. */
  get #hasMoreDue(): boolean {
    return this.#last !== undefined && this.#layout.isDue(this.#last, this.#dueUntilMs);
  }

  #needsPage(mayClaim: MayClaim): boolean {
    if (this.#isOutdated) return true;
    return this.#choose(mayClaim).length === 0 && (this.#watch === undefined || this.#hasMoreDue);
  }

  async #readNextPage(wanted: number, mayClaim: MayClaim): Promise<void> {
    const left = this.#isOutdated ? 0 : this.#due().length;
    const { workers } = this.#share;
    const perWorker = Math.max(CLAIMS_PER_PAGE * wanted, PAGE_JOBS.minPerWorker);
    // The page of a lone worker grows past the jobs that it may not claim yet.
    const limit = Math.min(workers * perWorker + (workers === 1 ? 2 * left : 0), PAGE_JOBS.max);
    const hasBacklog = !this.#isOutdated && this.#hasMoreDue;
    const hasLeftJobs = this.#pagesAhead > 0 || left > 0;
    const mayReadAhead =
      this.#pagesAhead < AHEAD_MAX.pages && nowMs() - this.#firstPageAtMs < AHEAD_MAX.ms;
    this.forget();
    if (hasBacklog && hasLeftJobs && mayReadAhead) {
      await this.#readPage({ after: this.#last?.key, limit, withRecords: false });
      this.#pagesAhead += 1;
      this.#jobs = this.#share.own(this.#due());
      if (this.#choose(mayClaim).length > 0) return;
    }
    this.#pagesAhead = 0;
    this.#firstPageAtMs = nowMs();
    const withRecords = hasBacklog && workers === 1 && !hasLeftJobs;
    const revision = await this.#readPage({ limit, withRecords });
    this.#share.look(this.#due(), nowMs());
    const isIdle = this.#choose(mayClaim).length === 0 && this.#share.waitMs === Infinity;
    if (isIdle && !this.#hasMoreDue) this.#watchFrom(revision);
  }

  /** Returns the revision of the page. */
  async #readPage(request: Parameters<WaitingKeys['page']>[0]): Promise<number> {
    const { jobs, hasMore, revision } = await this.#keys.page(request);
    const known = new Map(this.#jobs.map((job) => [job.key, job]));
    for (const job of jobs) {
      const earlier = known.get(job.key);
      if (earlier?.revision === job.revision) job.stored ??= earlier.stored;
    }
    const timeMs = wallClockMs();
    const gone = await this.#keys.load(jobs.filter((job) => this.#layout.needsRecord(job, timeMs)));
    this.#jobs = jobs;
    this.#last = hasMore ? jobs.at(-1) : undefined;
    this.#isOutdated = false;
    this.remove(gone);
    return revision;
  }

  async #addEarlyJobs(): Promise<void> {
    const found = await this.#early.search();
    if (found.length > 0) this.#change(found, []);
  }

  #change(added: readonly WaitingJob[], removedKeys: readonly string[]): void {
    const jobs = new Map([...this.#jobs, ...added].map((job) => [job.key, job]));
    for (const key of removedKeys) jobs.delete(key);
    this.#jobs = [...jobs.values()].sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  #watchFrom(fromRevision: number): void {
    const watch = this.#keys.watch(fromRevision);
    this.#watch = watch;
    this.#early.requestSearch(this.#last?.key);
    this.#follow(watch).catch((error: unknown) => {
      if (this.#watch !== watch) return;
      this.forget();
      this.#watchError = error;
      this.#onChange();
    });
  }

  async #follow(watch: Watch): Promise<void> {
    const page = intervalOf(this.#last === undefined ? {} : { end: `${this.#last.key}\0` });
    const jobsMax = this.#jobs.length + WATCHED_JOBS_MAX;
    for await (const { events } of mergedBatches(watch)) {
      if (this.#watch !== watch) return;
      const timeMs = wallClockMs();
      const lastEvents = [...new Map(events.map((event) => [event.key, event])).values()];
      const added = lastEvents
        .flatMap((event) => (event.type === 'put' ? this.#layout.waitingJobOf(event.entry) : []))
        .filter((job) => isWithin(job.key, page) || this.#layout.isDue(job, timeMs));
      const removed = lastEvents.filter(({ type }) => type !== 'put').map(({ key }) => key);
      this.#change(added, removed);
      this.#unseenSinceMs = Math.min(this.#unseenSinceMs, nowMs());
      if (this.#jobs.length > jobsMax || this.#isBusy) this.#leaveWatch();
      this.#onChange();
    }
  }

  get #isBusy(): boolean {
    return nowMs() - this.#unseenSinceMs > BUSY_MS;
  }

  /** A lone worker goes on with the due jobs that it has been sent. */
  #leaveWatch(): void {
    if (this.#share.workers > 1) return this.forget();
    this.#stopWatching();
    this.#jobs = this.#due();
  }
}
