/**
 * A clock whose `wallMs` is log time (the cluster's clock), for a process that applies no entries
 * (ADR 42). It asks the leader periodically, and runs on the monotonic clock in between. Each
 * request tells the leader this machine's clock, so that the leader can report clock skew.
 *
 * Invariants
 *   1. Once the leader has reported its time, a jump of this machine's clock does not move
 *      `wallMs`.
 *   2. `wallMs` goes back only for a correction of more than a minute, as when the cluster was
 *      replaced.
 */
import type { ConsensusStatus } from '@kvstore/contract';
import type { Clock, Timer, Timers } from '@kvstore/std';

export interface LogClockOptions {
  /** Resolves with undefined if no leader is known, or if it does not answer. */
  readonly askLeader: (
    wallMs: number,
    timeoutMs: number,
  ) => Promise<Pick<ConsensusStatus, 'role' | 'time'> | undefined>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly onFatal: (error: unknown) => void;
}

const SYNC_INTERVAL_MS = 10_000;
const ANSWER_TIMEOUT_MS = 2_000;
/** Clocks that differ by less than this count as agreeing. */
const TOLERANCE_MS = 60_000;

export class LogClock implements Clock {
  readonly #options: LogClockOptions;
  #timer: Timer | undefined;
  /** Log time minus the monotonic clock. */
  #offsetMs: number | undefined;
  /** How far log time is ahead of Unix time, according to the leader. */
  #aheadMs = 0;
  #lastMs = 0;

  constructor(options: LogClockOptions) {
    this.#options = options;
  }

  /**
   * False until a leader has answered. Until then `wallMs` is this machine's clock, and must not be
   * used to decide deletions.
   */
  get isKnown(): boolean {
    return this.#offsetMs !== undefined;
  }

  monotonicMs(): number {
    return this.#options.clock.monotonicMs();
  }

  wallMs(): number {
    if (this.#offsetMs === undefined) return this.#options.clock.wallMs();
    const nowMs = Math.floor(this.monotonicMs() + this.#offsetMs);
    // After a small correction backwards, repeat the last result until the time has caught up
    // (invariant 2).
    const isLargeCorrection = this.#lastMs - nowMs > TOLERANCE_MS;
    if (nowMs > this.#lastMs || isLargeCorrection) this.#lastMs = nowMs;
    return this.#lastMs;
  }

  /**
   * Converts log time to Unix time, for comparison with other clocks. The two differ if a majority
   * of the nodes have had their clocks set back, because log time never goes back.
   */
  toUnixMs(logTimeMs: number): number {
    return this.#aheadMs > TOLERANCE_MS ? logTimeMs - this.#aheadMs : logTimeMs;
  }

  start(): void {
    this.#timer = this.#options.timers.every(SYNC_INTERVAL_MS, () => this.refresh());
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** Asks the leader in the background, if the clock was started. */
  refresh(): void {
    if (this.#timer !== undefined) this.sync().catch(this.#options.onFatal);
  }

  /** Resolves with whether the leader has answered. */
  async sync(): Promise<boolean> {
    const { askLeader, clock } = this.#options;
    const status = await askLeader(clock.wallMs(), ANSWER_TIMEOUT_MS);
    const time = status?.role === 'leader' ? status.time : undefined;
    if (time === undefined) return false;
    this.#offsetMs = time.logTimeMs - clock.monotonicMs();
    this.#aheadMs = time.aheadMs;
    return true;
  }
}
