/**
 * Reports the state of the group as this member sees it: the leader, the members, and the loss of a
 * majority. Each change is reported once.
 *
 * The majority counts as lost when no leader was known for `GRACE_MS` and too few members
 * responded. A replica without a leader campaigns several times a second, and every live member
 * answers.
 */
import { type Configuration, priorityOf, replicasOf, type SoftState } from '@kvstore/raft';
import type { NodeId } from '@kvstore/std';
import type { Members } from '../members/members.ts';
import type { MemberChange, SequencerNotice } from '../sequencer-report.ts';

/** Longer than an election takes, even in an idle cluster with slow heartbeats. */
export const GRACE_MS = 3_000;
/** A member counts as silent after this long without a message. */
const SILENT_MS = 2_000;

export interface ClusterMonitorOptions {
  readonly node: NodeId;
  readonly members: Members;
  readonly onNotice: ((notice: SequencerNotice) => void) | undefined;
}

interface Lost {
  readonly silent: readonly NodeId[];
  readonly sinceMs: number;
  readonly reportedAtMs: number;
}

export class ClusterMonitor {
  readonly #of: ClusterMonitorOptions;
  readonly #heardAtMs = new Map<NodeId, number>();
  /** The last leader that was known. */
  #leader: NodeId | undefined;
  #isLed = false;
  #leaderlessSinceMs: number | undefined;
  #lost: Lost | undefined;
  #members: Configuration;

  constructor(options: ClusterMonitorOptions) {
    this.#of = options;
    this.#members = options.members.inForce;
  }

  /** Whether this member has no leader and cannot reach a majority. */
  get isMajorityLost(): boolean {
    return this.#lost !== undefined;
  }

  /** Records that a Raft message was received from `node`. */
  heard(node: NodeId, nowMs: number): void {
    if (this.#of.members.all.includes(node)) this.#heardAtMs.set(node, nowMs);
  }

  /** Monotonic time of the last message of another member; undefined when there was none. */
  heardAtMs(node: NodeId): number | undefined {
    return this.#heardAtMs.get(node);
  }

  /** Called when the role, the term or the leader changes. */
  follow({ leader, term }: SoftState, nowMs: number): void {
    this.#isLed = leader !== undefined;
    if (leader === undefined) return;
    this.#leaderlessSinceMs = undefined;
    this.#found(leader, nowMs);
    if (leader === this.#leader) return;
    const before = this.#leader;
    this.#leader = leader;
    // Not worth reporting for a single node.
    if (!this.#of.members.hasOtherVoters(leader)) return;
    this.#of.onNotice?.({ kind: 'leader-changed', leader, before, term });
  }

  /** Called when a new configuration may have been committed. */
  followMembers(): void {
    const { settled } = this.#of.members;
    if (settled === undefined || settled.configuration === this.#members) return;
    const before = this.#members;
    this.#members = settled.configuration;
    for (const node of this.#heardAtMs.keys()) {
      if (!this.#of.members.all.includes(node)) this.#heardAtMs.delete(node);
    }
    // A member that was just admitted knew no others before.
    if (before.voters.length === 0) return;
    const changes = [...changesOf(before, this.#members)];
    const { voters } = this.#members;
    if (changes.length > 0) this.#of.onNotice?.({ kind: 'members-changed', changes, voters });
  }

  tick(nowMs: number): void {
    if (this.#isLed || this.#lost !== undefined) return;
    this.#leaderlessSinceMs ??= nowMs;
    if (nowMs - this.#leaderlessSinceMs < GRACE_MS) return;
    const { node, members, onNotice } = this.#of;
    const isHeard = (other: NodeId): boolean =>
      other === node || nowMs - (this.#heardAtMs.get(other) ?? -SILENT_MS) < SILENT_MS;
    if (members.reachedByMajority((voter) => Number(isHeard(voter))) !== 0) return;
    const { voters, outgoing } = members.inForce;
    const silent = [...new Set([...voters, ...outgoing])].filter((other) => !isHeard(other)).sort();
    this.#lost = { silent, sinceMs: this.#leaderlessSinceMs, reportedAtMs: nowMs };
    onNotice?.({ kind: 'majority-lost', silent });
  }

  /** Reports that the majority is back, which the existence of a leader proves. */
  #found(leader: NodeId, nowMs: number): void {
    if (this.#lost === undefined) return;
    const { silent, sinceMs, reportedAtMs } = this.#lost;
    this.#lost = undefined;
    const back = silent.filter((node) => (this.#heardAtMs.get(node) ?? 0) > reportedAtMs);
    this.#of.onNotice?.({ kind: 'majority-back', back, leader, lostMs: nowMs - sinceMs });
  }
}

function* changesOf(before: Configuration, now: Configuration): Generator<MemberChange> {
  const was = replicasOf(before);
  const are = replicasOf(now);
  for (const node of are) {
    const votes = now.voters.includes(node);
    if (votes && !before.voters.includes(node)) yield { node, change: 'votes' };
    if (!votes && !was.includes(node)) yield { node, change: 'joins' };
    const priority = priorityOf(now, node);
    if (priority !== priorityOf(before, node)) yield { node, change: { priority } };
  }
  for (const node of was) if (!are.includes(node)) yield { node, change: 'removed' };
}
