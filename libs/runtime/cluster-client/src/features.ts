/**
 * During a rolling upgrade, old and new builds run together, and a new build must not write what
 * an old one cannot read. So the replicated state has a feature level (the "state level"), and each
 * build has a highest level that it supports (its "build level").
 *
 * This file tracks the state level (`level`) for a gateway, and raises it towards the build level:
 *   - The tracker polls all members. Once every process supports a higher level, it writes the
 *     command to raise it. A lone process need not wait for the sessions of its earlier runs.
 *   - With `levelLimit`, an operator holds the level in order to be able to downgrade.
 *
 * Invariants
 *   1. `level` is never above the state's, and falls only for another cluster.
 *   2. No request is sent below `LEVEL_FLOOR`, or below the level that it needs: callers go through
 *      `sendOnceReached`. Only reads are, if a full disk alone keeps the level from rising. The
 *      raise changes no data, so they get the answer that they would get after it.
 *   3. Once the level is this build's own, the tracker no longer polls, and no timer runs.
 *   4. The tracker raises the level neither above `levelLimit`, nor to one below the floor.
 */
import { type Failure, failure, type GatewayClaim } from '@kvstore/contract';
import { LEVEL_FLOOR } from '@kvstore/state-machine';
import { Backoff, type Clock, type Timer, type Timers } from '@kvstore/std';
import {
  commonLevel,
  type FeatureView,
  featureView,
  floorRequirement,
  heldParticipant,
  type Participant,
  participantsBelow,
  levelRequirement,
  namesOf,
} from './feature-view.ts';
import type { NodeStatus } from './kv-cluster.ts';

export interface FeatureLevelTrackerOptions {
  /** The highest feature level that this build supports. */
  readonly buildLevel: number;
  /** The highest level that the operator allows. It is at most `buildLevel`. */
  readonly levelLimit?: number | undefined;
  /** True if no other process works on this state. */
  readonly isAlone: boolean;
  /**
   * Returns this gateway's claim: its name, its sessions, and the highest level that it supports.
   * Undefined while the gateway has no session.
   */
  readonly ownClaim: () => GatewayClaim | undefined;
  /** Asks each member for its status, and sends it `ownClaim`. */
  readonly requestStatuses: (timeoutMs: number) => Promise<readonly NodeStatus[]>;
  /**
   * Raises the level. `sessions` are those of the gateways that support `level`. Any other live
   * session may belong to an older gateway, and prevents the raise. 'any' skips that check.
   * Resolves to whether the state has that level now.
   */
  readonly raiseLevel: (level: number, sessions: readonly number[] | 'any') => Promise<boolean>;
  /** The answer to all writes, while the disks take not even a session or the raise. */
  readonly diskRefusal?: () => Failure | undefined;
  /** Called whenever `level` has risen. */
  readonly onLevelRaised?: () => void;
  /** Called once for an older process below the floor, and once for a long wait for reports. */
  readonly onFloorWait?: ((cause: string, needsUpgrade: boolean) => void) | undefined;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly onFatal: (error: unknown) => void;
}

interface Waiter {
  readonly level: number;
  readonly settle: (failure: Failure | undefined) => void;
}

const LEVEL_MIN = 1;
const POLL_TIMEOUT_MS = 1_000;
/**
 * Backoff between status polls: short for a cluster that is starting, and long for one that waits
 * for an operator.
 */
const POLL_BACKOFF = { pauseMsMin: 20, pauseMsMax: 5_000 };
/** Below the floor nothing is served, so the raise must follow the last process promptly. */
const FLOOR_PAUSE_MS_MAX = 100;
/** Answers up to this age are used without asking again. */
const FRESH_MS = 250;
/**
 * How long to wait for a process that has not reported its level, because it may still be starting.
 * After that, requests that need the level fail.
 */
const STARTING_MS = 2_000;
/** A shorter wait below the floor is part of a normal start. */
const LONG_WAIT_MS = 15_000;
const WAITERS_MAX = 1_024;
const RETRY_AFTER_MS = 5_000;

export class FeatureLevelTracker {
  readonly #options: FeatureLevelTrackerOptions;
  readonly #waiters = new Set<Waiter>();
  #stateLevel = LEVEL_MIN;
  /**
   * A summary of the latest status replies: the state's level, the level that each process
   * supports, and the gateways' claims.
   */
  #view: FeatureView | undefined;
  #viewUpdatedAtMs = Number.NEGATIVE_INFINITY;
  /** The time since which every poll has found a process that may not support this build's level. */
  #blockedSinceMs: number | undefined;
  /** The values of `needsUpgrade` that `onFloorWait` has been called with. */
  readonly #reportedWaits = new Set<boolean>();
  #isPolling = false;
  /** Another poll was asked for since the present one began. */
  #isPollStale = false;
  readonly #backoff = new Backoff(POLL_BACKOFF);
  #timer: Timer | undefined;
  #stopped = false;

  constructor(options: FeatureLevelTrackerOptions) {
    this.#options = options;
  }

  get level(): number {
    return this.#stateLevel;
  }

  /** Names of the processes that keep the cluster below this build's level, as last seen. */
  get blockingProcesses(): readonly string[] {
    if (this.#isAtBuildLevel) return [];
    // A limit blocks nothing until the level has reached it.
    const blockers = this.#blockersOf(this.#options.buildLevel).filter(
      ({ isHeld, supportedLevel }) => isHeld !== true || supportedLevel <= this.#stateLevel,
    );
    return namesOf(blockers);
  }

  /** What the store waits for, while it is not known to have `LEVEL_FLOOR`. */
  get floorObstacle(): string | undefined {
    if (this.#servesReads) return undefined;
    if (this.#view?.level === undefined) return 'no storage has reported the feature level yet';
    return floorRequirement(this.#stateLevel, namesOf(this.#blockersOf(LEVEL_FLOOR)));
  }

  /** Records that the state has at least this level. */
  recordLevel(level: number): void {
    if (level <= this.#stateLevel) return;
    this.#stateLevel = level;
    this.#options.onLevelRaised?.();
    if (this.#isAtBuildLevel) this.#timer?.cancel();
    for (const waiter of this.#waiters) if (waiter.level <= level) this.#settle(waiter, undefined);
  }

  /**
   * Calls `send` once the cluster has reached the floor and `level`. A request must not be sent
   * earlier, because processes of an older version would halt on it, or misread it.
   */
  sendOnceReached<Answer>(
    neededLevel: number,
    timeoutMs: number,
    send: (leftMs: number) => Promise<Answer>,
  ): Promise<Answer | Failure> {
    const level = Math.max(neededLevel, LEVEL_FLOOR);
    if (level <= this.#stateLevel) return send(timeoutMs);
    const { clock } = this.#options;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    return this.waitForLevel(level, timeoutMs).then<Answer | Failure>(
      (levelFailure) => levelFailure ?? send(Math.max(deadlineMs - clock.monotonicMs(), 0)),
    );
  }

  /** Like `sendOnceReached`, for a read that needs only the floor. */
  readOnceServed<Answer>(
    timeoutMs: number,
    read: (leftMs: number) => Promise<Answer>,
  ): Promise<Answer | Failure> {
    if (this.#servesReads) return read(timeoutMs);
    const { clock } = this.#options;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    return this.waitForLevel(LEVEL_FLOOR, timeoutMs).then<Answer | Failure>((levelFailure) =>
      levelFailure === undefined || this.#servesReads
        ? read(Math.max(deadlineMs - clock.monotonicMs(), 0))
        : levelFailure,
    );
  }

  /** Call it at the start, and with each new session, which the members do not know yet. */
  recheck(): void {
    this.#backoff.reset();
    this.#pollNow();
  }

  /** The gateway has switched to another cluster, whose level is unknown. */
  forget(): void {
    this.#stateLevel = LEVEL_MIN;
    this.#view = this.#blockedSinceMs = undefined;
    this.recheck();
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
    const stopping = failure('UNAVAILABLE', 'the gateway is stopping');
    for (const waiter of this.#waiters) this.#settle(waiter, stopping);
  }

  /** Resolves when the cluster has this level, or with the reason why it does not. */
  waitForLevel(level: number, timeoutMs: number): Promise<Failure | undefined> {
    if (level <= this.#stateLevel) return Promise.resolve(undefined);
    const { clock, timers } = this.#options;
    const isFresh = clock.monotonicMs() - this.#viewUpdatedAtMs < FRESH_MS;
    const isViewCurrent = isFresh || !this.#needsPolls;
    if (this.#stopped || (isViewCurrent && this.#isWaitUseless(level))) {
      return Promise.resolve(this.#unavailableFailure(level));
    }
    if (this.#waiters.size >= WAITERS_MAX) {
      const detail = 'too many requests are waiting for the feature level of the cluster to rise';
      return Promise.resolve(failure('OVERLOADED', detail, { retryAfterMs: RETRY_AFTER_MS }));
    }
    return new Promise((resolve) => {
      const timeout = timers.after(timeoutMs, () =>
        this.#settle(waiter, this.#unavailableFailure(level)),
      );
      const waiter: Waiter = {
        level,
        settle: (why) => {
          timeout.cancel();
          resolve(why);
        },
      };
      this.#waiters.add(waiter);
      if (!isFresh && !this.#isPolling) this.#pollNow();
    });
  }

  get #isAtBuildLevel(): boolean {
    return this.#stateLevel >= this.#options.buildLevel;
  }

  get #servesReads(): boolean {
    return this.#stateLevel >= LEVEL_FLOOR || this.#floorDiskRefusal !== undefined;
  }

  /** The refusal of a full disk, if that and no older process keeps the store below the floor. */
  get #floorDiskRefusal(): Failure | undefined {
    if (this.#stateLevel >= LEVEL_FLOOR || this.#view?.level === undefined) return undefined;
    return this.#hasOlderProcess ? undefined : this.#options.diskRefusal?.();
  }

  get #hasOlderProcess(): boolean {
    return this.#blockersOf(LEVEL_FLOOR).some(({ hasReported }) => hasReported);
  }

  get #allowedLevel(): number {
    return this.#options.levelLimit ?? this.#options.buildLevel;
  }

  /** A held cluster is still polled, so that the members keep this gateway's claim. */
  get #needsPolls(): boolean {
    const lastLevel = this.#options.isAlone ? this.#allowedLevel : this.#options.buildLevel;
    return !this.#stopped && this.#stateLevel < lastLevel;
  }

  /** The processes that keep the cluster below `level`, as last seen. */
  #blockersOf(level: number): readonly Participant[] {
    const { isAlone, ownClaim } = this.#options;
    if (!isAlone) return this.#view === undefined ? [] : participantsBelow(this.#view, level);
    const isHeld = level > this.#allowedLevel && this.#stateLevel >= this.#allowedLevel;
    const claim = isHeld ? ownClaim() : undefined;
    return claim === undefined ? [] : [heldParticipant(claim)];
  }

  #settle(waiter: Waiter, why: Failure | undefined): void {
    if (this.#waiters.delete(waiter)) waiter.settle(why);
  }

  #pollNow(): void {
    if (!this.#needsPolls) return;
    if (this.#isPolling) return void (this.#isPollStale = true);
    this.#timer?.cancel();
    this.#isPolling = true;
    this.#isPollStale = false;
    this.#poll().then(
      () => this.#afterPoll(),
      (error: unknown) => this.#options.onFatal(error),
    );
  }

  /**
   * Tries once to raise the level to the highest one that all processes support. The raise is a
   * write, so it is skipped while this gateway has no session.
   */
  async #poll(): Promise<void> {
    const { isAlone, requestStatuses, ownClaim, raiseLevel } = this.#options;
    const allowedLevel = this.#allowedLevel;
    const view = this.updateView(await requestStatuses(POLL_TIMEOUT_MS));
    const targetLevel = isAlone ? allowedLevel : Math.min(allowedLevel, commonLevel(view));
    const isHigher = targetLevel > this.#stateLevel && targetLevel >= LEVEL_FLOOR;
    if (!isHigher || ownClaim() === undefined) return;
    const capableClaims = view.claims.filter((claim) => claim.knows >= targetLevel);
    const sessions = capableClaims.flatMap(({ session, formerSessions }) => [
      session,
      ...formerSessions,
    ]);
    const isRaised = await raiseLevel(targetLevel, isAlone ? 'any' : sessions);
    if (isRaised) this.recordLevel(targetLevel);
  }

  /** Updates the view from the members' status replies, even those requested for another purpose. */
  updateView(nodes: readonly NodeStatus[]): FeatureView {
    const view = featureView(nodes, this.#options.ownClaim());
    const nowMs = this.#options.clock.monotonicMs();
    this.#view = view;
    this.#viewUpdatedAtMs = nowMs;
    this.recordLevel(view.level ?? LEVEL_MIN);
    const isBlocked = participantsBelow(view, this.#options.buildLevel).length > 0;
    this.#blockedSinceMs = isBlocked ? (this.#blockedSinceMs ?? nowMs) : undefined;
    return view;
  }

  #afterPoll(): void {
    this.#isPolling = false;
    this.#reportFloorWait();
    for (const waiter of this.#waiters) {
      if (this.#isWaitUseless(waiter.level))
        this.#settle(waiter, this.#unavailableFailure(waiter.level));
    }
    if (!this.#needsPolls) return;
    if (this.#isPollStale) return this.#pollNow();
    const pauseMsMax = this.#stateLevel < LEVEL_FLOOR ? FLOOR_PAUSE_MS_MAX : Infinity;
    const pauseMs = Math.min(this.#backoff.nextMs(), pauseMsMax);
    this.#timer = this.#options.timers.after(pauseMs, () => this.#pollNow());
  }

  #reportFloorWait(): void {
    const cause = this.floorObstacle;
    if (cause === undefined || this.#view?.level === undefined) return;
    const needsUpgrade = this.#hasOlderProcess;
    const waitedMs = this.#options.clock.monotonicMs() - (this.#blockedSinceMs ?? Infinity);
    if (this.#reportedWaits.has(needsUpgrade) || (!needsUpgrade && waitedMs < LONG_WAIT_MS)) return;
    this.#reportedWaits.add(needsUpgrade);
    this.#options.onFloorWait?.(cause, needsUpgrade);
  }

  /**
   * Whether waiting for `level` is useless: a process has reported a lower level, or has reported
   * none for longer than `STARTING_MS`.
   */
  #isWaitUseless(level: number): boolean {
    // Without a report, the store may well have the level. The request waits as for any outage.
    if (this.#view?.level === undefined && this.#stateLevel < LEVEL_FLOOR) return false;
    if (this.#floorDiskRefusal !== undefined) return true;
    // A lone process needs only a write to raise the level.
    if (this.#options.isAlone && this.#options.diskRefusal?.() !== undefined) return true;
    const blockers = this.#blockersOf(level);
    if (blockers.some(({ hasReported }) => hasReported)) return true;
    if (blockers.length === 0 || this.#blockedSinceMs === undefined) return false;
    return this.#options.clock.monotonicMs() - this.#blockedSinceMs > STARTING_MS;
  }

  #unavailableFailure(level: number): Failure {
    const blockers = this.#blockersOf(level);
    const diskRefusal =
      blockers.length === 0 ? this.#options.diskRefusal?.() : this.#floorDiskRefusal;
    if (diskRefusal !== undefined) return diskRefusal;
    const detail =
      this.floorObstacle ??
      (blockers.length === 0
        ? 'timed out checking whether every process of the cluster is new enough for this'
        : `this needs ${levelRequirement(namesOf(blockers))}`);
    return failure('UNAVAILABLE', detail, { retryAfterMs: RETRY_AFTER_MS });
  }
}
