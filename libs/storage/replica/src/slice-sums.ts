/**
 * Computes checksums over slices (ranges of stored keys) of the state, for this storage and for
 * others that compare their data with it. The same thread applies entries and answers reads, so a
 * checksum is computed in steps of 1 ms, with pauses that limit its share of the thread's time.
 *
 * Entries may be applied between steps, because a slice is read at a fixed revision. But part of
 * the state keeps no history (`needsSameAppliedIndex`). Such a slice is summed in a single step, and only
 * if this storage is exactly at the requested index.
 */
import type { SumRequest } from '@kvstore/contract';
import { needsSameAppliedIndex, type StateMachine, StateSum } from '@kvstore/state-machine';
import { type Clock, revision, type Timers } from '@kvstore/std';
import type { ReplicaStore } from './replica-store.ts';
import type { Served } from './served.ts';
import type { Waiters } from './waiters.ts';

export interface SliceSumsOptions {
  readonly store: ReplicaStore;
  /** The replica, as seen by the code that answers reads. */
  readonly served: Served;
  readonly waiters: Waiters;
  readonly clock: Clock;
  readonly timers: Timers;
}

const STEP_MS = 1;
/** The share of the thread's time that one checksum may use: 1 %. */
const THREAD_SHARE = 0.01;
const PAUSE_MS_MIN = 10;
/**
 * Pauses grow with the duration of a step. They are capped, because a step may have been slow only
 * because the machine was busy.
 */
const PAUSE_MS_MAX = 1_000;
/** Maximum number of concurrent checksums: one for each member of a large cluster, including this one. */
const SUMS_MAX = 8;
/** How long a checksum request waits for its index to be applied. */
const WAIT_MS = 2_000;

export class SliceSums {
  readonly #options: SliceSumsOptions;
  #running = 0;

  constructor(options: SliceSumsOptions) {
    this.#options = options;
  }

  /**
   * Returns undefined if this storage does not serve, has `SUMS_MAX` checksums running, lags, or is
   * too far ahead. Never rejects.
   */
  async sumOf(request: SumRequest): Promise<StateSum | undefined> {
    if (this.#running >= SUMS_MAX) return undefined;
    this.#running += 1;
    try {
      return await this.#computeInSteps(request);
    } catch (error) {
      this.#options.served.onFailure(error);
      return undefined;
    } finally {
      this.#running -= 1;
    }
  }

  async #computeInSteps(request: SumRequest): Promise<StateSum | undefined> {
    const { served, clock } = this.#options;
    // The callback runs before any further entry is applied. So a slice without history is summed
    // whole in it. For any other slice, the sum is only created there, and the loop below runs it.
    const started = await this.#whenApplied(request, () => {
      const machine = served.stateMachine();
      if (!this.#canSum(request, machine)) return undefined;
      const sum = needsSameAppliedIndex(request.from)
        ? this.#sumAtOnce(request)
        : this.#createSum(request);
      return sum && { machine, sum };
    });
    if (started === undefined) return undefined;
    if (needsSameAppliedIndex(request.from)) return started.sum;
    for (;;) {
      const startMs = clock.monotonicMs();
      const isDone = started.sum.run(() => clock.monotonicMs() - startMs >= STEP_MS);
      // Pause after the last step too, so that a series of short checksums also stays within
      // `THREAD_SHARE`.
      await this.#pauseAfterStep(clock.monotonicMs() - startMs);
      if (isDone) return started.sum;
      if (!this.#canSum(request, started.machine)) return undefined;
    }
  }

  /**
   * Calls `begin` between two entries, as soon as the index is applied. Resolves to undefined if
   * the wait is refused or times out.
   */
  #whenApplied<Result>(
    { index }: SumRequest,
    begin: () => Result | undefined,
  ): Promise<Result | undefined> {
    const { served, waiters } = this.#options;
    return new Promise((resolve, reject) => {
      const done = (isReached: boolean): void => {
        try {
          resolve(isReached ? begin() : undefined);
        } catch (error) {
          reject(error instanceof Error ? error : new Error(String(error)));
        }
      };
      if (index <= served.appliedPosition().index) {
        done(/* isReached */ true);
        return;
      }
      // Only wait for the entry (revision 0 adds no condition). Do not ask the replica to pull it,
      // because the entry may not exist yet.
      const isWaiting = waiters.add({ index, revision: revision(0) }, WAIT_MS, done);
      if (!isWaiting) done(/* isReached */ false);
    });
  }

  #createSum(request: SumRequest): StateSum {
    // `request` is passed twice: as the point in history to read at, and as the limits of the
    // slice.
    return new StateSum(this.#options.store, request.from, request, request);
  }

  /** Sums a slice without history. Returns undefined if this storage is already past the index. */
  #sumAtOnce(request: SumRequest): StateSum | undefined {
    const sum = this.#createSum(request);
    if (this.#options.served.appliedPosition().index !== request.index) return undefined;
    // The callback says when to pause, so this call sums the whole slice in one step.
    sum.run(() => false);
    return sum;
  }

  /**
   * Whether the checksum can proceed: the storage serves, the store was not replaced since
   * `machine` was obtained, and the history from `oldest` on is still kept.
   */
  #canSum({ oldest }: SumRequest, machine: StateMachine): boolean {
    const { served } = this.#options;
    return (
      served.isServing() && served.stateMachine() === machine && machine.retained.oldest <= oldest
    );
  }

  #pauseAfterStep(workedMs: number): Promise<void> {
    // At a share of 1 %, 1 ms of work needs a pause of 99 ms.
    const neededMs = Math.max(PAUSE_MS_MIN, workedMs / THREAD_SHARE - workedMs);
    const pauseMs = Math.min(neededMs, PAUSE_MS_MAX);
    return new Promise((resolve) => void this.#options.timers.after(pauseMs, resolve));
  }
}
