/**
 * Protects entries that a replica truncated from its log as a torn write. The replica cannot
 * distinguish a write that never finished from an acknowledged one that was damaged later
 * (Alagappan et al., FAST'18). The truncated entries may therefore be committed, and a leader
 * without them would lose data. So the replica takes part in elections as if it still had those
 * entries (`DESIGN.md`, "A torn tail").
 *
 * Invariant: a candidate's log is accepted only if it holds every entry that was committed with
 * this replica's acknowledgement. Either of two conditions proves that:
 *   1. The candidate's log reaches at least as far as the torn tail may have reached.
 *   2. Every other voter has reported its log end in a term after the tail's, and the candidate's
 *      log reaches at least as far as all those ends. That suffices, because a committed entry is
 *      also in the log of one of those voters.
 */
import type { LogIndex, NodeId, Term } from '@kvstore/std';

export interface LogEnd {
  readonly index: LogIndex;
  readonly term: Term;
}

export class TornTail {
  /** How far the torn tail may have reached. Undefined if no tail was ever cut off. */
  readonly #end: LogEnd | undefined;
  /**
   * The log ends that other replicas have reported. A report counts only if its term is higher than
   * the torn tail's term. Until the reporter has entered such a term, the old leader can still
   * extend the reporter's log.
   */
  readonly #reported = new Map<NodeId, LogEnd>();

  constructor(end: LogEnd | undefined) {
    this.#end = end;
  }

  /** Records that `node` has durably entered `term`, and its log ends at `end`. */
  recordLogEnd(node: NodeId, term: number, end: LogEnd): void {
    if (this.#end !== undefined && term > this.#end.term) this.#reported.set(node, end);
  }

  /**
   * Whether the candidate's log contains every entry of the torn tail that may have been
   * committed. Tests conditions 1 and 2 of the invariant.
   */
  isCoveredBy(candidateEnd: LogEnd, otherVoters: readonly NodeId[]): boolean {
    if (this.#end === undefined || reaches(candidateEnd, this.#end)) return true;
    return otherVoters.every((voter) => {
      const voterEnd = this.#reported.get(voter);
      return voterEnd !== undefined && reaches(candidateEnd, voterEnd);
    });
  }
}

function reaches(end: LogEnd, other: LogEnd): boolean {
  return end.term === other.term ? end.index >= other.index : end.term > other.term;
}
