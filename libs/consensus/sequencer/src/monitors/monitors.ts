/**
 * The monitors of one sequencer, which detect and report faults. The sequencer passes on its ticks
 * and its changes of role.
 */
import type { ConsensusStatus } from '@kvstore/contract';
import { type RaftNode, Role, type SoftState } from '@kvstore/raft';
import type { LogIndex, NodeId } from '@kvstore/std';
import { ClockMonitor, type ClockMonitorOptions } from '../clock/clock-monitor.ts';
import type { MemberDisks } from '../members/member-disks.ts';
import type { Members } from '../members/members.ts';
import type { SequencerConfig, SequencerOptions } from '../sequencer-options.ts';
import type { SequencerCounters, SequencerNotice } from '../sequencer-report.ts';
import type { Storages } from '../storages/storages.ts';
import { ClusterMonitor, GRACE_MS } from './cluster-monitor.ts';
import { LeaderMonitor } from './leader-monitor.ts';
import { type PartPosition, ProgressMonitor } from './progress-monitor.ts';
import { SilenceMonitor } from './silence-monitor.ts';
import { SuccessionMonitor } from './succession-monitor.ts';

/** Election timeouts without a commit, or without an fsync, after which a leader is stalled. */
const STALL_TIMEOUTS = 2;

interface MonitoredParts extends Pick<
  ClockMonitorOptions,
  'clusterClock' | 'confirmLeadership' | 'advance'
> {
  readonly raft: RaftNode;
  readonly members: Members;
  readonly disks: MemberDisks;
  readonly storages: Storages;
  readonly config: SequencerConfig;
  readonly counters: SequencerCounters;
}

export class Monitors {
  readonly cluster: ClusterMonitor;
  readonly leader: LeaderMonitor;
  readonly clock: ClockMonitor;
  readonly silence: SilenceMonitor;
  readonly progress: ProgressMonitor;
  readonly succession: SuccessionMonitor;
  readonly #options: SequencerOptions;
  readonly #parts: MonitoredParts;
  readonly #reportedForeignNodes = new Set<string>();

  constructor(options: SequencerOptions, parts: MonitoredParts) {
    this.#options = options;
    this.#parts = parts;
    const { node, clock } = options;
    const { members, storages, config, counters } = parts;
    const onNotice = (notice: SequencerNotice): void => options.onNotice?.(notice);
    const stallTicks = STALL_TIMEOUTS * config.electionTicks;
    this.cluster = new ClusterMonitor({ node, members, onNotice });
    this.leader = new LeaderMonitor(options, parts, counters, stallTicks);
    this.clock = new ClockMonitor({
      ...parts,
      clock,
      wallClockOffsetsMs: () =>
        storages.wallClockOffsetsMs(node, clock.wallMs(), clock.monotonicMs()),
      hasClocksSince: (sinceMs) => storages.hasClocksSince(node, sinceMs),
      onNotice: (notice) => {
        // Skew concerns one member's clock. The other notices report that the clocks of a majority
        // have jumped.
        if (notice.kind !== 'clock-skew') counters.clockJumps += 1;
        onNotice(notice);
      },
    });
    this.silence = new SilenceMonitor({
      node,
      members,
      lastMessageAtMs: (part, other) =>
        part === 'storage' ? storages.lastBeaconAtMs(other) : this.cluster.lastMessageAtMs(other),
      onNotice,
    });
    this.progress = new ProgressMonitor({ positions: () => this.#positions(), onNotice });
    this.succession = new SuccessionMonitor(config, onNotice);
  }

  onSoftStateChange(state: SoftState, wasLeader: boolean): void {
    this.cluster.onSoftStateChange(state, this.#options.clock.monotonicMs());
    const isLeader = state.role === Role.leader;
    if (isLeader === wasLeader) return;
    this.silence.reset();
    this.progress.reset();
  }

  onBecameLeader(): void {
    this.leader.reset();
    this.clock.onBecomeLeader();
    this.succession.reset();
  }

  /** Runs the checks for faults. The leader may step down as a result. */
  tickAsLeader(commitIndex: LogIndex): void {
    const { clock } = this.#options;
    this.leader.tick();
    this.clock.tick();
    this.silence.tick(clock.monotonicMs());
    this.progress.tick(clock.monotonicMs(), commitIndex);
  }

  /**
   * Called when the process `node` turns out to belong to another cluster. If that is also the name
   * of a member here, warns once per name.
   */
  reportForeign(node: string): void {
    this.#options.onOtherStore?.(node);
    const isMember = this.#parts.members.all.some((each) => each === node);
    if (!isMember || this.#reportedForeignNodes.has(node)) return;
    this.#reportedForeignNodes.add(node);
    this.#options.onNotice?.({ kind: 'foreign-member', node });
  }

  /** Whether a member's disk works and its log advances. */
  canStore(node: NodeId): boolean {
    return (
      this.#parts.disks.faultOf(node) === undefined && !this.progress.isStuck('consensus', node)
    );
  }

  /** The progress and the health of each member, while this node leads. */
  memberProgress(): ConsensusStatus['progress'] {
    const { raft, disks } = this.#parts;
    return raft.status().progress.map((each) => ({
      node: each.node,
      votes: each.votes,
      matchIndex: each.matchIndex,
      healthy: each.recentlyActive && this.canStore(each.node),
      // `isReluctant` marks a member whose disk is full or faulty.
      isDiskFull: each.isReluctant && disks.faultOf(each.node) === undefined,
      isStuck: this.progress.isStuck('consensus', each.node),
      isStorageStuck: this.progress.isStuck('storage', each.node),
    }));
  }

  /** The log index that each responsive consensus and storage process has reached. */
  *#positions(): Generator<PartPosition> {
    const { raft, storages } = this.#parts;
    const nowMs = this.#options.clock.monotonicMs();
    for (const { node, matchIndex } of raft.status().progress) {
      // A member counts as answering for `GRACE_MS` after its last message. The core's
      // `recentlyActive` is too strict here: one late heartbeat would drop the member from this
      // list, and its stuck log would count as healthy again.
      const silentMs = nowMs - (this.cluster.lastMessageAtMs(node) ?? -Infinity);
      if (silentMs <= GRACE_MS) yield { node, part: 'consensus', index: matchIndex };
      const applied = storages.appliedIndexOf(node, nowMs);
      if (applied !== undefined) yield { node, part: 'storage', index: applied };
    }
  }
}
