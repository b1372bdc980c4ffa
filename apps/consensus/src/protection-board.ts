/**
 * Lets each gateway learn whether the other gateways are protected, which means that they require
 * credentials. Gateways do not know each other's names, so they exchange their reports through the
 * consensus processes.
 */
import type { Protection, ReportedProtection } from '@kvstore/contract';
import type { Clock } from '@kvstore/std';

/** Gateways report every ten seconds. A gateway that has missed three reports is assumed to have stopped. */
const AGE_MS_MAX = 35_000;
const GATEWAYS_MAX = 1_024;

export class ProtectionBoard {
  readonly #clock: Clock;
  /** The latest report of each gateway, oldest first. */
  readonly #reports = new Map<string, { readonly isProtected: boolean; readonly atMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Records a report, and returns the latest one of each running gateway. */
  exchange({ gateway, isProtected }: Protection): readonly ReportedProtection[] {
    const nowMs = this.#clock.monotonicMs();
    this.#reports.delete(gateway);
    this.#reports.set(gateway, { isProtected, atMs: nowMs });
    for (const [name, { atMs }] of this.#reports) {
      if (nowMs - atMs <= AGE_MS_MAX && this.#reports.size <= GATEWAYS_MAX) break;
      this.#reports.delete(name);
    }
    return Array.from(this.#reports, ([name, report]) => ({
      gateway: name,
      isProtected: report.isProtected,
      ageMs: nowMs - report.atMs,
    }));
  }
}
