/**
 * Runs one seed from start to verdict: a cluster starts, clients work while faults happen (safety
 * phase), the faults end and everything must come to rest in a bounded time (liveness phase), and
 * what clients saw is checked against what was committed.
 */
import { ClusterChecker } from './invariants/cluster-checker.ts';
import { reaches } from './invariants/ghost.ts';
import { HistoryInvariants } from './invariants/history-invariants.ts';
import { InvariantViolation, Ledger } from './invariants/ledger.ts';
import { LeaseLife } from './invariants/lease-life.ts';
import { LockInvariants } from './invariants/lock-invariants.ts';
import { isQuorum, replicasOf } from './invariants/quorums.ts';
import { FaultAtlas, FaultClass } from './world/faults/fault-atlas.ts';
import { Nemesis } from './world/faults/nemesis.ts';
import { Scheduler } from './world/scheduler.ts';
import { SimCluster, type SimNode } from './world/sim-cluster.ts';
import { NO_REDUCTION, optionsOf, type Reduction, type SimOptions } from './world/sim-options.ts';
import { WorkloadRunner } from './world/clients/workload.ts';
import { FEATURE_LEVEL, LEVEL_FLOOR } from '@kvstore/state-machine';
import type { NodeId } from '@kvstore/std';

export type LogLine = (ms: number, who: string, what: string, detail: string) => void;

export interface SeedReport {
  readonly seed: number;
  readonly violation: InvariantViolation | undefined;
  readonly traceHash: string;
  readonly events: number;
  readonly simulatedMs: number;
  readonly operations: number;
  /** Whether the history was too hard to order, so that I18 or S7 was not checked. */
  readonly gaveUp: boolean;
  readonly faults: FaultAtlas;
  readonly ledger: Ledger;
}

/** Ten election timeouts of at most 600 ms. */
const LEADER_WITHIN_MS = 6_000;
const CONVERGED_WITHIN_MS = 10_000;
/**
 * Twice the longest time to live, to allow for one more leader change, plus the time to notice the
 * expiry.
 */
const LEASES_ENDED_WITHIN_MS = 6_000;
const STEADY_MS = 1_000;
/** The time within which an idle leader must start to rest. */
const REST_WITHIN_MS = 3_000;
/** The longest election timeout on a slow clock, plus the network delay of the request. */
const MISSED_WITHIN_MS = 700;
/**
 * If all disks were full recently, each node waits this much longer for another node to stand for
 * election.
 */
const RELUCTANT_MS = 700;
/** Long enough for all attempts of a request to time out. */
const GIVEN_UP_WITHIN_MS = 120_000;
const STEP_MS = 50;

/** Must be called outside of any promise: it runs all microtasks itself. */
export function runSeed(
  seed: number,
  reduction: Reduction = NO_REDUCTION,
  log: LogLine = () => undefined,
): SeedReport {
  return new SeedRun(optionsOf(seed, reduction), log).run();
}

let current: Scheduler | undefined;

/** Handles an unhandled rejection, which is a bug in the simulated code. */
export function failCurrentSeed(error: unknown): void {
  if (current === undefined) throw error;
  current.fail(error);
}

class SeedRun {
  readonly #options: SimOptions;
  readonly #scheduler = new Scheduler();
  readonly #atlas = new FaultAtlas();
  readonly #ledger = new Ledger((violation) => this.#scheduler.fail(violation));
  readonly #checker: ClusterChecker;
  readonly #cluster: SimCluster;
  readonly #clients: WorkloadRunner;
  readonly #nemesis: Nemesis;
  #gaveUp = false;

  constructor(options: SimOptions, log: LogLine) {
    this.#options = options;
    const tell = (who: string, what: string, detail: string): void => {
      log(this.#scheduler.nowMs, who, what, detail);
    };
    this.#checker = new ClusterChecker(options, this.#scheduler, this.#ledger, this.#atlas, tell);
    this.#cluster = new SimCluster(this.#scheduler, options, this.#atlas, this.#checker);
    this.#checker.watch(this.#cluster);
    this.#clients = new WorkloadRunner(this.#scheduler, this.#cluster, options, this.#atlas);
    this.#checker.onDied = (process) => {
      if (process.role === 'gateway') this.#clients.gatewayDied(process);
    };
    this.#nemesis = new Nemesis(this.#scheduler, this.#cluster, options, this.#atlas, (what) => {
      tell('', 'fault', what);
    });
  }

  run(): SeedReport {
    current = this.#scheduler;
    let violation: InvariantViolation | undefined;
    try {
      this.#safety();
      this.#liveness();
      this.#history();
    } catch (error) {
      violation = asViolation(error);
    } finally {
      current = undefined;
    }
    return {
      violation,
      seed: this.#options.seed,
      traceHash: this.#scheduler.traceHash,
      events: this.#scheduler.events,
      simulatedMs: this.#scheduler.nowMs,
      operations: this.#clients.operations,
      gaveUp: this.#gaveUp,
      faults: this.#atlas,
      ledger: this.#ledger,
    };
  }

  #safety(): void {
    this.#cluster.startAll();
    this.#scheduler.settle();
    const { comparisons, shortHistory, workload } = this.#options;
    if (comparisons || shortHistory || workload.lockingClients > 0) this.#knowLevel();
    this.#clients.start();
    this.#nemesis.start();
    this.#scheduler.settle();
    const { safetyMs, quietMs } = this.#options;
    this.#scheduler.runUntil((safetyMs - quietMs) * 1000);
    this.#clients.stop();
    this.#scheduler.runUntil(safetyMs * 1000);
  }

  /**
   * Runs before any fault, because leases, comparisons and retention rules are unavailable until
   * every process has reported that it supports them.
   */
  #knowLevel(): void {
    const { gateways } = this.#cluster;
    const isKnown = (): boolean =>
      gateways.every(
        ({ client }) =>
          client?.featureLevel === (this.#options.heldLevel ? LEVEL_FLOOR : FEATURE_LEVEL),
      );
    this.#within('L2', CONVERGED_WITHIN_MS, isKnown, 'gateways wait for the feature level');
  }

  #liveness(): void {
    this.#nemesis.heal();
    this.#scheduler.settle();
    this.#scheduler.runUntil(this.#nemesis.overAtUs);
    const isSettled = (): boolean => this.#hasLeader || this.#waitsForLostVoter;
    this.#within('L1', LEADER_WITHIN_MS, isSettled, 'no leader');
    if (this.#waitsForLostVoter) {
      // Why: a write is in the history only when its client has an answer or has given up.
      this.#within('L2', GIVEN_UP_WITHIN_MS, () => this.#clients.running === 0, 'requests wait');
      return;
    }
    this.#within('L2', CONVERGED_WITHIN_MS, () => this.#waiting === 0, 'requests wait');
    this.#within('L3', CONVERGED_WITHIN_MS, () => this.#hasConverged, 'storages are behind');
    this.#within('L2', CONVERGED_WITHIN_MS, this.#lastRound(), 'the last requests wait');
    this.#within('L3', CONVERGED_WITHIN_MS, () => this.#hasConverged, 'storages are behind');
    if (this.#options.workload.lockingClients > 0) {
      this.#within('L5', LEASES_ENDED_WITHIN_MS, () => this.#leases === 0, 'leases are left');
    }
    this.#expectSteadyLeader();
    this.#loseIdleLeader();
  }

  #expectSteadyLeader(mayFollowClocks = true): void {
    const before = this.#leadership;
    const { reliefs, clockJumps } = this.#checker;
    this.#scheduler.runUntil(this.#scheduler.nowUs + STEADY_MS * 1000);
    // Why: leadership may be moving to a voter of higher priority just now.
    this.#within('L1', LEADER_WITHIN_MS, () => this.#hasLeader, 'no leader');
    // One retry is allowed, because a membership change that completes after the faults can put the
    // clocks of a majority ahead.
    if (mayFollowClocks && this.#checker.clockJumps > clockJumps)
      return this.#expectSteadyLeader(false);
    const now = this.#leadership;
    const isRelieved = this.#checker.reliefs > reliefs;
    const isExcused = before === now || isRelieved || this.#isHandedOver(before, now);
    this.#ledger.expect('L1', isExcused, () => {
      return `${before} became ${now} with nothing wrong`;
    });
  }

  /**
   * The loss of a resting leader is not noticed by heartbeats for a while, but must be noticed
   * through requests.
   */
  #loseIdleLeader(): void {
    const leader = this.#leader;
    if (leader === undefined) return;
    // A member that was lost before its first report keeps the store below the floor. Its gateways
    // then refuse requests themselves, so nobody asks for the leader.
    const { gateways } = this.#cluster;
    if (gateways.every(({ client }) => (client?.featureLevel ?? 0) < LEVEL_FLOOR)) return;
    const { configuration } = this.#checker.ghost.logOf(leader.id);
    const canFollow = (node: NodeId): boolean =>
      node !== leader.id && this.#members.some(({ id }) => id === node);
    if (!isQuorum(configuration, canFollow)) return;
    const untilMs = this.#scheduler.nowMs + REST_WITHIN_MS;
    while (!this.#checker.isAtRest(leader.id) && this.#scheduler.nowMs < untilMs) {
      this.#scheduler.runUntil(this.#scheduler.nowUs + STEP_MS * 1000);
    }
    if (leader.consensus === undefined || !this.#checker.isAtRest(leader.id)) return;
    this.#cluster.kill(leader.consensus);
    const answered = this.#lastRound();
    // Waits for a candidate instead of a new leader, because an election may end in a tie.
    const stands = (): boolean =>
      this.#members.some(({ sequencer }) => sequencer?.status().role !== 'follower');
    const mayHoldBack = this.#options.periods['disk-full'] !== undefined;
    const boundMs = MISSED_WITHIN_MS + (mayHoldBack ? RELUCTANT_MS : 0);
    this.#within('L4', boundMs, stands, 'nobody stands for election');
    this.#within('L2', CONVERGED_WITHIN_MS, answered, 'the last requests wait');
  }

  /** Returns a function that tells whether all requests are answered. */
  #lastRound(): () => boolean {
    let answered = false;
    this.#clients.finalRound().then(
      () => {
        answered = true;
      },
      (error: unknown) => this.#scheduler.fail(error),
    );
    this.#scheduler.settle();
    return () => answered;
  }

  #within(
    id: 'L1' | 'L2' | 'L3' | 'L4' | 'L5',
    boundMs: number,
    holds: () => boolean,
    what: string,
  ): void {
    const untilMs = this.#scheduler.nowMs + boundMs;
    while (!holds() && this.#scheduler.nowMs < untilMs) {
      this.#scheduler.runUntil(this.#scheduler.nowUs + STEP_MS * 1000);
    }
    this.#ledger.expect(id, holds(), () => `${what} after ${boundMs} ms: ${this.#state}`);
  }

  #history(): void {
    const { committed } = this.#checker.ghost;
    let replayed: HistoryInvariants | undefined;
    const leases = new LeaseLife(this.#ledger);
    HistoryInvariants.replay(this.#ledger, committed, leases).then(
      (result) => {
        replayed = result;
      },
      (error: unknown) => this.#scheduler.fail(error),
    );
    this.#scheduler.settle();
    if (replayed === undefined) throw new Error('the replay did not finish');
    for (const { id, replica } of this.#cluster.nodes) {
      if (replica === undefined) continue;
      this.#checker.storages.checkState(id, replica.store);
      this.#checker.storages.compared(id, replica.replica.comparisonResults);
      this.#checker.storages.past?.countDropped(replica.store);
    }
    this.#checker.storages.checkReplayed(committed.length, replayed.hash);
    replayed.check(this.#clients.history, this.#clients.weakReads);
    replayed.checkSerial(this.#clients.severalKeysHistory);
    replayed.checkStamps(this.#clients.stampedWrites);
    replayed.checkWatched(this.#clients.watched);
    replayed.checkPastReads(this.#clients.pastReads);
    if (this.#options.workload.lockingClients > 0) this.#checkLocks(replayed, leases);
    this.#gaveUp = replayed.gaveUp;
  }

  #checkLocks(replayed: HistoryInvariants, leases: LeaseLife): void {
    const history = this.#clients.lockHistory;
    for (const { revision } of history.writes) {
      if (revision === 0) this.#atlas.count(FaultClass.formerHolder);
    }
    new LockInvariants(this.#ledger, leases, replayed.changes()).check(history);
  }

  /** The members that can be expected to run. A damaged node may refuse to start. */
  get #members() {
    const leader = this.#leader;
    const members = leader && replicasOf(this.#checker.ghost.logOf(leader.id).configuration);
    return this.#cluster.nodes.filter(({ id, consensus }) => {
      return consensus?.isAlive === true && members?.includes(id) !== false;
    });
  }

  get #waiting(): number {
    return this.#clients.running + this.#nemesis.operator.waiting;
  }

  get #leadership(): string {
    const leader = this.#leader;
    if (leader === undefined) return 'nobody';
    return `${leader.id} in term ${leader.sequencer?.status().term}`;
  }

  get #leader(): SimNode | undefined {
    return this.#cluster.nodes.find(({ sequencer }) => sequencer?.status().role === 'leader');
  }

  /** A voter of higher priority may take over, and a leader hands over when its removal, which may have begun long before, ends. */
  #isHandedOver(before: string, now: string): boolean {
    const leader = this.#leader;
    if (leader === undefined) return false;
    const { priorities, voters } = this.#checker.ghost.logOf(leader.id).configuration;
    if (!voters.some((node) => before.startsWith(`${node} `))) return true;
    const of = (leadership: string): number =>
      priorities.find(({ node }) => leadership.startsWith(`${node} `))?.priority ?? 0;
    return of(now) > of(before);
  }

  get #hasLeader(): boolean {
    return this.#leadership !== 'nobody';
  }

  /**
   * True if a damaged voter refuses to start, and no log of the others reaches the torn tails of a
   * quorum: the damaged one may have the only copy of a committed entry, so no leader may be
   * elected.
   */
  get #waitsForLostVoter(): boolean {
    const { nodes } = this.#cluster;
    const running = nodes.filter(({ consensus }) => consensus?.isAlive === true);
    const isRecovering = running.some(({ sequencer }) => sequencer === undefined);
    const isLost = nodes.some((node) => node.damaged && !running.includes(node));
    if (!isLost || isRecovering || this.#hasLeader) return false;
    const logs = running.map(({ id }) => this.#checker.ghost.logOf(id));
    return !logs.some(({ last, tornTail, configuration }) => {
      const willing = logs.filter((log) => reaches(last, log.last) && reaches(last, log.tornTail));
      const votes = (voter: NodeId): boolean => willing.some(({ node }) => node === voter);
      return reaches(last, tornTail) && isQuorum(configuration, votes);
    });
  }

  get #hasConverged(): boolean {
    const commits = this.#members.map(({ sequencer }) => sequencer?.status().commitIndex ?? -1);
    const applied = this.#cluster.nodes.map(({ replica }) => replica?.store.applied.index ?? -1);
    return new Set([...commits, ...applied]).size === 1;
  }

  /** The highest number of leases that any storage still has. */
  get #leases(): number {
    return Math.max(...this.#cluster.nodes.map(({ replica }) => replica?.replica.leaseCount ?? 0));
  }

  get #state(): string {
    const nodes = this.#cluster.nodes.map(({ id, consensus, sequencer, replica }) => {
      const status = sequencer?.status();
      const state = consensus?.isAlive === true ? (status?.role ?? 'recovering') : 'down';
      const applied = replica?.store.applied.index ?? '-';
      return `${id} ${state} term ${status?.term} commit ${status?.commitIndex} last ${status?.lastIndex} applied ${applied}`;
    });
    return [...nodes, `${this.#waiting} requests wait`].join('; ');
  }
}

function asViolation(error: unknown): InvariantViolation {
  if (error instanceof InvariantViolation) return error;
  const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
  return new InvariantViolation('assertion', text);
}
