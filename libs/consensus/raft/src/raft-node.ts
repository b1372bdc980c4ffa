/**
 * The public interface of the Raft state machine (Ongaro's thesis, chapters 3, 4, 6.4, 9.6), for
 * one replica of one group. This state machine is known as the core, and its caller as the driver.
 * The core does no IO: what to write, send and load piles up until the driver takes it with
 * `ready()`, as a `Ready`. The driver's manual is the header of `index.ts`; terms and changes of
 * role are in `roles.ts`.
 *
 * Invariants
 *   1. Term and commit index never go down. There is one vote per term.
 *   2. A leader never truncates or changes its own log.
 *   3. A message that promises durability leaves only when that is durable: a vote request after the
 *      candidate's own vote, a grant after the vote, an acceptance after the term and the entries.
 *   4. Whatever a message contains, it is dropped or answered. An assertion fires only when replicas have
 *      diverged or this code is wrong.
 */
import { assert, type Chain, type LogIndex } from '@kvstore/std';
import type { LogPosition, NodeId, Term } from '@kvstore/std';
import { ElectionTimer } from './election-timer.ts';
import type { Entry } from './entry.ts';
import { HardStateCell } from './hard-state-cell.ts';
import { RaftLog } from './log/raft-log.ts';
import type { Change } from './membership/change.ts';
import type { Configuration, LogBase } from './membership/configuration.ts';
import { Membership } from './membership/membership.ts';
import type { Message } from './message.ts';
import { Outbox } from './outbox.ts';
import {
  assertConfig,
  assertRestored,
  type RaftConfig,
  type RestoredState,
} from './raft-config.ts';
import type {
  MemberChangeResult,
  ProposeResult,
  RaftStatus,
  TransferResult,
  UnconfirmedIndex,
} from './raft-status.ts';
import type { HeldLease } from './read-index/lease.ts';
import type { HardState, Ready, SoftState } from './ready.ts';
import type { ReplicaState } from './replica-state.ts';
import { Roles } from './roles.ts';
import { TornTail } from './torn-tail.ts';

export class RaftNode {
  readonly #state: ReplicaState;
  readonly #roles: Roles;
  /** The role, term and leader as of the last `ready()`, kept to detect a change. */
  #lastReportedSoftState: SoftState;
  #lastReportedConfiguration: Configuration;

  constructor(config: RaftConfig, restored: RestoredState) {
    assertConfig(config);
    assertRestored(restored);
    const { tailBytesMax, configurationCodec } = config;
    const log = new RaftLog(restored, {
      tailBytesMax,
      decodeConfiguration: (body) => configurationCodec.decode(body),
    });
    this.#state = {
      config,
      log,
      tornTail: new TornTail(restored.tornTail),
      membership: new Membership(log.configurations),
      hardState: new HardStateCell(restored.hardState),
      timer: new ElectionTimer(config.electionTicks, config.random),
      outbox: new Outbox(),
      reluctant: new Set(),
    };
    this.#roles = new Roles(this.#state);
    this.#lastReportedSoftState = this.#softState();
    this.#lastReportedConfiguration = this.#state.membership.configuration;
  }

  /** Advances time by one tick; `nowMs` is the caller's monotonic time. Missed ticks are not made up for. */
  tick(nowMs: number): void {
    this.#roles.tick(nowMs);
  }

  /**
   * Handles a message, which may come from any sender, out of order or duplicated. The core takes
   * ownership of it.
   */
  step(message: Message): void {
    this.#roles.step(message);
  }

  /** Appends an entry if this replica leads. The core owns `body` from here on. */
  propose(body: Uint8Array): ProposeResult {
    return this.#roles.leaderRole?.propose(body) ?? this.#notLeader;
  }

  /**
   * Proposes the next configuration. The core itself ends the joint consensus phase, and promotes
   * learners.
   */
  changeMembers(changes: readonly Change[]): MemberChangeResult {
    return this.#roles.leaderRole?.changeMembers(changes) ?? this.#notLeader;
  }

  /**
   * Begins to hand leadership over to `to`. Proposals are refused until another leader makes
   * contact. If none does within an election timeout, this replica keeps leading and accepts
   * proposals again.
   */
  transferLeadership(to: NodeId): TransferResult {
    return this.#roles.leaderRole?.transferTo(to) ?? 'not-leader';
  }

  /**
   * Gives up leadership. Used when a leader cannot make progress: heartbeats get through, but
   * entries do not. This replica then waits longer than the others before it campaigns. No effect
   * when it does not lead.
   */
  stepDown(): void {
    this.#roles.stepDown();
  }

  /**
   * Makes this leader campaign for the next term at once; it stays the leader in that term if a
   * majority votes for it. Returns false, without effect, if this replica is not the leader, is
   * transferring leadership, or may not campaign.
   */
  campaignForNextTerm(): boolean {
    return this.#roles.forceReelection();
  }

  /**
   * Requests the index that a linearizable read has to wait for. If the result is 'pending',
   * `context` later comes back in `Ready.reads` or `Ready.abandonedReads`. The core does not
   * interpret `context`.
   */
  requestRead(context: number): 'pending' | 'not-leader' | 'overloaded' {
    const leader = this.#roles.leaderRole;
    if (leader === undefined) return 'not-leader';
    return leader.addRead(context) ? 'pending' : 'overloaded';
  }

  /**
   * Lets the reads that wait now start their round with the next `Ready`, even if other rounds are
   * open. Otherwise they wait for those, and share their round with later reads.
   */
  overlapReadRound(): void {
    this.#roles.leaderRole?.overlapReadRound();
  }

  /**
   * What a reader needs in order to confirm this leader itself (`DESIGN.md`, "A reader confirms the
   * leader"). Undefined unless this replica leads, and has committed an entry of its term.
   */
  get unconfirmedIndex(): UnconfirmedIndex | undefined {
    return this.#roles.leaderRole?.unconfirmedIndex;
  }

  /**
   * The leader's lease, or undefined if this replica has none. No other replica can lead before the
   * lease expires. Until then, a linearizable read needs no heartbeat round, and only waits for the
   * lease's index.
   *
   * The caller checks the expiry. The caller must also discard a cached lease before sending the
   * messages of the next `Ready`, because those messages may announce a new commit index or
   * transfer leadership.
   */
  get lease(): HeldLease | undefined {
    return this.#roles.leaderRole?.lease;
  }

  /**
   * Marks `node` (this replica or another one) as reluctant: it should lead only when no other
   * replica can, as with a full disk. A reluctant leader hands over to an up-to-date voter.
   * Priorities never move leadership to a reluctant voter.
   */
  setReluctant(node: NodeId, isReluctant: boolean): void {
    this.#roles.setReluctant(node, isReluctant);
  }

  /** Reports that the storage of member `node` holds everything up to `index` durably. */
  reportStorageDurable(node: NodeId, index: LogIndex): void {
    this.#state.membership.recordStorageDurable(node, index);
  }

  /**
   * Reports that a log write (`Ready.append` or `Ready.install`) is durable, along with all earlier
   * ones. `index` and `term` are the position at which that write ended. Reports of entries that
   * were overwritten meanwhile are ignored.
   */
  reportLogPersisted(index: LogIndex, term: Term): void {
    if (this.#state.log.markPersisted(index, term)) this.#roles.onLogDurable();
  }

  /** Reports that a `Ready.hardState` is durable. */
  reportHardStatePersisted(state: HardState): void {
    this.#state.hardState.markDurable(state);
    this.#roles.onHardStateDurable();
  }

  /**
   * Whether this replica leads, is in contact with the follower `to`, and has sent it the entries
   * up to `index`.
   */
  hasSent(to: NodeId, index: LogIndex): boolean {
    return this.#roles.leaderRole?.hasSent(to, index) ?? false;
  }

  /**
   * Reports that the leader of `leaderTerm` has committed the entry with this `index` and `term`.
   * The call works like an empty append that is not answered. Returns false, without effect, if
   * this replica leads, is not in `leaderTerm`, or lacks that entry.
   */
  learnCommitted(leaderTerm: Term, index: LogIndex, term: Term): boolean {
    const { hardState, log } = this.#state;
    if (this.#roles.leaderRole !== undefined || leaderTerm !== hardState.term) return false;
    if (log.termAt(index) !== term) return false;
    log.commitTo(index);
    return true;
  }

  /**
   * Answers a `LoadRequest` with entries that the driver has loaded for the slow follower `to`.
   * `entries` begin at `LoadRequest.from`, and `previous` is the position of the entry before them.
   */
  provideLoadedEntries(to: NodeId, previous: LogPosition, entries: readonly Entry[]): void {
    this.#roles.leaderRole?.onLoaded(to, previous, entries);
  }

  /**
   * Called before the driver compacts its log up to `position`. Returns the new base, which must be
   * durable before anything is deleted. `note` is opaque to the core.
   *
   * `position` must be above the current base, and must not exceed any of these: the group's cut
   * point, `durableIndex`, and the last `Ready.commitIndex`.
   */
  cutLog(position: LogPosition, note: Uint8Array): LogBase {
    const base = this.#state.log.cut(position, note);
    this.#roles.leaderRole?.onLogCompacted();
    return base;
  }

  /** Whether there is anything to do for the driver. */
  hasReady(): boolean {
    const { outbox, hardState, log } = this.#state;
    return (
      !outbox.isEmpty ||
      hardState.hasChange ||
      log.hasInstall ||
      log.hasAppend ||
      log.hasNewlyCommitted ||
      this.#roles.leaderRole?.hasWork === true ||
      this.#hasNewConfiguration ||
      this.#hasNewSoftState
    );
  }

  /**
   * True if this replica leads and nothing is in progress. The caller may then delay its next tick.
   * The followers must then delay their own ticks even longer, or they would start an election.
   */
  get isQuiescent(): boolean {
    return this.#roles.leaderRole?.isQuiescent ?? false;
  }

  /** Returns all pending work for the driver. Each item is handed out once. */
  ready(): Ready {
    const { outbox, hardState, log, membership } = this.#state;
    this.#roles.leaderRole?.fillOutbox();
    this.#checkInvariants();
    const softState = this.#hasNewSoftState ? this.#softState() : undefined;
    if (softState !== undefined) this.#lastReportedSoftState = softState;
    const configuration = this.#hasNewConfiguration ? membership.latest : undefined;
    this.#lastReportedConfiguration = membership.configuration;
    const { messages, reads, abandonedReads, loads } = outbox.take();
    const ready: Ready = {
      hardState: hardState.takeChange(),
      install: log.takeInstall(),
      append: log.takeAppend(),
      messages,
      commitIndex: log.hasNewlyCommitted ? log.commitIndex : undefined,
      committed: log.takeCommitted(),
      reads,
      abandonedReads,
      loads,
      configuration,
      softState,
    };
    log.evictSettledEntries();
    return ready;
  }

  status(): RaftStatus {
    const { log, membership } = this.#state;
    return {
      ...this.#softState(),
      baseIndex: log.base.position.index,
      commitIndex: log.commitIndex,
      lastIndex: log.last.index,
      durableIndex: log.durableIndex,
      isUnderRepair: log.isUnderRepair,
      uncommittedBytes: log.unsettledBytes,
      configuration: membership.latest,
      cutPoint: membership.cutPoint(log),
      changePoint: membership.changePoint(log),
      transferringTo: this.#roles.leaderRole?.transferringTo,
      dropped: this.#roles.dropped,
      progress: this.#roles.leaderRole?.status() ?? [],
    };
  }

  /** Highest index known durable on this replica. */
  get durableIndex(): LogIndex {
    return this.#state.log.durableIndex;
  }

  /** Chain up to and including an entry, while the core has it in memory. */
  chainAt(index: LogIndex): Chain | undefined {
    return this.#state.log.chainAt(index);
  }

  /** Term of an entry of the log; undefined when the log does not reach it. */
  termAt(index: LogIndex): Term | undefined {
    return this.#state.log.termAt(index);
  }

  /** An entry, while the core has it in memory. */
  entryAt(index: LogIndex): Entry | undefined {
    return this.#state.log.entryAt(index);
  }

  /**
   * Returns in-memory entries starting at `from`: the first one, and as many more as fit. Empty if
   * `from` is not in memory.
   */
  entriesFrom(from: LogIndex, maxBytes: number): readonly Entry[] {
    return this.#state.log.entriesFrom(from, maxBytes);
  }

  /**
   * Returns the internal state that the log and `status` do not show. Used for diagnosis, and by
   * model checkers to tell states apart.
   */
  inspect(): readonly unknown[] {
    return [this.#state.timer.inspect(), this.#roles.inspect()];
  }

  get #notLeader() {
    return { kind: 'not-leader', leader: this.#roles.leader } as const;
  }

  get #hasNewConfiguration(): boolean {
    return this.#lastReportedConfiguration !== this.#state.membership.configuration;
  }

  get #hasNewSoftState(): boolean {
    const { role, term, leader } = this.#lastReportedSoftState;
    return (
      role !== this.#roles.current.kind ||
      term !== this.#state.hardState.term ||
      leader !== this.#roles.leader
    );
  }

  #softState(): SoftState {
    return {
      role: this.#roles.current.kind,
      term: this.#state.hardState.term,
      leader: this.#roles.leader,
    };
  }

  /** Checks the invariants across the parts before a `Ready` is handed out. O(members). */
  #checkInvariants(): void {
    const { log, hardState } = this.#state;
    assert(
      log.last.term <= hardState.term,
      'the term of the last entry must not exceed the current term',
    );
    log.checkInvariants();
    this.#roles.leaderRole?.checkInvariants();
  }
}
