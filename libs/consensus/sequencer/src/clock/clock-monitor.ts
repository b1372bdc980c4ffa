/**
 * Lets log time (the timestamps of entries) catch up after the wall clocks have jumped ahead.
 *
 * Log time runs on the leader's monotonic clock. So it falls behind when machines sleep, are paused
 * or moved, or have their clocks set. It can jump only when a leader is elected
 * (`cluster-clock.ts`), so the leader causes an election:
 *   - If its own wall clock has jumped, the leader delays writes, and asks the other voters for
 *     their time.
 *   - If the "majority's time" has jumped, the leader campaigns for the next term before it accepts
 *     more writes. Later TTLs start from the new time, and the opening entry extends all sessions.
 *
 * The majority's time is the latest time that a majority of the voters' wall clocks have reached.
 * With three voters, that is the time of the middle clock.
 *
 * The monitor also reports members, gateways and backup services whose clocks differ from the
 * majority's time (`#skew`, `#clientClocks`). That never affects log time.
 *
 * Invariants
 *   1. After this leader's own clock has jumped ahead, no write is accepted until a majority has
 *      answered and the other voters have sent their time, or had half a second to do so.
 *   2. One wrong clock among several costs a round of requests, never an election.
 *   3. Clocks cause at most five elections in a row, and one a minute in the long run. Beyond that,
 *      a jump is only reported, and writes continue.
 */
import type { ClusterTime, ProcessClock, WrongClock } from '@kvstore/contract';
import type { RaftNode } from '@kvstore/raft';
import { type Clock, crash, type NodeId } from '@kvstore/std';
import { ClientClocks } from './client-clocks.ts';
import type { ClusterClock } from './cluster-clock.ts';
import type { ClockNotice } from '../sequencer-report.ts';
import { JUMP_MS, ClockSkewMonitor, REPORT_EVERY_MS } from './clock-skew.ts';

const ELECTIONS_MAX = 5;
const ELECTION_EVERY_MS = 60_000;
/**
 * How long the leader waits for the other voters' time. If no majority answers, the request is
 * retried until this node steps down, which a leader without a majority soon does.
 */
const REPLY_TIMEOUT_MS = 500;
/**
 * The clocks are normally checked on each tick. A write triggers an extra check if the last check
 * is this old, or if the wall clock has since jumped by this much.
 */
const UNCHECKED_MS_MAX = 2_000;
/** A time of the last check that is so old that the next write triggers a check. */
const CHECK_IS_DUE = Number.NEGATIVE_INFINITY;

export interface ClockMonitorOptions {
  readonly raft: Pick<RaftNode, 'campaignForNextTerm'>;
  /** Provides log time, and tracks the majority's time, which it calls the reference. */
  readonly clusterClock: ClusterClock;
  readonly clock: Clock;
  /** How far the wall clock of each member is ahead of the majority's time. */
  wallClockOffsetsMs(): ReadonlyMap<NodeId, number>;
  /** Whether every other voter has sent its wall clock since `sinceMs`. */
  hasClocksSince(sinceMs: number): boolean;
  /** Resolves to whether a majority has answered, in time, a message that was sent after the call. */
  confirmLeadership(timeoutMs: number): Promise<boolean>;
  /** Processes the core's pending effects. */
  advance(): void;
  onNotice(notice: ClockNotice): void;
}

export class ClockMonitor {
  readonly #options: ClockMonitorOptions;
  /**
   * Set while the other voters are being asked for their time. `isConfirmed` becomes true when a
   * majority has answered.
   */
  #timeRequest: { readonly askedAtMs: number; isConfirmed: boolean } | undefined;
  /** The monotonic time of the last check, or `CHECK_IS_DUE`. */
  #checkedAtMs = CHECK_IS_DUE;
  /**
   * Wall clock minus monotonic clock at the last check. This difference changes when the wall clock
   * jumps.
   */
  #wallMinusMonotonicMs = 0;
  /**
   * How far the local wall clock is already known to be ahead of log time. Only a further lead of
   * more than `JUMP_MS` counts as a jump. Undefined if the next check is to measure the baseline.
   *
   * The baseline follows the clock downwards. For example, the clock is set back by an hour, so the
   * baseline becomes -60 min. Then all machines sleep for ten minutes. The clock is now at -50 min:
   * still behind log time, but above the baseline, so the jump is noticed.
   */
  #baselineLocalAheadMs: number | undefined = 0;
  /** A token bucket that enforces invariant 3. */
  #electionTokens = ELECTIONS_MAX;
  #tokensRefilledAtMs = 0;
  /**
   * When each kind of notice was reported. Cleared when log time follows a jump. A condition is
   * reported once while it lasts, and at most every ten minutes.
   */
  readonly #reportedAtMs = new Map<ClockNotice['kind'], number>();
  readonly #skew: ClockSkewMonitor;
  readonly #clientClocks = new ClientClocks();

  constructor(options: ClockMonitorOptions) {
    this.#options = options;
    this.#skew = new ClockSkewMonitor((node, aheadMs) => {
      options.onNotice({ kind: 'clock-skew', node, aheadMs });
    });
  }

  /**
   * Called when this node becomes leader, just after log time has jumped to the time in the
   * majority's votes. The clocks are still checked again, because all machines may have slept since
   * the vote.
   */
  onBecomeLeader(): void {
    this.#skew.reset();
    this.#timeRequest = undefined;
    this.#baselineLocalAheadMs = 0;
    this.#checkedAtMs = CHECK_IS_DUE;
  }

  /** Called on each tick while this node leads. */
  tick(): void {
    this.#skew.check(this.aheadMs, this.#options.clock.monotonicMs());
    this.#closeTimeRequestIfDone();
    if (this.#timeRequest === undefined) this.#checkClocks();
  }

  /** How far the clock of each member, gateway and backup service is ahead of the majority's time. */
  get aheadMs(): ReadonlyMap<string, number> {
    const clients = this.#clientClocks.aheadMs(this.#options.clock.monotonicMs());
    return new Map([...clients, ...this.#options.wallClockOffsetsMs()]);
  }

  get wrongClocks(): readonly WrongClock[] {
    const all = Array.from(this.aheadMs, ([name, aheadMs]) => ({ name, aheadMs }));
    return all.filter(({ aheadMs }) => Math.abs(aheadMs) > JUMP_MS);
  }

  /** Records how the clock of a gateway or backup service compares with the majority's time. */
  exchangeTime(client: ProcessClock): ClusterTime {
    const { time } = this;
    const majorityTimeMs = time.logTimeMs - time.aheadMs;
    this.#clientClocks.recordReport(client, majorityTimeMs, this.#options.clock.monotonicMs());
    return time;
  }

  /** Log time, and how far log time is ahead of the majority's time. */
  get time(): ClusterTime {
    const { clusterClock } = this.#options;
    return { logTimeMs: clusterClock.now(), aheadMs: -clusterClock.referenceAheadMs };
  }

  /**
   * Whether writes have to wait for a moment. This getter runs before each entry, so it usually
   * reads only two clocks. If a check is due, it may also ask the voters or start an election.
   */
  get mustDelayWrites(): boolean {
    this.#closeTimeRequestIfDone();
    if (this.#timeRequest !== undefined) return true;
    const { clock } = this.#options;
    const nowMs = clock.monotonicMs();
    const wallJumpMs = Math.abs(clock.wallMs() - nowMs - this.#wallMinusMonotonicMs);
    if (wallJumpMs < UNCHECKED_MS_MAX && nowMs - this.#checkedAtMs < UNCHECKED_MS_MAX) return false;
    return this.#checkClocks();
  }

  /**
   * Compares the clocks with log time, and returns whether writes have to wait. A difference counts
   * if it exceeds `JUMP_MS`:
   *   - If the majority's time is ahead, an election is started, within the limit of invariant 3.
   *   - If the majority's time is behind, that is only reported.
   *   - If only the local clock has jumped ahead, the other voters are asked for their time.
   */
  #checkClocks(): boolean {
    const { clusterClock, clock } = this.#options;
    const logMs = clusterClock.now();
    const wallMs = clock.wallMs();
    this.#checkedAtMs = clock.monotonicMs();
    this.#wallMinusMonotonicMs = wallMs - this.#checkedAtMs;
    const { referenceAheadMs } = clusterClock;
    if (referenceAheadMs > JUMP_MS) return this.#followJump(referenceAheadMs);
    const behindMs = -referenceAheadMs;
    // The notice is rearmed only below half the threshold, so that a difference near the threshold
    // is not reported repeatedly.
    if (behindMs > JUMP_MS) this.#reportOnce({ kind: 'clocks-behind', behindMs });
    else if (behindMs < JUMP_MS / 2) this.#rearmNotice('clocks-behind');

    const localJumpMs = this.#measureLocalJumpMs(wallMs - logMs);
    if (localJumpMs <= JUMP_MS) return false;
    this.#askOthers().catch(crash);
    return true;
  }

  /** Updates the baseline, and returns how far the local wall clock is above it. */
  #measureLocalJumpMs(localAheadMs: number): number {
    const baselineMs = Math.min(this.#baselineLocalAheadMs ?? localAheadMs, localAheadMs);
    this.#baselineLocalAheadMs = baselineMs;
    return localAheadMs - baselineMs;
  }

  /**
   * Asks the other voters for their time: they may have slept too, and sent nothing since. Their
   * clocks arrive with their answers to `confirmLeadership`. If no majority answers, the request is
   * dropped, so that the next check asks again.
   */
  async #askOthers(): Promise<void> {
    const timeRequest = { askedAtMs: this.#options.clock.monotonicMs(), isConfirmed: false };
    this.#timeRequest = timeRequest;
    timeRequest.isConfirmed = await this.#options.confirmLeadership(REPLY_TIMEOUT_MS);
    if (timeRequest.isConfirmed || this.#timeRequest !== timeRequest) return;
    this.#timeRequest = undefined;
    this.#checkedAtMs = CHECK_IS_DUE;
  }

  /**
   * Closes the request for the other voters' time once enough is known.
   *
   * If the clocks of a majority already show the jump, that is enough. Otherwise the remaining
   * voters are awaited until the timeout. For example, three voters have slept, and the first to
   * answer has a clock that is behind, because its machine has no clock battery. That clock
   * contradicts the leader's, and only the third one can break the tie.
   */
  #closeTimeRequestIfDone(): void {
    if (this.#timeRequest === undefined) return;
    const { askedAtMs, isConfirmed } = this.#timeRequest;
    if (!isConfirmed) return;
    const { clock, clusterClock } = this.#options;
    // Reading the clock refreshes `referenceAheadMs`.
    clusterClock.now();
    const hasTimedOut = clock.monotonicMs() - askedAtMs >= REPLY_TIMEOUT_MS;
    const hasEnoughAnswers =
      clusterClock.referenceAheadMs > JUMP_MS || this.#options.hasClocksSince(askedAtMs);
    if (!hasEnoughAnswers && !hasTimedOut) return;
    this.#timeRequest = undefined;
    // Reset the baseline, so that the same jump does not cause another request.
    this.#baselineLocalAheadMs = undefined;
    this.#checkedAtMs = CHECK_IS_DUE;
  }

  /** Starts an election, so that log time jumps forward. Returns true if one was started. */
  #followJump(aheadMs: number): boolean {
    this.#refillElectionTokens();
    if (this.#electionTokens < 1) {
      this.#reportOnce({ kind: 'clocks-ahead', aheadMs, isFollowed: false });
      return false;
    }
    if (!this.#options.raft.campaignForNextTerm()) return false;
    this.#electionTokens -= 1;
    this.#reportedAtMs.clear();
    this.#options.onNotice({ kind: 'clocks-ahead', aheadMs, isFollowed: true });
    this.#options.advance();
    return true;
  }

  #refillElectionTokens(): void {
    const nowMs = this.#options.clock.monotonicMs();
    const earned = (nowMs - this.#tokensRefilledAtMs) / ELECTION_EVERY_MS;
    this.#electionTokens = Math.min(ELECTIONS_MAX, this.#electionTokens + earned);
    this.#tokensRefilledAtMs = nowMs;
  }

  #reportOnce(notice: ClockNotice): void {
    if (this.#reportedAtMs.has(notice.kind)) return;
    this.#reportedAtMs.set(notice.kind, this.#options.clock.monotonicMs());
    this.#options.onNotice(notice);
  }

  /**
   * Allows a notice to be reported again, provided that its last report is at least
   * `REPORT_EVERY_MS` old.
   */
  #rearmNotice(kind: ClockNotice['kind']): void {
    const reportedAtMs = this.#reportedAtMs.get(kind);
    if (reportedAtMs === undefined) return;
    if (this.#checkedAtMs - reportedAtMs >= REPORT_EVERY_MS) this.#reportedAtMs.delete(kind);
  }
}
