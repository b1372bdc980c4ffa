/**
 * The leader's role (thesis figure 3.1, "volatile state on leaders"): progress of the followers,
 * the commit rule, heartbeats, check-quorum, reads, membership, transfers. A `Leader` is created on
 * election and dropped on stepping down, so no state from one term leaks into another.
 *
 * Heartbeats go out in numbered rounds, periodically and whenever reads are waiting. Once a quorum
 * has answered a round, the reads that waited for it are granted, and the lease is extended. The
 * lease is a period in which no other leader can be elected.
 *
 * A transfer starts on request, or in `tick` if another voter has a higher priority or this leader
 * is "reluctant". A reluctant voter should lead only as a last resort, for example because its disk
 * is full. Once the target has the whole log, `timeout-now` makes it start an election.
 *
 * Invariants
 *   1. Only an entry of this term is committed by counting replicas (thesis 3.6.2, figure 3.7).
 *   2. The leader counts itself only for what is durable on its own disk (thesis 10.2.1), and only while it is
 *      a voter.
 *   3. The leader steps down when a configuration in which it does not vote is committed (thesis
 *      4.2.2).
 */
import {
  assert,
  logIndex,
  type LogIndex,
  type LogPosition,
  type NodeId,
  type Term,
} from '@kvstore/std';
import { ENTRY_OVERHEAD_BYTES, EntryKind, type Entry } from './entry.ts';
import type { Change } from './membership/change.ts';
import { replicasOf, votesIn } from './membership/configuration.ts';
import { LeaderPreference } from './membership/preference.ts';
import { Steering } from './membership/steering.ts';
import type { AppendResponse, HeartbeatResponse } from './message.ts';
import type {
  MemberChangeResult,
  MemberStatus,
  ProposeResult,
  TransferResult,
  UnconfirmedIndex,
} from './raft-status.ts';
import { type HeldLease, Lease } from './read-index/lease.ts';
import { ReadRounds } from './read-index/read-rounds.ts';
import { addressTo, type ReplicaState } from './replica-state.ts';
import type { Progress } from './tracker/progress.ts';
import { Replication } from './tracker/replication.ts';
import { Tracker } from './tracker/tracker.ts';
import { Transfer } from './transfer.ts';

export class Leader {
  readonly kind = 'leader';
  readonly #state: ReplicaState;
  readonly #term: Term;
  readonly #tracker: Tracker;
  readonly #replication: Replication;
  readonly #reads = new ReadRounds();
  readonly #lease: Lease;
  /** Also knows whether an entry of this term is committed, which reads and the lease wait for. */
  readonly #membershipChanges: Steering;
  /** Chooses a voter that should lead instead of this replica. */
  readonly #leaderPreference: LeaderPreference;
  #transfer: Transfer | undefined;
  #currentTick = 0;
  #tickedAtMs: number;
  /** The number of the latest heartbeat round. */
  #round = 0;

  constructor(state: ReplicaState, tickedAtMs: number) {
    const { config, hardState, log, membership } = state;
    this.#state = state;
    this.#term = hardState.term;
    this.#tracker = new Tracker(config);
    this.#replication = new Replication(state, this.#tracker);
    this.#lease = new Lease(config.electionTicks, config.tickMs);
    this.#membershipChanges = new Steering(state, this.#tracker);
    this.#leaderPreference = new LeaderPreference(state, this.#tracker);
    this.#tickedAtMs = tickedAtMs;
    membership.beginLeading(log.last.index);
    // Followers are probed from the end of the log. Tick 0, which is now, counts as their last
    // contact.
    this.#tracker.applyConfiguration(membership.configuration, logIndex(log.last.index + 1), 0);
    log.appendNew(this.#term, EntryKind.opening, config.openingBody(this.#term));
  }

  /**
   * Returns false when no majority has responded for one minimum election timeout. The others may
   * have elected another leader by then, and requests to this one would wait in vain.
   */
  tick(nowMs: number): boolean {
    this.#currentTick++;
    this.#tickedAtMs = nowMs;
    const { membership, config } = this.#state;
    const isHeard = (voter: NodeId): boolean => this.#tracker.isActive(voter, this.#currentTick);
    if (!membership.quorum.isReached(isHeard)) return false;
    if (this.#transfer?.isOverAt(this.#currentTick) === true) this.#transfer = undefined;
    if (this.#transfer === undefined) {
      this.#membershipChanges.tick(this.#currentTick);
      this.#maybeStartTransfer();
    }
    if (this.#currentTick % config.heartbeatTicks === 0) this.#sendHeartbeats();
    return true;
  }

  propose(body: Uint8Array): ProposeResult {
    if (this.#transfer !== undefined) return { kind: 'transferring', to: this.#transfer.to };
    const { config, log } = this.#state;
    // An entry is unsettled until it is both committed and durable on this leader's disk. If no
    // entry is unsettled, a proposal of any size is accepted.
    const unsettledBytes = log.unsettledBytes;
    if (
      unsettledBytes > 0 &&
      unsettledBytes + body.length + ENTRY_OVERHEAD_BYTES > config.uncommittedBytesMax
    ) {
      return { kind: 'overloaded' };
    }
    const { index, term } = log.appendNew(this.#term, EntryKind.data, body);
    return { kind: 'appended', index, term };
  }

  changeMembers(changes: readonly Change[]): MemberChangeResult {
    if (this.#transfer !== undefined) return { kind: 'refused', reason: 'transferring' };
    return this.#membershipChanges.proposeChanges(changes);
  }

  transferTo(to: NodeId): TransferResult {
    const { config, membership } = this.#state;
    if (this.#transfer !== undefined) return this.#transfer.to === to ? 'started' : 'transferring';
    if (to === config.id || !membership.configuration.voters.includes(to)) return 'not-a-voter';
    this.#transfer = new Transfer(to, this.#currentTick + config.electionTicks);
    this.#leaderPreference.resetKeepUpCounts();
    this.#maybeSendTimeoutNow();
    return 'started';
  }

  get transferringTo(): NodeId | undefined {
    return this.#transfer?.to;
  }

  /** Commits what a quorum has made durable, if that reaches an entry of this term. */
  maybeCommit(): void {
    const { log, membership } = this.#state;
    const reached = logIndex(membership.quorum.reached((voter) => this.#matchIndexOf(voter)));
    if (reached <= log.commitIndex || log.termAt(reached) !== this.#term) return;
    log.commitTo(reached);
    this.#membershipChanges.onCommit();
  }

  /**
   * True once a configuration in which this leader does not vote is committed. The leader then has
   * to step down.
   */
  get isDismissed(): boolean {
    const { config, log, membership } = this.#state;
    const { index, configuration } = membership.latest;
    return index <= log.commitIndex && !votesIn(configuration, config.id);
  }

  /**
   * Called before a dismissed leader steps down: asks the best active voter to take over at once.
   * Unlike a transfer, this does not wait for the voter to catch up.
   */
  handOverToSuccessor(): void {
    const { membership } = this.#state;
    let best: Progress | undefined;
    for (const voter of membership.configuration.voters) {
      const progress = this.#tracker.of(voter);
      if (progress === undefined || !this.#tracker.isActive(voter, this.#currentTick)) continue;
      if (best === undefined || this.#isBetterSuccessor(progress, best)) best = progress;
    }
    if (best !== undefined) this.#sendTimeoutNow(best.node);
  }

  /** A voter that is not reluctant is better. On a tie, the longer log wins. */
  #isBetterSuccessor(one: Progress, other: Progress): boolean {
    const { reluctant } = this.#state;
    const isReluctant = reluctant.has(one.node);
    if (isReluctant !== reluctant.has(other.node)) return !isReluctant;
    return one.matchIndex > other.matchIndex;
  }

  /**
   * True if nothing is in progress, and every active follower has all entries and has answered the
   * newest heartbeats. Until the next request this leader only needs to show that it is alive.
   */
  get isQuiescent(): boolean {
    const { log } = this.#state;
    const { index } = log.last;
    if (log.commitIndex !== index || log.durableIndex !== index) return false;
    if (this.#transfer !== undefined || !this.#reads.isEmpty) return false;
    if (this.#membershipChanges.isInProgress || this.#leaderPreference.hasPendingCandidate)
      return false;
    for (const { node, matchIndex, confirmedRound } of this.#tracker.followers) {
      const isCaughtUp = matchIndex === index && confirmedRound === this.#round;
      if (!isCaughtUp && this.#tracker.isActive(node, this.#currentTick)) return false;
    }
    return true;
  }

  /**
   * Queues a linearizable read. `context` is the caller's opaque id for the read. Returns false if
   * too many reads are already waiting.
   */
  addRead(context: number): boolean {
    return this.#reads.add(context);
  }

  overlapReadRound(): void {
    this.#reads.allowOverlap();
  }

  get unconfirmedIndex(): UnconfirmedIndex | undefined {
    if (!this.#membershipChanges.hasCommittedInTerm) return undefined;
    const { log, membership } = this.#state;
    const { voters, outgoing } = membership.configuration;
    return { index: log.commitIndex, voters, outgoing };
  }

  get lease(): HeldLease | undefined {
    if (this.#transfer !== undefined || !this.#membershipChanges.hasCommittedInTerm)
      return undefined;
    const { time } = this.#lease;
    return (
      time && {
        sentAtMs: time.sentAtMs,
        durationMs: time.durationMs,
        index: this.#state.log.commitIndex,
      }
    );
  }

  /** Called on stepping down. Returns the contexts of all pending reads. */
  abandonReads(): readonly number[] {
    return this.#reads.abandon();
  }

  /** Returns false when the sender is not a member. */
  onAppendResponse({ from, result }: AppendResponse): boolean {
    const progress = this.#recordContact(from);
    if (progress === undefined) return false;
    const { log } = this.#state;
    if (result.kind === 'rejected') {
      // `hintIndex` and `hintTerm` name the follower's last entry that may match. Terms never
      // decrease along a log, so up to that index the follower has no term above `hintTerm`. So
      // this leader's entries with a higher term cannot match, and are all skipped at once.
      const lastPossibleMatch = log.lastIndexWithTermAtMost(result.hintIndex, result.hintTerm);
      progress.recordRejection(result.rejectedIndex, lastPossibleMatch);
    } else if (result.matchIndex <= log.last.index) {
      const hasAdvanced = progress.recordAcknowledgement(result.matchIndex);
      if (hasAdvanced) {
        this.maybeCommit();
        this.#maybeSendTimeoutNow();
      }
    }
    return true;
  }

  onHeartbeatResponse({ from, round }: HeartbeatResponse): boolean {
    const progress = this.#recordContact(from);
    if (progress === undefined) return false;
    // A round that this leader has not sent confirms nothing.
    const answeredRound = round <= this.#round ? round : 0;
    progress.recordHeartbeatResponse(answeredRound, this.#state.log.last.index, this.#currentTick);
    this.#confirmRounds();
    return true;
  }

  hasSent(to: NodeId, index: LogIndex): boolean {
    return (
      this.#tracker.of(to)?.hasSent(index) === true && this.#tracker.isActive(to, this.#currentTick)
    );
  }

  onLoaded(to: NodeId, previous: LogPosition, entries: readonly Entry[]): void {
    this.#replication.onLoaded(to, previous, entries);
  }

  onLogCompacted(): void {
    this.#replication.onLogCompacted();
  }

  /**
   * Whether there is an append to send, a read round to start, or a load to request. A load reads
   * entries from disk for a follower.
   */
  get hasWork(): boolean {
    return this.#replication.hasWork || this.#canStartReads;
  }

  /** Puts the pending appends, loads and read rounds into the outbox. */
  fillOutbox(): void {
    if (this.#canStartReads) {
      // The reads wait for the next round, which `#sendHeartbeats` starts.
      this.#reads.start(this.#round + 1, this.#state.log.commitIndex);
      this.#sendHeartbeats();
    }
    this.#replication.replicate();
  }

  status(): MemberStatus[] {
    const { configuration } = this.#state.membership;
    return replicasOf(configuration).map((node) => ({
      node,
      votes: votesIn(configuration, node),
      matchIndex: this.#matchIndexOf(node),
      recentlyActive: this.#tracker.isActive(node, this.#currentTick),
      isReluctant: this.#state.reluctant.has(node),
      keptUpTicks: this.#leaderPreference.keptUpTicks(node, this.#currentTick),
    }));
  }

  inspect(): readonly unknown[] {
    const followers = [...this.#tracker.followers].map((progress) => progress.inspect());
    return [this.#currentTick, this.#round, this.#transfer, followers];
  }

  checkInvariants(): void {
    const { last } = this.#state.log;
    assert(last.term === this.#term, 'the log of a leader must end in its own term');
    for (const progress of this.#tracker.followers) progress.checkInvariants(last.index);
  }

  #maybeStartTransfer(): void {
    const preferred = this.#leaderPreference.tick(this.#currentTick);
    // `chooseHandoverTarget` names a successor if this leader is reluctant. This successor takes
    // precedence over `preferred`, a voter of higher priority.
    const handoverTarget = this.#membershipChanges.hasCommittedInTerm
      ? this.#leaderPreference.chooseHandoverTarget(this.#currentTick)
      : undefined;
    const to = handoverTarget ?? preferred;
    if (to !== undefined) this.transferTo(to);
  }

  /** Once the target of a leadership transfer has the whole log, tells it to start an election. */
  #maybeSendTimeoutNow(): void {
    const transfer = this.#transfer;
    if (transfer === undefined || transfer.isSent) return;
    if (this.#matchIndexOf(transfer.to) !== this.#state.log.last.index) return;
    transfer.isSent = true;
    this.#sendTimeoutNow(transfer.to);
  }

  #sendTimeoutNow(to: NodeId): void {
    // The target may be elected at once, before the lease would end. So the lease no longer makes
    // reads safe.
    this.#lease.giveUp();
    this.#state.outbox.send({ kind: 'timeout-now', ...addressTo(this.#state, to) });
  }

  #sendHeartbeats(): void {
    const { config, log, outbox } = this.#state;
    this.#round++;
    this.#lease.recordSent(this.#round, this.#tickedAtMs);
    for (const progress of this.#tracker.followers) {
      outbox.send({
        kind: 'heartbeat-request',
        from: config.id,
        to: progress.node,
        term: this.#term,
        // A follower may commit only entries that are known to match this leader's log.
        commitIndex: logIndex(Math.min(log.commitIndex, progress.matchIndex)),
        round: this.#round,
      });
    }
    this.#confirmRounds();
  }

  /**
   * Finds the latest heartbeat round that a quorum has answered, extends the lease, and grants the
   * reads that waited for that round. This also runs right after sending, because a sole voter is a
   * quorum by itself.
   */
  #confirmRounds(): void {
    const { membership, outbox } = this.#state;
    const confirmed = membership.quorum.reached((voter) => this.#roundConfirmedBy(voter));
    this.#lease.confirm(confirmed);
    outbox.grantReads(this.#reads.confirm(confirmed));
  }

  #roundConfirmedBy(voter: NodeId): number {
    if (voter === this.#state.config.id) return this.#round;
    return this.#tracker.of(voter)?.confirmedRound ?? 0;
  }

  get #canStartReads(): boolean {
    return this.#reads.canStart && this.#membershipChanges.hasCommittedInTerm;
  }

  #recordContact(follower: NodeId): Progress | undefined {
    const progress = this.#tracker.of(follower);
    progress?.recordContact(this.#currentTick);
    return progress;
  }

  #matchIndexOf(node: NodeId): LogIndex {
    const { config, log } = this.#state;
    if (node === config.id) return log.durableIndex;
    return this.#tracker.of(node)?.matchIndex ?? logIndex(0);
  }
}
