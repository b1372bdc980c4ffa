/**
 * Linearizable reads during one leader's term (ReadIndex: Raft thesis 6.4).
 *
 * There are two kinds of round. A heartbeat round is one broadcast of heartbeats, and has a number.
 * A follower that answers number n still followed this leader after n was sent.
 *
 * A read round takes all waiting reads, and notes the commit index. Once a heartbeat round confirms
 * that a majority still follows this leader, the reads are answered with that index.
 *
 * Invariants
 *   1. A read round answers only reads that arrived before it started.
 *   2. A read round is confirmed only by responses to heartbeats sent after it started. Each
 *      heartbeat round has a number of its own (etcd#20418).
 *   3. A read round starts beside open ones only after `allowOverlap`, and up to `OPEN_ROUNDS_MAX`.
 *      Any later heartbeat round can confirm it too.
 *   4. A read round starts only after the leader has committed an entry of its own term
 *      (etcd#7331). The caller ensures this, because this class does not see the log.
 */
import { assert, type LogIndex } from '@kvstore/std';
import type { ReadGrant } from '../ready.ts';

/** The maximum number of pending reads, including those of the open rounds. */
export const WAITING_READS_MAX = 4096;
export const OPEN_ROUNDS_MAX = 32;

interface ReadRound {
  readonly index: LogIndex;
  /** The caller's opaque ids of the reads in this round. */
  readonly contexts: readonly number[];
  /** The number of the first heartbeat round sent after this read round started. */
  readonly heartbeatRound: number;
}

export class ReadRounds {
  #waiting: number[] = [];
  /** The open rounds, oldest first. */
  #rounds: ReadRound[] = [];
  #readCount = 0;
  #mayOverlap = false;

  /** Returns false when too many reads wait already. */
  add(context: number): boolean {
    if (this.#readCount >= WAITING_READS_MAX) return false;
    this.#readCount += 1;
    this.#waiting.push(context);
    return true;
  }

  get isEmpty(): boolean {
    return this.#readCount === 0;
  }

  /** Lets the reads that wait now start their round before the open ones have ended. */
  allowOverlap(): void {
    this.#mayOverlap = this.#waiting.length > 0;
  }

  get canStart(): boolean {
    const roundsMax = this.#mayOverlap ? OPEN_ROUNDS_MAX : 1;
    return this.#rounds.length < roundsMax && this.#waiting.length > 0;
  }

  /**
   * Starts a round for all waiting reads. `heartbeats` is the number of the heartbeat round that is
   * sent now.
   */
  start(heartbeats: number, index: LogIndex): void {
    assert(this.canStart, 'a read round must have reads, and must be allowed to overlap another');
    this.#rounds.push({ index, contexts: this.#waiting, heartbeatRound: heartbeats });
    this.#waiting = [];
    this.#mayOverlap = false;
  }

  /**
   * Returns the reads to grant, now that a majority has answered heartbeat round `confirmed` or a
   * later one.
   */
  confirm(confirmed: number): readonly ReadGrant[] {
    const grants: ReadGrant[] = [];
    for (let round = this.#rounds[0]; round !== undefined; round = this.#rounds[0]) {
      if (confirmed < round.heartbeatRound) break;
      this.#rounds.shift();
      for (const context of round.contexts) grants.push({ context, index: round.index });
    }
    this.#readCount -= grants.length;
    return grants;
  }

  /** Drops all pending reads, which will never be granted, and returns their contexts. */
  abandon(): readonly number[] {
    const abandoned = [...this.#rounds.flatMap(({ contexts }) => contexts), ...this.#waiting];
    this.#rounds = [];
    this.#waiting = [];
    this.#readCount = 0;
    return abandoned;
  }
}
