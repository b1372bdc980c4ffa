/**
 * Tracks the wall clocks that gateways and the backup service report. These clocks are only
 * compared with the time of the voters' majority. They never affect log timestamps.
 */
import type { ProcessClock } from '@kvstore/contract';

/** A process reports every ten seconds, so one that is silent for this long has exited. */
const FORGOTTEN_MS = 30_000;
const CLIENTS_MAX = 1_024;

export class ClientClocks {
  readonly #heard = new Map<string, { readonly aheadMs: number; readonly atMs: number }>();

  hear({ name, wallMs }: ProcessClock, majorityMs: number, nowMs: number): void {
    if (this.#heard.size >= CLIENTS_MAX && !this.#heard.has(name)) return;
    this.#heard.set(name, { aheadMs: wallMs - majorityMs, atMs: nowMs });
  }

  /** How far each clock was ahead at its last report. */
  *aheadMs(nowMs: number): Iterable<readonly [name: string, aheadMs: number]> {
    for (const [name, { aheadMs, atMs }] of this.#heard) {
      if (nowMs - atMs < FORGOTTEN_MS) yield [name, aheadMs];
      else this.#heard.delete(name);
    }
  }
}
