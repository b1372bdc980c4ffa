/**
 * Requests that wait for a ReadIndex round of this leader. Each has a number (`context`), which the
 * core returns with the result. Every request is answered once. The core bounds how many wait.
 *
 * The core has no clock, so this class tells it when a round may start beside an open one.
 */
import { type ReadIndexReply, RoundPace } from '@kvstore/contract';
import type { RaftNode, SoftState } from '@kvstore/raft';
import { Alarm, type Clock, type Timers } from '@kvstore/std';
import type { SequencerCounters } from '../sequencer-report.ts';
import type { Ticker } from '../ticker.ts';

export type ReadAnswer = (reply: ReadIndexReply) => void;

export interface ReadRequestsOptions {
  readonly raft: Pick<RaftNode, 'requestRead' | 'overlapReadRound'>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly longRoundTripMs: number;
  readonly ticker: Pick<Ticker, 'wake'>;
  readonly counters: Pick<SequencerCounters, 'readIndexRequests'>;
  readonly softState: () => SoftState;
  /** Processes the core's pending effects. */
  readonly advance: () => void;
}

interface WaitingRequest {
  readonly answer: ReadAnswer;
  readonly arrivedAtMs: number;
}

export class ReadRequests {
  readonly #options: ReadRequestsOptions;
  readonly #waiting = new Map<number, WaitingRequest>();
  readonly #pace: RoundPace;
  readonly #overlapAlarm: Alarm;
  #next = 1;

  constructor(options: ReadRequestsOptions) {
    this.#options = options;
    this.#pace = new RoundPace(options.longRoundTripMs);
    this.#overlapAlarm = new Alarm(options.clock, options.timers, () => this.#startRound());
  }

  /**
   * Requests a read index from the core. The request is answered at once if this replica does not
   * lead, or too many requests wait.
   */
  request(answer: ReadAnswer): void {
    const { raft, clock, ticker, counters, softState } = this.#options;
    // Wake a follower too: a gateway that asks a follower may have had no answer from the leader.
    ticker.wake();
    const context = this.#next++;
    this.#waiting.set(context, { answer, arrivedAtMs: clock.monotonicMs() });
    const requested = raft.requestRead(context);
    if (requested === 'pending') counters.readIndexRequests += 1;
    else if (requested === 'overloaded') this.answer(context, { kind: requested });
    else this.answer(context, { kind: requested, leader: softState().leader });
    this.#startRound();
  }

  /**
   * Resolves to true if a majority confirms this node as leader within `timeoutMs`. A read-index
   * request does this check, and its index is not used.
   */
  async confirmLeadership(timeoutMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const timeout = this.#options.timers.after(timeoutMs, () => resolve(false));
      this.request((reply) => {
        timeout.cancel();
        resolve(reply.kind === 'granted');
      });
    });
  }

  /** Starts one round for the added requests: now if none is open, and otherwise as the pace allows. */
  #startRound(): void {
    const { raft, clock, advance } = this.#options;
    const nowMs = clock.monotonicMs();
    const waitMs = this.#pace.waitMs(nowMs);
    if (waitMs === 0) {
      this.#pace.recordStart(nowMs);
      raft.overlapReadRound();
    } else if (Number.isFinite(waitMs)) this.#overlapAlarm.set(nowMs + waitMs);
    advance();
  }

  answer(context: number, reply: ReadIndexReply): void {
    const request = this.#waiting.get(context);
    if (request === undefined) return;
    this.#waiting.delete(context);
    if (reply.kind === 'granted')
      this.#pace.recordAnswer(request.arrivedAtMs, this.#options.clock.monotonicMs());
    request.answer(reply);
  }

  stop(): void {
    this.#overlapAlarm.cancel();
  }
}
