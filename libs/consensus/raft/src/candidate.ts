/**
 * A Raft node that campaigns for leadership (Raft thesis 3.4, 9.6). As a pre-candidate it asks,
 * still in its old term, which voters would vote for it. As a candidate it requests their votes in
 * the next term. A transfer skips the pre-vote.
 *
 * Invariants
 *   1. The candidate's own vote counts once it is durable, and only then are the others asked.
 *      A pre-vote is not stored, so a pre-candidate's own counts at once.
 *   2. Votes are counted against the quorum of the configuration in effect.
 */
import { term, type NodeId, type VoteResult } from '@kvstore/std';
import { addressTo, otherVotersOf, type ReplicaState } from './replica-state.ts';

export class Candidate {
  readonly kind: 'pre-candidate' | 'candidate';
  readonly #state: ReplicaState;
  /**
   * True if the leader asked for this election, to transfer its leadership. Voters must then not
   * ignore the election as disruptive.
   */
  readonly #forced: boolean;
  readonly #votes = new Map<NodeId, boolean>();
  #hasRequestedVotes = false;

  constructor(state: ReplicaState, kind: 'pre-candidate' | 'candidate', forced: boolean) {
    this.#state = state;
    this.kind = kind;
    this.#forced = forced;
  }

  /** Returns the internal state, for diagnosis and for model checkers. */
  inspect(): readonly unknown[] {
    return [this.#forced, this.#hasRequestedVotes, ...[...this.#votes].sort()];
  }

  /** Asks whether the others would vote for this node in the term after its own. */
  startPreVote(): VoteResult {
    requestPreVotes(this.#state, otherVotersOf(this.#state));
    return this.recordVote(this.#state.config.id, /* granted */ true);
  }

  /** Called when the candidate's own vote is durable. The first call requests the votes of the others. */
  requestVotes(): VoteResult {
    if (this.#hasRequestedVotes) return 'pending';
    this.#hasRequestedVotes = true;
    const { log, outbox } = this.#state;
    const { index: lastIndex, term: lastTerm } = log.last;
    for (const to of otherVotersOf(this.#state)) {
      const head = { ...addressTo(this.#state, to), forced: this.#forced };
      outbox.send({ kind: 'vote-request', ...head, lastIndex, lastTerm });
    }
    return this.recordVote(this.#state.config.id, /* granted */ true);
  }

  recordVote(voter: NodeId, granted: boolean): VoteResult {
    const { quorum } = this.#state.membership;
    if (quorum.has(voter) && !this.#votes.has(voter)) this.#votes.set(voter, granted);
    return quorum.voteResult(this.#votes);
  }
}

/**
 * Sends pre-vote requests, but only once this node's term is durable.
 *
 * The request is also a guarantee: a sender in term 5 accepts no more entries from the leader of
 * term 4. A voter that has lost the end of its log relies on that (`torn-tail.ts`). If term 5 were
 * not durable, the sender could crash, restart in term 4, and accept such entries again.
 */
export function requestPreVotes(state: ReplicaState, voters: Iterable<NodeId>): void {
  if (!state.hardState.isTermDurable) return;
  const { index: lastIndex, term: lastTerm } = state.log.last;
  const next = term(state.hardState.term + 1);
  for (const to of voters) {
    const head = { ...addressTo(state, to), term: next };
    state.outbox.send({ kind: 'pre-vote-request', ...head, lastIndex, lastTerm });
  }
}
