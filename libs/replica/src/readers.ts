/**
 * Tells the leader that this storage serves reads or watches, so that it gets each entry promptly. Without readers it gets
 * entries in larger groups (`LiveLane` of `sequencer`).
 *
 * Invariant: the first read after a pause is reported at once, and so are recent reads to a new leader.
 */
import type { Clock, NodeId } from '@kvstore/std';

const REPORT_MS = 1_000;

export class Readers {
  readonly #clock: Clock;
  readonly #report: (leader: NodeId) => void;
  #leader: NodeId | undefined;
  #reportedAtMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, report: (leader: NodeId) => void) {
    this.#clock = clock;
    this.#report = report;
  }

  /** Called for each request. */
  read(): void {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#reportedAtMs < REPORT_MS) return;
    this.#reportedAtMs = nowMs;
    if (this.#leader !== undefined) this.#report(this.#leader);
  }

  /** Called for each mark. */
  heardLeader(leader: NodeId): void {
    if (leader === this.#leader) return;
    this.#leader = leader;
    if (this.#clock.monotonicMs() - this.#reportedAtMs < 2 * REPORT_MS) this.#report(leader);
  }
}
