/**
 * The leader's in-flight proposals. Batches of one event-loop turn wait in a queue. Once grouped
 * into entries they are pending, until their index commits or this node stops leading. In the
 * latter case their outcome is unknown here.
 *
 * Invariants
 *   1. Every accepted batch is answered exactly once.
 *   2. The queue holds at most `queueBytesMax` bytes of batches.
 */
import {
  countBatchesThatFit,
  type OutcomeRoute,
  type ProposeReply,
  RefusalReason,
} from '@kvstore/contract';
import type { ProposeResult } from '@kvstore/raft';
import { assertNever, type LogIndex, type NodeId } from '@kvstore/std';

export interface Proposal {
  readonly route: OutcomeRoute;
  readonly batch: Uint8Array;
  readonly answer: (reply: ProposeReply) => void;
}

/** Without the batch, whose bytes are in the entry by now. */
type AppendedProposal = Omit<Proposal, 'batch'>;

export class Proposals {
  readonly #queueBytesMax: number;
  #queue: Proposal[] = [];
  #queueBytes = 0;
  readonly #pending = new Map<LogIndex, readonly AppendedProposal[]>();

  constructor(queueBytesMax: number) {
    this.#queueBytesMax = queueBytesMax;
  }

  get pendingEntries(): number {
    return this.#pending.size;
  }

  /** Bytes of the batches in the queue. */
  get queueBytes(): number {
    return this.#queueBytes;
  }

  /**
   * Adds a batch to this turn's queue, or refuses it if the queue is full. Returns true if it is
   * now the only queued batch, so that the caller schedules a `drain`.
   */
  enqueue(proposal: Proposal): boolean {
    if (this.#queueBytes + proposal.batch.length > this.#queueBytesMax) {
      proposal.answer({ kind: 'refused', reason: RefusalReason.overloaded });
      return false;
    }
    this.#queue.push(proposal);
    this.#queueBytes += proposal.batch.length;
    return this.#queue.length === 1;
  }

  /**
   * Empties the queue and returns its batches grouped into entries. A batch is never split. The
   * caller must pass each entry to `recordAppended`, or answer its batches itself (invariant 1).
   */
  drain(): readonly (readonly Proposal[])[] {
    const entries: (readonly Proposal[])[] = [];
    let rest: readonly Proposal[] = this.#queue;
    while (rest.length > 0) {
      // `countBatchesThatFit` returns how many of the leading batches fit into one entry.
      const count = countBatchesThatFit(rest.map((proposal) => proposal.batch));
      entries.push(rest.slice(0, count));
      rest = rest.slice(count);
    }
    this.#queue = [];
    this.#queueBytes = 0;
    return entries;
  }

  recordAppended(index: LogIndex, proposals: readonly Proposal[]): void {
    this.#pending.set(
      index,
      proposals.map(({ route, answer }) => ({ route, answer })),
    );
  }

  /**
   * Answers the proposers of the entry at `index`. Returns the routes of its batches, which tell
   * the storages where to send the outcomes.
   */
  answerCommitted(index: LogIndex): readonly OutcomeRoute[] {
    const proposals = this.#pending.get(index);
    if (proposals === undefined) return [];
    this.#pending.delete(index);
    answerAll(proposals, { kind: 'committed', index });
    return proposals.map((proposal) => proposal.route);
  }

  /** Called when leadership is lost. The next leader decides what becomes of pending entries. */
  abandon(): void {
    for (const proposals of this.#pending.values()) answerAll(proposals, { kind: 'unknown' });
    this.#pending.clear();
  }

  /** Answers everything in the queue without appending it. */
  refuseQueue(leader: NodeId | undefined): void {
    answerAll(this.#queue, { kind: 'not-leader', leader });
    this.#queue = [];
    this.#queueBytes = 0;
  }
}

export function answerAll(proposals: readonly AppendedProposal[], reply: ProposeReply): void {
  for (const proposal of proposals) proposal.answer(reply);
}

/**
 * Converts a refusal by the Raft core to a reply. During a leadership transfer, the gateway is
 * referred to the transfer's target, which is about to lead.
 */
export function refusalOf(proposed: Exclude<ProposeResult, { kind: 'appended' }>): ProposeReply {
  switch (proposed.kind) {
    case 'overloaded':
      return { kind: 'refused', reason: RefusalReason.overloaded };
    case 'transferring':
      return { kind: 'not-leader', leader: proposed.to };
    case 'not-leader':
      return { kind: 'not-leader', leader: proposed.leader };
    default:
      return assertNever(proposed);
  }
}
