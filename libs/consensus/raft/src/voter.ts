/**
 * Responds to vote and pre-vote requests (thesis 3.4, 3.6.1, 9.6). The responses do not depend on
 * this replica's role or configuration: a candidate may know a newer configuration.
 *
 * Invariant: a grant is sent only when the vote is durable, and never after the term has moved on.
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

  /** Changes neither term, vote nor timer. `leader` is the leader known in this term. */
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
    if (!this.#couldVoteFor(request, leader)) return this.answer(request.from, false);
    const { hardState, timer } = this.#state;
    hardState.castVote(request.from);
    timer.reset();
    if (hardState.isVoteDurable) this.answer(request.from, true);
    else this.#pendingGrant = { to: request.from, term: hardState.term };
  }

  answer(to: NodeId, granted: boolean): void {
    this.#state.outbox.send({ kind: 'vote-response', ...addressTo(this.#state, to), granted });
  }

  /** Sends the pending grant. Called when the vote of this term has become durable. */
  sendPendingGrant(): void {
    const { pendingCandidate } = this;
    this.#pendingGrant = undefined;
    if (pendingCandidate !== undefined) this.answer(pendingCandidate, true);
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
    const hasNoVoteOrLeader = hardState.vote === undefined && leader === undefined;
    if (term === hardState.term && hardState.vote !== from && !hasNoVoteOrLeader) return false;
    if (!log.isUpToDate(lastIndex, lastTerm)) return false;
    // If a torn write was truncated from the end of this log, it may have held acknowledged
    // entries. The candidate's log must contain all of those that may have been committed.
    return tornTail.isCoveredBy({ index: lastIndex, term: lastTerm }, otherVotersOf(this.#state));
  }
}
