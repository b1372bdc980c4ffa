/**
 * Responds to vote and pre-vote requests (thesis 3.4, 3.6.1, 9.6). This replica responds whatever
 * its role, and even if its own configuration does not make it a voter, because the candidate may
 * know a newer configuration in which this replica is a voter.
 *
 * Invariant: the grant of a vote is sent only when the vote is durable, and never after the term
 * has moved on. A pre-vote stores nothing, and is answered at once.
 */
import type { NodeId, Term } from '@kvstore/std';
import type { PreVoteRequest, VoteRequest } from './message.ts';
import { addressTo, otherVotersOf, type ReplicaState } from './replica-state.ts';

export class Voter {
  readonly #state: ReplicaState;
  /** A granted vote whose response is held until the vote is durable. Ignored once the term has changed. */
  #pendingGrant: { readonly to: NodeId; readonly term: Term } | undefined;

  constructor(state: ReplicaState) {
    this.#state = state;
  }

  /**
   * Answers whether this replica would vote for the sender in `request.term`. A grant repeats that
   * term, and a refusal carries this replica's own. Changes neither term, vote nor timer. `leader`
   * is the leader known in this term.
   */
  answerPreVote(request: PreVoteRequest, leader: NodeId | undefined): void {
    const { hardState, outbox } = this.#state;
    const granted = request.term >= hardState.term && this.#couldVoteFor(request, leader);
    outbox.send({
      kind: 'pre-vote-response',
      ...addressTo(this.#state, request.from),
      term: granted ? request.term : hardState.term,
      granted,
    });
  }

  /** Handles a vote request, which must have this replica's term. */
  vote(request: VoteRequest, leader: NodeId | undefined): void {
    if (!this.#couldVoteFor(request, leader)) return this.answer(request.from, /* granted */ false);
    const { hardState, timer } = this.#state;
    hardState.castVote(request.from);
    timer.reset();
    if (hardState.isVoteDurable) this.answer(request.from, /* granted */ true);
    else this.#pendingGrant = { to: request.from, term: hardState.term };
  }

  answer(to: NodeId, granted: boolean): void {
    this.#state.outbox.send({ kind: 'vote-response', ...addressTo(this.#state, to), granted });
  }

  /** Sends the pending grant. Called when the vote of this term has become durable. */
  sendPendingGrant(): void {
    const { pendingCandidate } = this;
    this.#pendingGrant = undefined;
    if (pendingCandidate !== undefined) this.answer(pendingCandidate, /* granted */ true);
  }

  /** The candidate whose grant of this term waits for the disk. */
  get pendingCandidate(): NodeId | undefined {
    const grant = this.#pendingGrant;
    return grant?.term === this.#state.hardState.term ? grant.to : undefined;
  }

  #couldVoteFor(
    { from, term, lastIndex, lastTerm }: PreVoteRequest | VoteRequest,
    leader: NodeId | undefined,
  ): boolean {
    const { hardState, log, tornTail } = this.#state;
    // Within its current term, this replica may repeat its vote for the same candidate. It casts a
    // new vote only if it has not voted yet and knows no leader.
    const hasNoVoteOrLeader = hardState.vote === undefined && leader === undefined;
    const mayVoteInCurrentTerm = hardState.vote === from || hasNoVoteOrLeader;
    if (term === hardState.term && !mayVoteInCurrentTerm) return false;
    if (!log.isCandidateUpToDate(lastIndex, lastTerm)) return false;
    // A torn (partly written) tail that was truncated from this log may have held entries that this
    // replica had acknowledged. Such entries may be committed, so vote only if the candidate's log
    // is certain to contain every committed one.
    return tornTail.isCoveredBy({ index: lastIndex, term: lastTerm }, otherVotersOf(this.#state));
  }
}
