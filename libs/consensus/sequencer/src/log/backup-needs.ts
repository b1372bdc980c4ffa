/**
 * Tracks the first log entry that backup services still need. Each service reports its position to
 * every member every few seconds. After an hour of silence a service is *absent*: it may come back,
 * or backups may have been turned off. An absent service does not hold the log. After an upgrade
 * from 0.2.0, a member also assumes an absent service, because that version did not store whether
 * there is a service.
 *
 * Invariants
 *   1. A service's hold on the log survives a restart. Its position is not stored, so the whole log
 *      is needed until a service reports its position, or becomes absent after an hour.
 *   2. The absent state never times out. Only a report or `release` ends it.
 */
import { logIndex, type LogIndex } from '@kvstore/std';
import { LRUCache } from 'lru-cache';

/** Stores whether a backup service holds the log of this member. */
export interface BackupHoldStore {
  /** The stored value at process start. Undefined if nothing was stored, as with version 0.2.0. */
  readonly wasHeld: boolean | undefined;
  /** Does nothing if the value is unchanged or another save is in progress. Rejects with `DiskError`. */
  save(isHeld: boolean): Promise<void>;
}

const SILENT_MS = 3_600_000;
/** Above this limit, only the services that reported most recently are tracked. */
const SERVICES_MAX = 16;

export class BackupNeeds {
  /** The last report of each service. */
  readonly #reports = new LRUCache<string, { readonly needs: LogIndex; readonly atMs: number }>({
    max: SERVICES_MAX,
  });
  /** Until this time, the whole log is held for a service whose position is unknown. */
  #holdAllUntilMs = -Infinity;
  /** When nothing holds the log, true means an absent service, and false means no service. */
  #mayHaveService = false;

  /** Starts in the absent state, in which it is unknown whether a backup service exists. */
  assumeAbsentService(): void {
    this.#mayHaveService = true;
  }

  /**
   * Whether a backup service may exist, although none holds the log at the moment. The caller then
   * keeps a larger reserve of log entries, in case the service comes back.
   */
  isServiceAbsent(nowMs: number): boolean {
    return this.#mayHaveService && this.lowestNeededIndex(nowMs) === undefined;
  }

  /** Releases the hold on the log until a service reports again. */
  release(): void {
    this.#mayHaveService = false;
    this.#holdAllUntilMs = -Infinity;
    this.#reports.clear();
  }

  /** Holds the whole log for up to an hour, on behalf of a service whose position is unknown. */
  holdEverything(nowMs: number): void {
    this.#mayHaveService = true;
    this.#holdAllUntilMs = nowMs + SILENT_MS;
  }

  /**
   * Records a service's report. `needs` is the first entry that it needs, or undefined if it
   * cannot read its position from the backup destination. Its last known position is then used.
   */
  recordReport(service: string, needs: LogIndex | undefined, nowMs: number): void {
    this.#mayHaveService = true;
    const neededIndex = needs ?? this.#reports.get(service)?.needs;
    if (neededIndex === undefined) {
      this.holdEverything(nowMs);
      return;
    }
    this.#holdAllUntilMs = -Infinity;
    this.#reports.set(service, { needs: neededIndex, atMs: nowMs });
  }

  /**
   * Returns the first entry that any backup service needs, or undefined if there is no service or
   * it is absent.
   */
  lowestNeededIndex(nowMs: number): LogIndex | 'everything' | undefined {
    if (nowMs <= this.#holdAllUntilMs) return 'everything';
    const silent = [...this.#reports].filter(([, { atMs }]) => nowMs - atMs > SILENT_MS);
    for (const [service] of silent) this.#reports.delete(service);
    const needs = Array.from(this.#reports.values(), (each) => each.needs);
    return needs.length === 0 ? undefined : logIndex(Math.min(...needs));
  }
}
