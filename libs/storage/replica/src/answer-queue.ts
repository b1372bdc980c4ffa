/**
 * Schedules the work of answering potentially slow reads. The same thread also applies entries and
 * serves other requests, so each event-loop turn spends only a short time slice on answers. The
 * remaining answers wait for later turns, in order.
 */
import type { Clock, Timers } from '@kvstore/std';
import { TurnTime } from './turn-time.ts';

/** Produces one answer. `startMs` is the time at which it started. */
type Answer = (startMs: number) => void;

/**
 * After a turn has used up its time slice, this many turns run no answers. Any other request takes
 * several turns to complete, and would otherwise wait for a whole slice in each of those turns. If
 * there are no other requests, these turns take almost no time.
 */
const YIELDED_TURNS = 8;
const WAITING_MAX = 1024;

export class AnswerQueue {
  readonly #waiting: Answer[] = [];
  /** Tracks how much of the time slice is used, and calls `onRenewed` when a new slice begins. */
  readonly #timeSlice: TurnTime;

  constructor(clock: Clock, timers: Timers) {
    const onRenewed = (): void => this.#runQueued();
    this.#timeSlice = new TurnTime({ clock, timers, restingTurns: YIELDED_TURNS, onRenewed });
  }

  /** Whether an answer may run now: the queue is empty, and this turn has time left. */
  get canRunNow(): boolean {
    return this.#waiting.length === 0 && !this.#timeSlice.isUsedUp;
  }

  /** Runs an answer immediately. Allowed only while `canRunNow`. */
  runNow(answer: Answer): void {
    this.#timeSlice.runTimed(answer);
  }

  /** Queues an answer for the end of this turn or a later turn. Returns false if the queue is full. */
  enqueue(answer: Answer): boolean {
    if (this.#waiting.length >= WAITING_MAX) return false;
    this.#waiting.push(answer);
    // Schedules the next time slice, which runs the queue.
    this.#timeSlice.scheduleRenewal();
    return true;
  }

  #runQueued(): void {
    while (!this.#timeSlice.isUsedUp) {
      const next = this.#waiting.shift();
      if (next === undefined) return;
      this.#timeSlice.runTimed(next);
    }
  }
}
