/**
 * Schedules a replica's Raft ticks, and slows them down while the cluster is idle.
 *
 * An idle leader "rests": it ticks only every `REST_MS` and says so in its heartbeats. A follower
 * that receives such a heartbeat delays its own ticks by the same time, plus a margin. So an idle
 * cluster wakes once a second instead of ten times. A gateway that gets no answer from the leader
 * wakes the followers, so that they replace a dead leader as fast as in a busy cluster (ADR 18).
 *
 * Invariants
 *   1. Two ticks are never closer together than `tickMs` minus `TICK_EARLY_MS`: leases depend on
 *      it.
 *   2. A follower's ticks wait for no longer than its leader announced, plus twice `tickMs`: one as
 *      the margin, and up to one of random jitter.
 */
import { Alarm, type Clock, type Random, type Timers } from '@kvstore/std';

/** Time between the heartbeats of a leader that rests. */
export const REST_MS = 1_000;
/** How early a timer may fire (`Alarm`). */
export const TICK_EARLY_MS = 1;
/** The number of idle ticks before a leader rests, which keeps it awake between occasional writes. */
const IDLE_TICKS = 5;
/** As a time, this is in the past, and so delays no tick. */
const NOT_RESTING = 0;

export interface TickerOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly tickMs: number;
  readonly onTick: () => void;
}

export class Ticker {
  readonly #options: TickerOptions;
  readonly #alarm: Alarm;
  #lastTickMs = 0;
  /** Consecutive idle ticks as leader. */
  #idleTicks = 0;
  /** The rest that this node announces as leader, or 0. */
  #leaderRestMs = 0;
  /** When this node's rest ends, whether it leads or follows. */
  #restsUntilMs = NOT_RESTING;
  /** True while a tick is running or is scheduled for the end of the event-loop turn. */
  #isTickInProgress = false;
  #stopped = false;

  constructor(options: TickerOptions) {
    this.#options = options;
    this.#alarm = new Alarm(options.clock, options.timers, () => this.#onAlarm());
  }

  /** The first tick runs immediately. */
  start(): void {
    this.#tick();
  }

  stop(): void {
    this.#stopped = true;
    this.#alarm.cancel();
  }

  /** How long this leader will be silent, as announced in its heartbeats. 0 if it is not resting. */
  get restMs(): number {
    return this.#leaderRestMs;
  }

  /**
   * Decides at the beginning of a tick whether to rest. `isIdle` is true if this replica is an idle
   * leader.
   */
  decideRest(isIdle: boolean): void {
    this.#idleTicks = isIdle ? this.#idleTicks + 1 : 0;
    this.#leaderRestMs = this.#idleTicks > IDLE_TICKS ? REST_MS : 0;
  }

  /** Called when the heartbeats that announce the rest have been sent. */
  beginRest(): void {
    if (this.#leaderRestMs > 0) this.#restFor(this.#leaderRestMs);
  }

  /**
   * Called when the leader announces that it will be silent for `restMs`. Each follower adds random
   * jitter, because they would otherwise all campaign at the same moment.
   */
  restWithLeader(restMs: number): void {
    this.#restFor(restMs + this.#options.tickMs + this.#jitterMs());
  }

  /**
   * Ends the rest, because there is work or the leader may be down. All followers are woken at the
   * same moment, so each resumes after random jitter. A leader resumes without jitter.
   */
  wake(): void {
    const isRestingLeader = this.#leaderRestMs > 0;
    this.#idleTicks = 0;
    this.#leaderRestMs = 0;
    if (this.#restsUntilMs === NOT_RESTING) return;
    this.#restsUntilMs = NOT_RESTING;
    this.#schedule(this.#options.clock.monotonicMs() + (isRestingLeader ? 0 : this.#jitterMs()));
  }

  #jitterMs(): number {
    return this.#options.random.below(this.#options.tickMs);
  }

  #restFor(ms: number): void {
    this.#restsUntilMs = this.#options.clock.monotonicMs() + ms;
    this.#schedule(this.#restsUntilMs);
  }

  /**
   * Sets the alarm for the next tick. Does nothing while `#isTickInProgress`, because the alarm is
   * then set afterwards, from `#restsUntilMs`.
   */
  #schedule(earliestMs: number): void {
    if (this.#isTickInProgress || this.#stopped) return;
    this.#alarm.set(Math.max(this.#lastTickMs + this.#options.tickMs, earliestMs));
  }

  /**
   * Defers the tick to the end of the event-loop turn. After a stall, received messages must be
   * processed before the tick checks the election timeout.
   */
  #onAlarm(): void {
    this.#isTickInProgress = true;
    this.#restsUntilMs = NOT_RESTING;
    this.#options.timers.endOfTurn(() => {
      this.#isTickInProgress = false;
      // One of those messages may have announced a rest, through `restWithLeader`.
      const isRestingAgain = this.#restsUntilMs !== NOT_RESTING;
      if (isRestingAgain) this.#schedule(this.#restsUntilMs);
      else if (!this.#stopped) this.#tick();
    });
  }

  #tick(): void {
    this.#isTickInProgress = true;
    this.#lastTickMs = this.#options.clock.monotonicMs();
    this.#options.onTick();
    this.#isTickInProgress = false;
    this.#schedule(this.#restsUntilMs);
  }
}
