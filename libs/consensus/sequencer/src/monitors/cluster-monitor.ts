/**
 * Reports the state of the group as this member sees it: the leader, the members, and the loss of a
 * majority. Each change is reported once.
 *
 * The majority counts as lost when no leader was known for `GRACE_MS` and too few members
 * responded. No extra probes are needed: without a leader, this member asks for votes several times
 * a second, and every live member answers. So a silent member is down or unreachable.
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

interface MajorityLoss {
  readonly silent: readonly NodeId[];
  readonly sinceMs: number;
  readonly reportedAtMs: number;
}

export class ClusterMonitor {
  readonly #options: ClusterMonitorOptions;
  readonly #lastSeenMs = new Map<NodeId, number>();
  /** Keeps its value while there is no leader. */
  #lastKnownLeader: NodeId | undefined;
  #hasLeader = false;
  #leaderlessSinceMs: number | undefined;
  #majorityLoss: MajorityLoss | undefined;
  #lastSettledConfiguration: Configuration;

  constructor(options: ClusterMonitorOptions) {
    this.#options = options;
    this.#lastSettledConfiguration = options.members.inForce;
  }

  /** Whether this member has no leader and cannot reach a majority. */
  get isMajorityLost(): boolean {
    return this.#majorityLoss !== undefined;
  }

  /** Records that a Raft message was received from `node`. */
  recordMessage(node: NodeId, nowMs: number): void {
    if (this.#options.members.all.includes(node)) this.#lastSeenMs.set(node, nowMs);
  }

  /** Monotonic time of the last message of another member; undefined when there was none. */
  lastMessageAtMs(node: NodeId): number | undefined {
    return this.#lastSeenMs.get(node);
  }

  /** Called when the role, the term or the leader changes. */
  onSoftStateChange({ leader, term }: SoftState, nowMs: number): void {
    this.#hasLeader = leader !== undefined;
    if (leader === undefined) return;
    this.#leaderlessSinceMs = undefined;
    this.#reportMajorityBack(leader, nowMs);
    if (leader === this.#lastKnownLeader) return;
    const before = this.#lastKnownLeader;
    this.#lastKnownLeader = leader;
    // Not worth reporting for a single node.
    if (!this.#options.members.hasOtherVoters(leader)) return;
    this.#options.onNotice?.({ kind: 'leader-changed', leader, before, term });
  }

  /**
   * Called when a new configuration may have been committed. Only settled configurations, which are
   * committed and not joint, are compared.
   */
  reportMemberChanges(): void {
    const { settled } = this.#options.members;
    if (settled === undefined || settled.configuration === this.#lastSettledConfiguration) return;
    const before = this.#lastSettledConfiguration;
    this.#lastSettledConfiguration = settled.configuration;
    for (const node of this.#lastSeenMs.keys()) {
      if (!this.#options.members.all.includes(node)) this.#lastSeenMs.delete(node);
    }
    // If this member was just admitted, its previous configuration is empty. Do not report all
    // existing members as new.
    if (before.voters.length === 0) return;
    const changes = [...changesOf(before, this.#lastSettledConfiguration)];
    const { voters } = this.#lastSettledConfiguration;
    if (changes.length > 0) this.#options.onNotice?.({ kind: 'members-changed', changes, voters });
  }

  /** Detects and reports the loss of the majority. */
  tick(nowMs: number): void {
    if (this.#hasLeader || this.#majorityLoss !== undefined) return;
    this.#leaderlessSinceMs ??= nowMs;
    if (nowMs - this.#leaderlessSinceMs < GRACE_MS) return;
    const { node, members, onNotice } = this.#options;
    // The default `-SILENT_MS` makes a member that has never sent a message count as silent.
    const isResponsive = (other: NodeId): boolean =>
      other === node || nowMs - (this.#lastSeenMs.get(other) ?? -SILENT_MS) < SILENT_MS;
    if (!members.lacksMajority(isResponsive)) return;
    const { voters, outgoing } = members.inForce;
    const silent = [...new Set([...voters, ...outgoing])]
      .filter((other) => !isResponsive(other))
      .sort();
    this.#majorityLoss = { silent, sinceMs: this.#leaderlessSinceMs, reportedAtMs: nowMs };
    onNotice?.({ kind: 'majority-lost', silent });
  }

  /** Reports that the majority is back, which the existence of a leader proves. */
  #reportMajorityBack(leader: NodeId, nowMs: number): void {
    if (this.#majorityLoss === undefined) return;
    const { silent, sinceMs, reportedAtMs } = this.#majorityLoss;
    this.#majorityLoss = undefined;
    const back = silent.filter((node) => (this.#lastSeenMs.get(node) ?? 0) > reportedAtMs);
    this.#options.onNotice?.({ kind: 'majority-back', back, leader, lostMs: nowMs - sinceMs });
  }
}

function* changesOf(before: Configuration, now: Configuration): Generator<MemberChange> {
  const oldReplicas = replicasOf(before);
  const newReplicas = replicasOf(now);
  for (const node of newReplicas) {
    const isVoter = now.voters.includes(node);
    if (isVoter && !before.voters.includes(node)) yield { node, change: 'votes' };
    if (!isVoter && !oldReplicas.includes(node)) yield { node, change: 'joins' };
    const priority = priorityOf(now, node);
    if (priority !== priorityOf(before, node)) yield { node, change: { priority } };
  }
  for (const node of oldReplicas)
    if (!newReplicas.includes(node)) yield { node, change: 'removed' };
}
