/**
 * All watchers of one gateway. One request at a time asks the home storage for what comes next, whatever the number of
 * watchers; the answer is delivered to those whose range it concerns. A watcher that is behind reads by itself until it has
 * caught up (`watcher.ts`).
 *
 * Invariants
 *   1. `delivered` never goes back while a watcher listens, and all that is at or below it was delivered to every watcher that listens.
 *   2. A watcher joins at `delivered` or above, so it misses nothing; it passes over what it knows already.
 *   3. The hub and `LargeRevisions` each hold one revision. All others are held by the sinks, which say when they are full.
 */
import { type Failure, failure } from '@kvstore/contract';
import type { Change, ChangesQuery } from '@kvstore/state-machine';
import {
  type Clock,
  type Random,
  type Revision,
  Semaphore,
  SharedCount,
  type Timer,
  type Timers,
} from '@kvstore/std';
import { LINEARIZABLE, type QueryAnswer, type QueryOptions } from '../kv-client.ts';
import { Audience, type Listener } from './audience.ts';
import type { ChangeSource } from './change-source.ts';
import { LargeRevisions } from './large-revisions.ts';
import { LiveQueries } from './live/live-queries.ts';
import { readMatchingChanges } from './live/matching-changes.ts';
import { Revisions } from './revisions.ts';
import type { WatcherQuery, WatchRange } from './watch-range.ts';
import type { Watch, WatchRequest, WatchSink } from './watch.ts';
import { positionAfter, Watcher } from './watcher.ts';

export interface WatchHubOptions {
  readonly source: ChangeSource;
  /** Counts the watchers of all threads of the gateway. */
  readonly watcherCount?: SharedCount | undefined;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly onFatal: (error: unknown) => void;
}

export const WATCHERS_MAX = 50_000;
/** Watchers that read by themselves at a time: each answer may have 384 KiB. */
const READERS_MAX = 16;
const READ_TIMEOUT_MS = 5_000;
/** Short, so that a storage that died without a word costs no more than this. */
const WAIT_MS = 500;
const PAUSE_MS = 100;
/**
 * Many watchers are notified in batches: for each one that was notified, the next changes accumulate for this long. A write to
 * each connection costs more than what is in it. A page that concerns no watcher gathers for each of its revisions, so that
 * idle watchers cost a busy store few reads.
 */
const GATHER_MS = 0.1;
const GATHER_MS_MAX = 10;
/** Notifying thousands of watchers takes long, and other requests wait for the same thread. */
const SLICE_MS = 5;
/** Answers of storages that are behind `delivered`: perhaps their history is another one. */
const DOUBTS_MAX = 10;
/** A client that has taken nothing for so long has gone. */
export const STALLED_MS_MAX = 60_000;
const SWEEP_MS = 5_000;

export class WatchHub {
  readonly largeRevisions = new LargeRevisions((query) => this.read(query, undefined));
  readonly #options: WatchHubOptions;
  readonly #audience = new Audience();
  readonly #live: LiveQueries;
  readonly #watchers = new Set<Watcher>();
  readonly #watcherCount: SharedCount;
  readonly #readers = new Semaphore(READERS_MAX);
  #delivered = 0 as Revision;
  #turnBeganMs = 0;
  #isFollowing = false;
  /** What comes after `delivered` cannot be read, and all watchers were dismissed. The next one to join says where to continue. */
  #isLost = false;
  #sweeper: Timer | undefined;
  #stopped: Failure | undefined;

  constructor(options: WatchHubOptions) {
    this.#options = options;
    this.#watcherCount = options.watcherCount ?? new SharedCount();
    this.#live = new LiveQueries(options.source, options.random);
  }

  /** Every listening watcher has received all up to here. */
  get delivered(): Revision {
    return this.#delivered;
  }

  get nowMs(): number {
    return this.#options.clock.monotonicMs();
  }

  get watchers(): number {
    return this.#watchers.size;
  }

  watch(request: WatchRequest, sink: WatchSink): Watch {
    const watcher = new Watcher(this, request, sink);
    const isFull = this.#watcherCount.add(1) > WATCHERS_MAX;
    const refusal = this.#stopped ?? (isFull ? tooManyWatchers() : undefined);
    this.#watchers.add(watcher);
    if (this.#stopped === undefined) {
      this.#sweeper ??= this.#options.timers.every(SWEEP_MS, () => this.#sweep());
    }
    // Why later: the caller has no watch yet that `open` or `end` could be about.
    this.#run(async () => (refusal === undefined ? watcher.read() : watcher.end(refusal)));
    return watcher;
  }

  stop(why: Failure): void {
    this.#stopped = why;
    this.#sweeper?.cancel();
    for (const watcher of this.#watchers) watcher.end(why);
  }

  /** For watchers: runs what must not fail. */
  #run(work: () => Promise<void>): void {
    Promise.resolve().then(work).catch(this.#options.onFatal);
  }

  resume(watcher: Watcher): void {
    this.#run(() => watcher.read());
  }

  forget(watcher: Watcher): void {
    if (this.#watchers.delete(watcher)) this.#watcherCount.add(-1);
    if (this.#watchers.size > 0) return;
    this.#sweeper?.cancel();
    this.#sweeper = undefined;
  }

  /** One read of a watcher for itself. `timeoutMs`: of its first one, which is linearizable. */
  read(
    { match, ...query }: WatcherQuery,
    timeoutMs: number | undefined,
  ): Promise<QueryAnswer<ChangesQuery>> {
    const { source } = this.#options;
    const ask = (options: QueryOptions, limitMs: number) =>
      match === undefined
        ? source.query(query, options, limitMs)
        : readMatchingChanges(source, match, query, options, limitMs);
    return this.#readers.run(() => {
      if (timeoutMs !== undefined) return ask(LINEARIZABLE, timeoutMs);
      // So that it can join afterwards.
      const minRevision = this.#isFollowing ? this.#delivered : (0 as Revision);
      const options = { consistency: { kind: 'session', minRevision }, minRevision } as const;
      return ask(options, READ_TIMEOUT_MS);
    });
  }

  /** By default as after a failure: longer and at random, so that thousands of watchers do not come back at once. */
  pause(ms = PAUSE_MS + this.#options.random.below(PAUSE_MS * 4)): Promise<void> {
    return new Promise((resolve) => {
      this.#options.timers.after(ms, resolve);
    });
  }

  /** False when it has not caught up: it has received all up to `delivered`. */
  join(range: WatchRange, listener: Listener, delivered: Revision): boolean {
    if (!this.#isFollowing || this.#isLost) this.#delivered = delivered;
    this.#isLost = false;
    if (delivered < this.#delivered) return false;
    if (range.kind === 'prefix' && range.match)
      this.#live.add(range.prefix, range.match, listener, delivered);
    else this.#audience.add(range, listener);
    if (!this.#isFollowing) this.#run(() => this.#follow());
    this.#isFollowing = true;
    return true;
  }

  leave(range: WatchRange, listener: Listener): void {
    if (range.kind === 'prefix' && range.match)
      this.#live.remove(range.prefix, range.match, listener);
    else this.#audience.remove(range, listener);
  }

  async #follow(): Promise<void> {
    const { source } = this.#options;
    let revisions = new Revisions();
    let at = positionAfter(this.#delivered);
    let doubts = 0;
    while (this.#audience.size > 0 || !this.#live.isEmpty) {
      const askedMs = this.nowMs;
      const next = await source.nextChanges(at, WAIT_MS);
      if (next.kind === 'changes') {
        doubts = 0;
        const whole = revisions.take(next.result);
        const most = await this.#deliverAll(whole);
        at = next.result.next;
        if (at.taken === 0) this.#delivered = (at.revision - 1) as Revision;
        const gatherMs = Math.min(GATHER_MS_MAX, Math.floor((most || whole.length) * GATHER_MS));
        if (gatherMs > 0) await this.pause(gatherMs);
        continue;
      }
      // Another storage may cut a revision elsewhere.
      revisions = new Revisions();
      doubts = next.kind === 'none' && next.revision < this.#delivered ? doubts + 1 : 0;
      if (next.kind === 'unreadable' || doubts === DOUBTS_MAX) {
        this.#isLost = true;
        this.#audience.dismiss();
        this.#live.dismiss();
      }
      // A storage that does not serve says at once that it has none.
      if (this.nowMs - askedMs < WAIT_MS / 2) await this.pause();
      at = positionAfter(this.#delivered);
    }
    this.#isFollowing = false;
  }

  /** Returns the most watchers that one of the revisions concerned. */
  async #deliverAll(revisions: readonly (readonly Change[])[]): Promise<number> {
    if (!this.#live.isEmpty) await this.#live.prepare(revisions);
    let most = 0;
    for (const changes of revisions) most = Math.max(most, await this.#deliver(changes));
    this.#live.release();
    return most;
  }

  /** Returns how many watchers it concerned. */
  async #deliver(changes: readonly Change[]): Promise<number> {
    const revision = changes[0]?.record.modRevision as Revision;
    const count = this.#audience.deliver(revision, changes) + this.#live.deliver(revision, changes);
    this.#delivered = revision;
    if (this.nowMs - this.#turnBeganMs < SLICE_MS) return count;
    await new Promise<void>((resolve) => this.#options.timers.endOfTurn(resolve));
    this.#turnBeganMs = this.nowMs;
    return count;
  }

  #sweep(): void {
    if (!this.#live.isEmpty) this.#run(() => this.#live.verify());
    for (const watcher of this.#watchers) {
      if (watcher.hasRested(this.nowMs, STALLED_MS_MAX)) watcher.end(stalledReader());
    }
  }
}

export function tooManyWatchers(): Failure {
  const detail = `this gateway has ${WATCHERS_MAX} watchers`;
  return failure('OVERLOADED', detail, { retryAfterMs: SWEEP_MS });
}

export function stalledReader(): Failure {
  const detail = `the client has read nothing for ${STALLED_MS_MAX / 1_000} s, or the watch has waited that long for memory; watch again from the last revision received`;
  return failure('OVERLOADED', detail);
}
