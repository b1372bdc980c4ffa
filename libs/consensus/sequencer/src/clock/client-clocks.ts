/**
 * Tracks the wall clocks that gateways and the backup service report. These clocks are only
 * compared with the time of the voters' majority. They never affect log timestamps.
 */
import type { ProcessClock } from '@kvstore/contract';

/** A process reports every ten seconds, so one that is silent for this long has exited. */
const REPORT_TTL_MS = 30_000;
const CLIENTS_MAX = 1_024;

export class ClientClocks {
  readonly #reports = new Map<string, { readonly aheadMs: number; readonly atMs: number }>();

  /**
   * Records a reported clock. `majorityMs` is the wall time of the voters' majority, and `nowMs` is
   * monotonic time.
   */
  recordReport({ name, wallMs }: ProcessClock, majorityMs: number, nowMs: number): void {
    if (this.#reports.size >= CLIENTS_MAX && !this.#reports.has(name)) return;
    this.#reports.set(name, { aheadMs: wallMs - majorityMs, atMs: nowMs });
  }

  /** How far each clock was ahead at its last report. */
  *aheadMs(nowMs: number): Iterable<readonly [name: string, aheadMs: number]> {
    for (const [name, { aheadMs, atMs }] of this.#reports) {
      if (nowMs - atMs < REPORT_TTL_MS) yield [name, aheadMs];
      else this.#reports.delete(name);
    }
  }
}
