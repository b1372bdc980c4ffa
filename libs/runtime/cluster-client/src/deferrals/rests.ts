/**
 * Keeps one caller's heavy writes from taking all the time of the storages, which apply one entry
 * at a time (ADR 58). The answer to a heavy write is held for about twice the time that it took, and
 * so are the unsent writes of the same request. That leaves others two thirds of the time.
 *
 * Invariants
 *   1. Only the heavy request waits, and writes that must stay behind it (`flows.ts`).
 *   2. A rest takes at most half of the time that the write has left.
 *   3. If nobody else writes, a rest ends after a short look for them.
 */
import type { HeavyCommand, Outcome } from '@kvstore/state-machine';
import type { Clock, Timer, Timers } from '@kvstore/std';
import type { OutstandingBatch, PendingWrite } from '../outstanding-batch.ts';
import { flowOf, splitOffFlow } from './flows.ts';

/** A write may take this long without a rest. */
const FREE_MS = 25;
const REST_PER_MS = 2;
/** The share of a rest in which the callers that had to wait show up. */
const LOOK_SHARE = 1 / 20;

interface Rest {
  readonly write: PendingWrite;
  readonly outcome: Outcome;
  hasRivals: boolean;
  timer: Timer;
}

export class Rests {
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #onEnded: () => void;
  readonly #rests = new Set<Rest>();

  constructor(clock: Clock, timers: Timers, onEnded: () => void) {
    this.#clock = clock;
    this.#timers = timers;
    this.#onEnded = onEnded;
  }

  /** Takes the heavy write out of its batch and answers it later, unless it was quick. */
  begin(batch: OutstandingBatch, outcomes: readonly Outcome[], heavy: HeavyCommand): void {
    const write = batch.waiting[heavy.position];
    const outcome = outcomes[heavy.position] as Outcome;
    // A copy from another region has to keep up with all the callers there.
    if (write === undefined || outcome.kind === 'mirrored') return;
    const nowMs = this.#clock.monotonicMs();
    const earnedMs = REST_PER_MS * (nowMs - batch.proposedAtMs - FREE_MS);
    const restMs = Math.min(earnedMs, (write.deadlineMs - nowMs) / 2);
    if (restMs <= 0) return;
    batch.waiting[heavy.position] = undefined;
    const lookMs = restMs * LOOK_SHARE;
    const rest: Rest = {
      write,
      outcome,
      hasRivals: heavy.hasRivals,
      timer: this.#timers.after(lookMs, () => {
        if (rest.hasRivals) rest.timer = this.#timers.after(restMs - lookMs, () => this.#end(rest));
        else this.#end(rest);
      }),
    };
    this.#rests.add(rest);
  }

  /** Splits the queue into the writes that may be sent now, and those that rest. */
  split(queue: PendingWrite[]): readonly [PendingWrite[], readonly PendingWrite[]] {
    let ready = queue;
    for (const { write } of this.#rests) {
      const flow = flowOf(write.command);
      if (flow?.partOf !== undefined) [ready] = splitOffFlow(ready, flow);
    }
    if (ready.length > 0) for (const rest of this.#rests) rest.hasRivals = true;
    if (ready.length === queue.length) return [queue, []];
    const isReady = new Set(ready);
    return [ready, queue.filter((write) => !isReady.has(write))];
  }

  endAll(): void {
    for (const rest of this.#rests) this.#end(rest);
  }

  #end(rest: Rest): void {
    rest.timer.cancel();
    this.#rests.delete(rest);
    rest.write.settle(rest.outcome);
    this.#onEnded();
  }
}
