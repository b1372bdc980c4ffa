/**
 * Membership requests, answered by the leader. A request lists the members, changes them, or
 * transfers the leadership. Invariants 2 to 5 concern only changes.
 *
 * A change or a transfer names a desired state, and is checked again after every event. It ends
 * when that state is reached, when the state proves impossible, or at its timeout. If another
 * change is under way, the request waits for it.
 *
 * Invariants
 *   1. A request is answered from a configuration only after this node was confirmed as leader by a
 *      heartbeat round that began after the request arrived.
 *   2. A change is answered with success only when the configuration in force is committed, not
 *      joint, and as requested.
 *   3. After a change was appended the answer is never a refusal: it is success or "unsettled"
 *      (outcome unknown).
 *   4. A new member is added under the disk id that its node reports. That disk must never have
 *      been used in a cluster, and the node must have checked the master key for encryption at
 *      rest.
 *   5. No change leaves a configuration whose majority does not answer (`member-steps.ts`).
 */
import {
  checkMemberRequest,
  type Failure,
  failure,
  isFailure,
  type MemberHello,
  type MemberList,
  type MemberQuestion,
  type MemberReply,
} from '@kvstore/contract';
import type { Change, RaftNode } from '@kvstore/raft';
import type { Clock, NodeId, Timers } from '@kvstore/std';
import {
  busyFailure,
  type ChangeRequest,
  memberList,
  refusalOf,
  refusalToTransfer,
  type Step,
  nextMemberStep,
  storagesBehindFailure,
} from './member-steps.ts';
import type { Members } from './members.ts';
import type { YieldTime } from './succession.ts';

export interface MemberSequencer {
  readonly node: NodeId;
  readonly raft: RaftNode;
  readonly members: Members;
  readonly clock: Clock;
  readonly timers: Timers;
  /** The delay before leadership moves to a member of higher priority. */
  readonly config: YieldTime;
  /**
   * Whether this node leads, confirmed by a round that begins now. False also when there is no
   * answer in time.
   */
  confirmLeadership(timeoutMs: number): Promise<boolean>;
  /** False for a member whose disk has a fault, or whose log makes no progress. */
  readonly canStore: (node: NodeId) => boolean;
  /** Sends a hello request to the consensus process of `node`, and returns its reply. */
  requestHello(node: NodeId): Promise<MemberHello | undefined>;
  /** Processes the Raft core's pending effects. */
  advance(): void;
}

const WAIT_MS_MAX = 60_000;
const WAITING_REQUESTS_MAX = 64;
const HELLO_RETRY_MS = 100;
/**
 * How long a request still waits after the Raft core has given up its transfer. Between distant
 * members, a transfer that succeeds takes longer than an election timeout.
 */
const LATE_TAKEOVER_MS = 1_000;

export class MemberRequests {
  readonly #sequencer: MemberSequencer;
  #wakers: (() => void)[] = [];
  #waitingCount = 0;
  #stopped = false;
  /**
   * The number of changes that are held up because too few of the new voters' storages have the
   * required entries on disk. Meanwhile, the leader's announcements ask the storages to flush.
   */
  #awaitingStoragesCount = 0;

  constructor(sequencer: MemberSequencer) {
    this.#sequencer = sequencer;
  }

  /** Ends all waiting requests. */
  stop(): void {
    this.#stopped = true;
    this.wake();
  }

  /** Makes every waiting request check its condition again. */
  wake(): void {
    const wakers = this.#wakers;
    if (wakers.length === 0) return;
    this.#wakers = [];
    for (const each of wakers) each();
  }

  get isAwaitingStorages(): boolean {
    return this.#awaitingStoragesCount > 0;
  }

  async answer({ request, waitMs }: MemberQuestion): Promise<MemberReply> {
    const validationFailure = checkMemberRequest(request);
    if (validationFailure !== undefined) return validationFailure;
    if (this.#waitingCount >= WAITING_REQUESTS_MAX)
      return busyFailure('Too many membership requests are already waiting.');
    this.#waitingCount += 1;
    const { clock, timers } = this.#sequencer;
    const deadlineMs = clock.monotonicMs() + Math.min(Math.max(waitMs, 0), WAIT_MS_MAX);
    // Wake the request at its deadline. If no other event came, it would not notice its timeout.
    const deadlineTimer = timers.after(deadlineMs - clock.monotonicMs(), () => this.wake());
    try {
      if (!(await this.#sequencer.confirmLeadership(deadlineMs - clock.monotonicMs())))
        return this.#notLeaderReply;
      if (request.kind === 'list') return this.#memberListReply();
      if (request.kind === 'transfer') return await this.#transfer(request.node, deadlineMs);
      return await this.#ensureRequestedState(request, deadlineMs);
    } finally {
      deadlineTimer.cancel();
      this.#waitingCount -= 1;
    }
  }

  // --- changes ----------------------------------------------------------------------------------

  /**
   * Takes a change through these stages, and checks before each whether the request has ended:
   *   1. Wait until no other change is under way.
   *   2. To add a node, fetch its disk id.
   *   3. Propose the change, until the Raft core appends it.
   *   4. Wait for the outcome. An appended change is never proposed again (invariant 3).
   */
  async #ensureRequestedState(request: ChangeRequest, deadlineMs: number): Promise<MemberReply> {
    let isAppended = false;
    let diskId: string | undefined;
    // The answer if the deadline passes before the change is appended. The loop updates it to name
    // the obstacle.
    let timeoutFailure = busyFailure('Another membership change is in progress.');
    for (;;) {
      const step = this.#nextStep(request, diskId);
      if (step.kind === 'done') return this.#memberListReply();
      // This check must follow the success check above: a removed leader no longer leads once its
      // removal is committed.
      if (!this.#isLeader) return isAppended ? { kind: 'unsettled' } : this.#notLeaderReply;
      if (isFailure(step) && !isAppended) return step;
      if (this.#sequencer.clock.monotonicMs() >= deadlineMs) {
        return isAppended ? { kind: 'unsettled' } : timeoutFailure;
      }
      if (step.kind === 'fetch-disk-id') {
        const diskIdOrFailure = await this.#fetchDiskId(request.node);
        if (typeof diskIdOrFailure === 'object') return diskIdOrFailure;
        diskId = diskIdOrFailure;
        const isNodeStarting = diskId === undefined;
        if (isNodeStarting) {
          timeoutFailure = busyFailure(
            `${request.node} has not reached any member yet: check its initial_cluster.`,
          );
          await this.#sleep(HELLO_RETRY_MS);
        }
        continue;
      }
      if (step.kind !== 'change' || isAppended) {
        await this.#waitForNextEvent();
        continue;
      }
      const outcome = this.#propose(step.change);
      switch (outcome) {
        case 'appended':
          isAppended = true;
          this.#sequencer.advance();
          break;
        case 'storages-behind':
          timeoutFailure = storagesBehindFailure(this.#sequencer.raft.status());
          await this.#waitForStorages();
          break;
        case 'later':
          await this.#waitForNextEvent();
          break;
        default:
          return outcome;
      }
    }
  }

  /** Waits for the next event, and counts as awaiting the storages until then. */
  async #waitForStorages(): Promise<void> {
    this.#awaitingStoragesCount += 1;
    await this.#waitForNextEvent();
    this.#awaitingStoragesCount -= 1;
  }

  /**
   * Chooses the next step only from a configuration that is committed and not joint, so that
   * changes run one after another.
   */
  #nextStep(request: ChangeRequest, diskId: string | undefined): Step {
    const settled = this.#sequencer.members.settled;
    if (settled === undefined) return { kind: 'wait' };
    const status = this.#sequencer.raft.status();
    // Leave out members that answer but cannot store entries, so that they do not count toward the
    // majority of the new configuration.
    const progress = status.progress.filter(({ node }) => this.#sequencer.canStore(node));
    return nextMemberStep(request, settled.configuration, { ...status, progress }, diskId);
  }

  /**
   * Proposes the change to the Raft core. 'later' and 'storages-behind' mean that the caller should
   * wait and retry. A `MemberReply` ends the request.
   */
  #propose(change: Change): MemberReply | 'appended' | 'later' | 'storages-behind' {
    const proposed = this.#sequencer.raft.changeMembers([change]);
    if (proposed.kind === 'appended') return 'appended';
    if (proposed.kind === 'not-leader') return this.#notLeaderReply;
    return refusalOf(proposed.reason, change.node, this.#sequencer.raft.status());
  }

  /**
   * Returns the node's disk id, or the reason why the node cannot be added. Returns undefined while
   * the node is still starting, and so has not checked the master key (invariant 4).
   */
  async #fetchDiskId(node: NodeId): Promise<string | Failure | undefined> {
    const hello = await this.#sequencer.requestHello(node);
    if (hello === undefined) {
      return failure(
        'UNAVAILABLE',
        `No consensus process answers as ${node}: start it, then add it.`,
      );
    }
    if (hello.isStarting === true) return undefined;
    // A disk without a cluster id has never been part of a cluster.
    if (hello.clusterId === undefined) return hello.disk;
    return failure(
      'INVALID_ARGUMENT',
      `The disk of ${node} was already used by a member: keep its data directory, and start the node with another, empty one.`,
    );
  }

  // --- leadership -------------------------------------------------------------------------------

  async #transfer(to: NodeId, deadlineMs: number): Promise<MemberReply> {
    const { raft, clock, timers } = this.#sequencer;
    let hasStarted = false;
    let isGivenUp = false;
    let isTooLate = false;
    for (;;) {
      const status = raft.status();
      if (status.leader === to) return this.#memberListReply();
      // While no leader is known, keep waiting, because the target may still be elected.
      const isThirdNodeLeader = !this.#isLeader && status.leader !== undefined;
      if (this.#stopped || isThirdNodeLeader) {
        return hasStarted ? { kind: 'unsettled' } : this.#notLeaderReply;
      }
      // This node still leads, and the Raft core has given up the transfer. A slow target may yet
      // receive the order to campaign.
      if (!isGivenUp && hasStarted && this.#isLeader && status.transferringTo !== to) {
        isGivenUp = true;
        timers.after(LATE_TAKEOVER_MS, () => {
          isTooLate = true;
          this.wake();
        });
      }
      if (isTooLate && this.#isLeader) {
        return failure(
          'COMMIT_UNKNOWN',
          `${to} did not take over in time, but may still do so: list the members, or retry, which is safe.`,
        );
      }
      if (clock.monotonicMs() >= deadlineMs) {
        return hasStarted
          ? { kind: 'unsettled' }
          : busyFailure('A leadership transfer is already in progress.');
      }
      if (this.#isLeader && !hasStarted) {
        const refused = refusalToTransfer(to, status, this.#sequencer.canStore(to));
        if (refused !== undefined) return refused;
        hasStarted = raft.transferLeadership(to) === 'started';
        if (hasStarted) {
          // Advance only after starting a transfer. `advance` wakes all waiting requests, so if it
          // ran on every pass, they would wake each other for ever.
          this.#sequencer.advance();
          continue;
        }
      }
      await this.#waitForNextEvent();
    }
  }

  // --- answers ----------------------------------------------------------------------------------

  get #isLeader(): boolean {
    return !this.#stopped && this.#sequencer.raft.status().role === 'leader';
  }

  get #notLeaderReply(): MemberReply {
    const { leader } = this.#sequencer.raft.status();
    return { kind: 'not-leader', leader: leader === this.#sequencer.node ? undefined : leader };
  }

  #memberListReply(): MemberList {
    return memberList(
      this.#sequencer.raft.status(),
      this.#sequencer.config,
      this.#sequencer.canStore,
    );
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#sequencer.timers.after(ms, resolve));
  }

  #waitForNextEvent(): Promise<void> {
    return new Promise((resolve) => this.#wakers.push(resolve));
  }
}
