/**
 * Term and vote (thesis 3.4, figure 3.1), and how far they are durable.
 *
 * Invariants
 *   1. The term never goes down. A vote is cast once per term and never taken back.
 *   2. A state is first `#current`, then `#taken` by the driver for saving, then `#durable`.
 *
 * Before sending a message that depends on the term or vote, callers check here that it is durable.
 */
import { assert, type NodeId, type Term } from '@kvstore/std';
import type { HardState } from './ready.ts';

export class HardStateCell {
  #current: HardState;
  #taken: HardState;
  #durable: HardState;

  constructor(restored: HardState) {
    this.#current = restored;
    this.#taken = restored;
    this.#durable = restored;
  }

  get term(): Term {
    return this.#current.term;
  }

  get vote(): NodeId | undefined {
    return this.#current.vote;
  }

  get isTermDurable(): boolean {
    return this.#durable.term === this.#current.term;
  }

  get isVoteDurable(): boolean {
    return this.isTermDurable && this.#durable.vote === this.#current.vote;
  }

  /** Enters a later term, with no vote cast in it. */
  enterTerm(term: Term): void {
    assert(term > this.#current.term, 'a new term must be higher than the current one');
    this.#current = { term, vote: undefined };
  }

  castVote(candidate: NodeId): void {
    const vote = this.#current.vote;
    if (vote === candidate) return;
    assert(vote === undefined, 'only one vote may be cast in a term');
    this.#current = { term: this.#current.term, vote: candidate };
  }

  get hasChange(): boolean {
    return this.#taken !== this.#current;
  }

  /** The state to make durable, handed out once. */
  takeChange(): HardState | undefined {
    if (!this.hasChange) return undefined;
    this.#taken = this.#current;
    return this.#current;
  }

  /**
   * Records that `state` is durable. Reports may come out of order, or for a state that was
   * superseded meanwhile.
   */
  markDurable(state: HardState): void {
    assert(
      !isNewer(state, this.#taken),
      'a hard state must be handed out before it is reported as durable',
    );
    if (isNewer(state, this.#durable)) this.#durable = state;
  }
}

function isNewer(a: HardState, b: HardState): boolean {
  if (a.term !== b.term) return a.term > b.term;
  return a.vote !== undefined && a.vote !== b.vote;
}
