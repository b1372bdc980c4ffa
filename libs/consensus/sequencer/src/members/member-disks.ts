/** Tracks the disk state of each member. Other members report theirs in heartbeat responses. */
import { type DiskFault, isDirectoryFault } from '@kvstore/contract';
import type { RaftNode } from '@kvstore/raft';
import type { NodeId } from '@kvstore/std';
import type { Members } from './members.ts';

export type DiskState = 'ok' | 'disk-full' | DiskFault;

export class MemberDisks {
  readonly #raft: RaftNode;
  readonly #members: Members;
  /**
   * The members whose disk is stalled or failing, or whose data directory is missing or was
   * replaced. A full disk does not count as a fault.
   */
  readonly #faults = new Map<NodeId, DiskFault>();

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
    if (state === 'ok' || state === 'disk-full') this.#faults.delete(node);
    else this.#faults.set(node, state);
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
