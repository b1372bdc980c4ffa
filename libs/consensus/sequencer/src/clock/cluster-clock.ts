/**
 * Log time: the timestamps ("stamps") that a leader writes into entries. Keys and sessions expire
 * by log time, so a wrong or jumping wall clock must not carry over into it.
 *
 * Log time follows a reference time: the latest time that the wall clocks of a majority of the
 * voters have reached. With three voters that is the middle clock, so one wrong clock has no
 * effect. With one voter it is that voter's wall clock.
 *
 * Invariants
 *   1. Stamps never decrease, even across leaders: a new leader starts at or above the last stamp
 *      in its log.
 *   2. Log time runs on the leader's monotonic clock, up to 10 % faster or slower ("slew") to
 *      approach the reference. So a wall clock that jumps has no sudden effect.
 *   3. Between two reads of the clock by one leader, log time moves by at most 33 s (`GAP_MS_MAX`
 *      plus 10 %), however long the process stalled.
 *   4. Log time jumps only when a leader is elected, once and only forward. So `clock-monitor.ts`
 *      starts an election to let log time catch up after the wall clocks have jumped ahead.
 */
import { type Clock, logTimeMs, type LogTimeMs } from '@kvstore/std';

const SLEW_MAX = 0.1;
/**
 * The most elapsed time that one read adds to log time. A leader reads the clock at least once a
 * second, so a longer gap is a stall. After a stall beyond this limit, log time lags behind, as
 * after a jump of the wall clocks.
 *
 * Without the limit, a long stall would expire all sessions at once. Sessions last 60 s and are
 * extended every 20 s, so each has about 40 s or more left, and survives a step of 30 s.
 */
const GAP_MS_MAX = 30_000;

export class ClusterClock {
  readonly #clock: Clock;
  /** Undefined while too few wall clocks are known. */
  readonly #referenceMs: () => number | undefined;
  #nowMs = 0;
  #readAtMs = 0;
  #lastStamp = 0;
  #referenceAheadMs = 0;

  constructor(clock: Clock, referenceMs: () => number | undefined) {
    this.#clock = clock;
    this.#referenceMs = referenceMs;
  }

  /**
   * Takes note of a stamp that is already in the log, from this or another leader, so that no later
   * stamp is lower.
   */
  observeStamp(stamp: LogTimeMs): void {
    if (stamp > this.#lastStamp) this.#lastStamp = stamp;
  }

  /**
   * Called when this node becomes leader, before it stamps anything. This is the only place where
   * log time jumps.
   */
  startLeading(): void {
    this.#readAtMs = this.#clock.monotonicMs();
    this.#nowMs = Math.max(this.#lastStamp, this.#referenceMs() ?? 0);
  }

  /** Advances log time to the present and returns it, without recording it as a stamp. */
  now(): LogTimeMs {
    const readAt = this.#clock.monotonicMs();
    const elapsed = Math.min(readAt - this.#readAtMs, GAP_MS_MAX);
    this.#nowMs += elapsed;
    this.#readAtMs = readAt;
    this.#referenceAheadMs = (this.#referenceMs() ?? this.#nowMs) - this.#nowMs;
    // Move towards the reference: after 1,000 ms, by at most 100 ms in either direction.
    const slewMs = SLEW_MAX * elapsed;
    this.#nowMs += Math.min(slewMs, Math.max(-slewMs, this.#referenceAheadMs));
    return logTimeMs(Math.max(this.#lastStamp, Math.floor(this.#nowMs)));
  }

  /**
   * How far the reference was ahead of log time at the last read. Negative if it was behind, 0 if
   * unknown.
   */
  get referenceAheadMs(): number {
    return this.#referenceAheadMs;
  }

  /** The stamp for the next entry. */
  stamp(): LogTimeMs {
    const now = this.now();
    this.#lastStamp = now;
    return now;
  }

  get lastStamp(): LogTimeMs {
    return logTimeMs(this.#lastStamp);
  }
}
