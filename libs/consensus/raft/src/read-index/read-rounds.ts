/**
 * Linearizable reads during one leader's term (ReadIndex: thesis 6.4).
 *
 * Reads wait until a round starts. The round notes the commit index and confirms by heartbeats that a majority still
 * follows this leader. Then it answers its reads with that index. Heartbeats are numbered: a follower that answers
 * number n still followed this leader after n was sent.
 *
 * Invariants
 *   1. A round answers only reads that arrived before it started.
 *   2. A round is confirmed only by responses to heartbeats sent after it started. Each round of
 *      heartbeats has a number of its own (etcd#20418).
 *   3. One read round is in progress at a time. Every later round of heartbeats can confirm it too.
 *   4. A read round starts only after the leader has committed an entry of its own term (etcd#7331). The caller ensures
 *      this, because only it sees the log.
 */
import { assert, type LogIndex } from '@kvstore/std';
import type { ReadGrant } from '../ready.ts';

/** The maximum number of pending reads, including those of the current round. */
export const WAITING_READS_MAX = 4096;

interface Round {
  readonly index: LogIndex;
  /** The caller's opaque ids of the reads in this round. */
  readonly contexts: readonly number[];
  /** The number of the first heartbeat round sent after this read round started. */
  readonly heartbeats: number;
}

export class ReadRounds {
  #waiting: number[] = [];
  #round: Round | undefined;

  /** Returns false when too many reads wait already. */
  add(context: number): boolean {
    const inRound = this.#round?.contexts.length ?? 0;
    if (this.#waiting.length + inRound >= WAITING_READS_MAX) return false;
    this.#waiting.push(context);
    return true;
  }

  get isEmpty(): boolean {
    return this.#round === undefined && this.#waiting.length === 0;
  }

  get canStart(): boolean {
    return this.#round === undefined && this.#waiting.length > 0;
  }

  /**
   * Starts a round for all waiting reads. `heartbeats` is the number of the heartbeat round that is
   * sent now.
   */
  start(heartbeats: number, index: LogIndex): void {
    assert(this.canStart, 'a read round must have reads, and must not start during another round');
    this.#round = { index, contexts: this.#waiting, heartbeats };
    this.#waiting = [];
  }

  /**
   * Returns the reads to grant, now that a majority has answered heartbeat round `confirmed` or a
   * later one.
   */
  confirm(confirmed: number): readonly ReadGrant[] {
    const round = this.#round;
    if (round === undefined || confirmed < round.heartbeats) return [];
    this.#round = undefined;
    return round.contexts.map((context) => ({ context, index: round.index }));
  }

  /** Contexts of all waiting reads, which will never be granted. */
  abandon(): readonly number[] {
    const abandoned = [...(this.#round?.contexts ?? []), ...this.#waiting];
    this.#round = undefined;
    this.#waiting = [];
    return abandoned;
  }
}
