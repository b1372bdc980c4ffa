/**
 * Counts the replies to one set of term queries. The argument is in the Raft design, under "A reader
 * confirms the leader".
 *
 * Invariant: the leader's index is confirmed only by a quorum of the voters that its own reply names,
 * all in its term.
 */
import type { TermReply } from '@kvstore/contract';
import { JointQuorum, type LogIndex, type NodeId } from '@kvstore/std';

export interface Confirmation {
  readonly index: LogIndex;
  /** The quickest voters that form a quorum with the leader. */
  readonly voters: readonly NodeId[];
}

export class TermTally {
  readonly #leader: NodeId;
  /** In order of arrival. */
  readonly #replies = new Map<NodeId, TermReply>();

  constructor(leader: NodeId) {
    this.#leader = leader;
  }

  record(member: NodeId, reply: TermReply): void {
    this.#replies.set(member, reply);
  }

  /** Undefined while the replies do not suffice. */
  get confirmation(): Confirmation | undefined {
    const leader = this.#leader;
    const claim = this.#replies.get(leader);
    if (claim?.unconfirmed === undefined) return undefined;
    const { index, voters, outgoing } = claim.unconfirmed;
    const quorum = new JointQuorum(voters, outgoing);
    const counted: NodeId[] = [];
    const isReached = (): boolean =>
      quorum.isReached((voter) => voter === leader || counted.includes(voter));
    for (const [member, { term }] of this.#replies) {
      if (isReached()) break;
      if (member !== leader && quorum.has(member) && term === claim.term) counted.push(member);
    }
    return isReached() ? { index, voters: counted } : undefined;
  }
}
