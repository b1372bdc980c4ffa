/**
 * A leader's self-checks, once per tick:
 *   - Entries must get committed. Otherwise the leader reconnects, and finally steps down.
 *   - Its own disk must make progress. Otherwise the leader steps down.
 *
 * `CommitMonitor` and `DiskMonitor` decide when. A stall is tolerated if full disks would prevent
 * any leader from committing: stepping down would only rotate leadership until space is freed.
 */
import type { RaftNode } from '@kvstore/raft';
import { CommitMonitor } from './commit-monitor.ts';
import { DiskMonitor } from './disk-monitor.ts';
import type { Members } from '../members/members.ts';
import type { SequencerOptions } from '../sequencer-options.ts';
import type { SequencerCounters, SequencerNotice } from '../sequencer-report.ts';

export class LeaderMonitor {
  readonly #options: SequencerOptions;
  readonly #raft: RaftNode;
  readonly #members: Members;
  readonly #counters: SequencerCounters;
  readonly #commitMonitor: CommitMonitor;
  readonly #diskMonitor: DiskMonitor;

  constructor(
    options: SequencerOptions,
    core: { readonly raft: RaftNode; readonly members: Members },
    counters: SequencerCounters,
    timeoutTicks: number,
  ) {
    this.#options = options;
    this.#raft = core.raft;
    this.#members = core.members;
    this.#counters = counters;
    this.#commitMonitor = new CommitMonitor(timeoutTicks);
    this.#diskMonitor = new DiskMonitor(timeoutTicks);
  }

  /**
   * Whether the data lane, which carries entries, is disconnected. Always false for a single voter,
   * which needs no connection.
   */
  get isDataLaneDown(): boolean {
    return this.#hasOtherVoters && this.#options.lanes.data.status !== 'connected';
  }

  /**
   * Probes both connections, because a missing leader may mean that nats-server is down. Without a
   * probe, an idle connection takes seconds to notice that, and operators would first be told that
   * members are unresponsive.
   */
  probeLanes(): void {
    const { data, control } = this.#options.lanes;
    data.probe();
    control.probe();
  }

  /** Called when this node becomes leader. */
  reset(): void {
    this.#commitMonitor.reset();
    this.#diskMonitor.reset();
  }

  /**
   * Called on each tick while this node leads. Checks for stalled commits, and then for a stalled
   * disk. If full disks explain a stall, that check is skipped and its timeout restarts.
   */
  tick(): void {
    const hasNoMajorityWithRoom = this.#isBlockedByFullDisks;
    if (hasNoMajorityWithRoom) this.#commitMonitor.reset();
    else this.#checkCommits();

    // A disk still counts as full for a while after space is freed, which would hide a real stall.
    // So the second check is skipped only if this node's own disk also lacks space right now.
    const isStallExplained = hasNoMajorityWithRoom && this.#options.log.spaceError !== undefined;
    if (isStallExplained) this.#diskMonitor.reset();
    // The check ends in stepping down, which is pointless if no other voter can take over.
    else if (this.#hasOtherVoters) this.#checkDisk();
  }

  /** Whether no majority of the voters has room on its disks. */
  get #isBlockedByFullDisks(): boolean {
    const { progress } = this.#raft.status();
    // `isReluctant` marks a member whose disk is full or faulty.
    if (!progress.some((each) => each.isReluctant)) return false;
    // Each voter counts as 1 if its disk has room, and as 0 otherwise. `reachedByMajority` returns
    // the highest value that a majority has reached, so 0 means that no majority has room.
    const withRoom = new Map(progress.map((each) => [each.node, each.isReluctant ? 0 : 1]));
    return this.#members.reachedByMajority((voter) => withRoom.get(voter)) === 0;
  }

  get #hasOtherVoters(): boolean {
    return this.#members.hasOtherVoters(this.#options.node);
  }

  #checkCommits(): void {
    const { commitIndex, lastIndex } = this.#raft.status();
    const action = this.#commitMonitor.tick(commitIndex, lastIndex, this.isDataLaneDown);
    if (action === 'wait') return;
    const notice = { kind: 'commit-stalled', action } as const;
    if (action === 'resign') {
      this.#resign(notice);
      return;
    }
    this.#counters.reconnects += 1;
    this.#options.lanes.data.reconnect();
    this.#options.onNotice?.(notice);
  }

  #checkDisk(): void {
    const { durableIndex, lastIndex } = this.#raft.status();
    const action = this.#diskMonitor.tick(durableIndex, lastIndex);
    if (action === 'resign') this.#resign({ kind: 'disk-stalled' });
  }

  #resign(why: SequencerNotice): void {
    this.#counters.resignations += 1;
    this.#raft.stepDown();
    this.#options.onNotice?.(why);
  }
}
