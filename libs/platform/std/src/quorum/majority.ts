/** Majorities over one set of voters (Raft thesis 3.4): any two of them share a voter. */
import { assert } from '../assert.ts';
import type { NodeId } from '../identity.ts';

export type VoteResult = 'won' | 'lost' | 'pending';

export class MajorityQuorum {
  readonly voters: readonly NodeId[];
  readonly #members: ReadonlySet<NodeId>;
  readonly #majoritySize: number;
  readonly #scratch: number[] = [];

  constructor(voters: readonly NodeId[]) {
    assert(voters.length > 0, 'a quorum must have at least one voter');
    this.voters = voters;
    this.#members = new Set(voters);
    this.#majoritySize = Math.floor(voters.length / 2) + 1;
  }

  has(node: NodeId): boolean {
    return this.#members.has(node);
  }

  /** Whether the voters for which `holds` is true form a majority. */
  isReached(holds: (voter: NodeId) => boolean): boolean {
    let count = 0;
    for (const voter of this.voters) if (holds(voter)) count++;
    return count >= this.#majoritySize;
  }

  /** The highest value that a majority has reached. */
  reached(valueOf: (voter: NodeId) => number): number {
    const values = this.#scratch;
    let count = 0;
    for (const voter of this.voters) insertDescending(values, count++, valueOf(voter));
    return values[this.#majoritySize - 1] as number;
  }

  /** The state of an election. A voter that has not answered is absent from `votes`. */
  voteResult(votes: ReadonlyMap<NodeId, boolean>): VoteResult {
    if (this.isReached((voter) => votes.get(voter) === true)) return 'won';
    return this.isReached((voter) => votes.get(voter) !== false) ? 'pending' : 'lost';
  }
}

/** Inserts among the first `count` values. For a handful of voters it is cheaper than `sort` with a comparator. */
function insertDescending(values: number[], count: number, value: number): void {
  let at = count;
  while (at > 0 && (values[at - 1] as number) < value) {
    values[at] = values[at - 1] as number;
    at--;
  }
  values[at] = value;
}
