/**
 * The first entry that backup services still need. Each reports it to every member every few
 * seconds, and is dropped after an hour of silence.
 *
 * Invariant: a restart does not end a hold. Only its existence is stored, so the whole log is needed
 * until a service reports its position, and the hour begins again.
 *
 * After an upgrade from 0.2.0 it is unknown whether there is a service. That ends with a report, or
 * after the same hour.
 */
import { logIndex, type LogIndex } from '@kvstore/std';

/** Stores whether a backup service holds the log of this member. */
export interface BackupHoldStore {
  /** At the start of the process. Undefined if nothing was stored, as by 0.2.0. */
  readonly wasHeld: boolean | undefined;
  /** Does nothing if that is stored already, or while another call is under way. Rejects with `DiskError`. */
  save(isHeld: boolean): Promise<void>;
}

const SILENT_MS = 3_600_000;
/** A running service reports within this time. It is less than a reseal waits. */
const FIRST_REPORT_MS = 60_000;
/** Above this, only the most recently heard services count. */
const SERVICES_MAX = 16;

export class BackupNeeds {
  /** Least recently heard first. */
  readonly #heard = new Map<string, { readonly needs: LogIndex; readonly atMs: number }>();
  #everythingUntilMs = -Infinity;
  #unknownSinceMs = -Infinity;

  /** There may be a service, or none. */
  beginUnknown(nowMs: number): void {
    this.#unknownSinceMs = nowMs;
  }

  isUnknown(nowMs: number): boolean {
    return nowMs <= this.#unknownSinceMs + SILENT_MS;
  }

  /** It is unknown, and even a service that runs may not have reported yet. */
  awaitsFirstReport(nowMs: number): boolean {
    return nowMs <= this.#unknownSinceMs + FIRST_REPORT_MS;
  }

  /** There is a service whose position is unknown. */
  holdEverything(nowMs: number): void {
    this.#everythingUntilMs = nowMs + SILENT_MS;
  }

  /** `needs` is 0 if the service cannot read its position from its destination. The last known one then counts. */
  hear(service: string, needs: LogIndex, nowMs: number): void {
    this.#unknownSinceMs = -Infinity;
    const known = needs > 0 ? needs : this.#heard.get(service)?.needs;
    if (known === undefined) {
      this.holdEverything(nowMs);
      return;
    }
    this.#everythingUntilMs = -Infinity;
    this.#heard.delete(service);
    this.#heard.set(service, { needs: known, atMs: nowMs });
    const [oldest = service] = this.#heard.keys();
    if (this.#heard.size > SERVICES_MAX) this.#heard.delete(oldest);
  }

  /** Undefined while there is no backup service. */
  lowest(nowMs: number): LogIndex | 'everything' | undefined {
    if (nowMs <= this.#everythingUntilMs) return 'everything';
    for (const [service, { atMs }] of this.#heard) {
      if (nowMs - atMs > SILENT_MS) this.#heard.delete(service);
    }
    const needs = Array.from(this.#heard.values(), (each) => each.needs);
    return needs.length === 0 ? undefined : logIndex(Math.min(...needs));
  }
}
