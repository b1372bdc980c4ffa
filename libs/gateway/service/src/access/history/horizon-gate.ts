/**
 * Holds back a watch that begins at a past revision, until that revision is known to be within its
 * caller's history. The check runs when the underlying watch opens, because the gateway then has the
 * current rules. It runs again if the caller loses `kvstore:history`.
 *
 * Invariant: nothing reaches the sink while a check runs.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type {
  Delivered,
  Watch,
  WatchedRevision,
  WatchRequest,
  WatchSink,
} from '@kvstore/cluster-client';
import { errorRow, type Failure, failure } from '@kvstore/contract';
import { crashIfInvariant, type Revision } from '@kvstore/std';
import { needsOfWatch } from '../rights/need.ts';
import type { GuardedHistory } from './guarded-history.ts';

const RETRY_MS = 500;

export class HorizonGate implements Watch {
  readonly #history: GuardedHistory;
  readonly #request: WatchRequest;
  readonly #sink: WatchSink;
  readonly #underlying: Watch;
  readonly #needs = () => needsOfWatch(this.#request);
  #isLimited = false;
  #isChecking = false;
  #isOpen = false;
  #isClosed = false;
  /** Whether the gate has paused the underlying watch, and so has to resume it. */
  #hasDeclined = false;

  constructor(
    history: GuardedHistory,
    request: WatchRequest,
    sink: WatchSink,
    openUnderlying: (sink: WatchSink) => Watch,
  ) {
    this.#history = history;
    this.#request = request;
    this.#sink = sink;
    this.#underlying = openUnderlying({
      open: (revision) => this.#onOpen(revision),
      deliver: (watched) => this.#deliver(watched),
      end: (why, delivered) => this.#onEnd(why, delivered),
    });
  }

  get delivered(): Revision | undefined {
    return this.#isOpen ? this.#underlying.delivered : undefined;
  }

  resume(): void {
    this.#underlying.resume();
  }

  close(): void {
    this.#isClosed = true;
    this.#underlying.close();
  }

  onRulesChanged(): void {
    const { delivered } = this;
    if (delivered === undefined) return;
    const wasLimited = this.#isLimited;
    this.#isLimited = this.#history.isLimited(this.#needs);
    if (this.#isLimited && !wasLimited && !this.#isChecking) this.#startCheck(delivered);
  }

  #onOpen(revision: Revision): void {
    this.#isLimited = this.#history.isLimited(this.#needs);
    if (this.#isLimited && this.#request.isWithinWatch !== true) this.#startCheck(revision);
    else this.#open(revision);
  }

  #open(revision: Revision): void {
    this.#isOpen = true;
    this.#sink.open(revision);
  }

  #deliver(watched: WatchedRevision): Delivered {
    if (!this.#isChecking) return this.#sink.deliver(watched);
    this.#hasDeclined = true;
    return 'declined';
  }

  #startCheck(revision: Revision): void {
    this.#isChecking = true;
    this.#check(revision).catch((error: unknown) => {
      crashIfInvariant(error);
      this.#end(failure('INTERNAL', `The watch could not be checked: ${String(error)}`));
    });
  }

  async #check(revision: Revision): Promise<void> {
    const waitsForStore = this.#isOpen || this.#request.waitsForStore === true;
    let refusal = await this.#history.refusalAt(revision, this.#needs);
    while (refusal && errorRow(refusal.code).retryable && waitsForStore && !this.#isClosed) {
      await sleep(RETRY_MS, undefined, { ref: false });
      refusal = await this.#history.refusalAt(revision, this.#needs);
    }
    if (this.#isClosed) return;
    if (refusal !== undefined) return this.#end(refusal);
    this.#isChecking = false;
    if (!this.#isOpen) this.#open(revision);
    if (this.#hasDeclined) this.#underlying.resume();
    this.#hasDeclined = false;
  }

  #end(why: Failure): void {
    if (this.#isClosed) return;
    const { delivered } = this;
    this.#underlying.close();
    this.#onEnd(why, delivered);
  }

  #onEnd(why: Failure, delivered: Revision | undefined): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#sink.end(why, this.#isOpen ? delivered : undefined);
  }
}
