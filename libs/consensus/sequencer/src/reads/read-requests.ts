/**
 * Requests that wait for a ReadIndex round of this leader. Each has a number (`context`), which the
 * core returns with the result. Every request is answered once. The core bounds how many wait.
 */
import type { ReadIndexReply } from '@kvstore/contract';
import type { RaftNode } from '@kvstore/raft';
import type { NodeId } from '@kvstore/std';

export type ReadAnswer = (reply: ReadIndexReply) => void;

export class ReadRequests {
  readonly #raft: Pick<RaftNode, 'requestRead'>;
  readonly #waiting = new Map<number, ReadAnswer>();
  #next = 1;

  constructor(raft: Pick<RaftNode, 'requestRead'>) {
    this.#raft = raft;
  }

  /**
   * Returns false if the request was answered at once: this replica does not lead, or too many
   * requests wait.
   */
  add(leader: NodeId | undefined, answer: ReadAnswer): boolean {
    const context = this.#next++;
    this.#waiting.set(context, answer);
    const requested = this.#raft.requestRead(context);
    if (requested === 'pending') return true;
    this.answer(
      context,
      requested === 'overloaded' ? { kind: requested } : { kind: requested, leader },
    );
    return false;
  }

  answer(context: number, reply: ReadIndexReply): void {
    const answer = this.#waiting.get(context);
    this.#waiting.delete(context);
    answer?.(reply);
  }
}
