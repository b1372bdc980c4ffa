/** Tracks the disk state of each member. Other members report theirs in heartbeat responses. */
import { type DiskFault, type DiskState, isDirectoryFault, SpaceLevel } from '@kvstore/contract';
import type { RaftNode } from '@kvstore/raft';
import type { NodeId } from '@kvstore/std';
import type { Members } from './members.ts';

export class MemberDisks {
  readonly #raft: RaftNode;
  readonly #members: Members;
  /**
   * The members whose disk is stalled or failing, or whose data directory is missing or was
   * replaced. A full disk does not count as a fault.
   */
  readonly #faults = new Map<NodeId, DiskFault>();
  /** The members that are too short of space for growing writes. */
  readonly #shortages = new Map<NodeId, SpaceLevel>();

  constructor(raft: RaftNode, members: Members) {
    this.#raft = raft;
    this.#members = members;
  }

  /**
   * Records a member's disk state. A full or faulty disk makes the member "reluctant": it leads
   * only if no other member can.
   */
  set(node: NodeId, state: DiskState): void {
    this.#raft.setReluctant(node, state !== 'ok');
    this.#faults.delete(node);
    this.#shortages.delete(node);
    if (state === 'space-low') this.#shortages.set(node, SpaceLevel.low);
    else if (state === 'space-critical') this.#shortages.set(node, SpaceLevel.critical);
    else if (state !== 'ok' && state !== 'disk-full') this.#faults.set(node, state);
  }

  /**
   * The level by which the leader admits writes: the best one that a majority of the voters has. A
   * silent voter stores nothing, so its space does not count.
   */
  get admissionLevel(): SpaceLevel {
    if (this.#shortages.size === 0) return SpaceLevel.ample;
    const { progress } = this.#raft.status();
    const active = progress.filter((each) => each.recentlyActive).map(({ node }) => node);
    const levels = active.map((node) => this.#shortages.get(node) ?? SpaceLevel.ample);
    const worst = Math.max(SpaceLevel.ample, ...levels);
    const levelsAboveWorst = this.#members.reachedByMajority(
      (voter) => worst - (levels[active.indexOf(voter)] ?? worst),
    );
    return (worst - (levelsAboveWorst ?? 0)) as SpaceLevel;
  }

  faultOf(node: NodeId): DiskFault | undefined {
    return this.#faults.get(node);
  }

  /**
   * Whether this leader's majority depends on a member whose data directory is gone. Such a member
   * persists nothing. It still acknowledges entries, so that a leader can be elected and the data
   * exported.
   */
  get dependsOnLostDirectory(): boolean {
    if (this.#faults.size === 0) return false;
    const { progress } = this.#raft.status();
    const active = progress.filter((each) => each.recentlyActive).map(({ node }) => node);
    if (!active.some((node) => isDirectoryFault(this.faultOf(node)))) return false;
    const persists = (voter: NodeId): number =>
      Number(active.includes(voter) && !this.#faults.has(voter));
    // `reachedByMajority` returns the highest score that a majority of the voters has reached. A
    // voter scores 1 if it persists entries, so the result is 0 if such voters are not a majority.
    return this.#members.reachedByMajority(persists) === 0;
  }
}
