/**
 * Buffers entries that arrived out of order, until the missing entries have been pulled. Bounded in
 * number and bytes: entries that do not fit are dropped and pulled later.
 */
import type { LogEntry, OutcomeRoute } from '@kvstore/contract';
import { type LogIndex, logIndex } from '@kvstore/std';

const ENTRIES_MAX = 1024;
const BYTES_MAX = 16 * 1024 * 1024;

/**
 * An entry that waits to be applied. `routes` names the gateways that wait for its outcomes, and is
 * empty for pulled entries.
 */
export interface PendingEntry {
  readonly entry: LogEntry;
  readonly routes: readonly OutcomeRoute[];
}

export class EntryBuffer {
  readonly #entries = new Map<LogIndex, PendingEntry>();
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(bytesMax = BYTES_MAX) {
    this.#bytesMax = bytesMax;
  }

  get isEmpty(): boolean {
    return this.#entries.size === 0;
  }

  add(pending: PendingEntry): void {
    const { index, body } = pending.entry;
    if (this.#entries.has(index)) return;
    if (this.#entries.size >= ENTRIES_MAX || this.#bytes + body.length > this.#bytesMax) return;
    this.#entries.set(index, pending);
    this.#bytes += body.length;
  }

  /** Takes the entry after `applied`, if it is here. Drops all entries at or below `applied`. */
  takeAfter(applied: LogIndex): PendingEntry | undefined {
    if (this.#entries.size === 0) return undefined;
    for (const index of this.#entries.keys()) if (index <= applied) this.#remove(index);
    return this.#remove(logIndex(applied + 1));
  }

  /** Drops all entries. They are pulled later. */
  clear(): void {
    this.#entries.clear();
    this.#bytes = 0;
  }

  #remove(index: LogIndex): PendingEntry | undefined {
    const pending = this.#entries.get(index);
    if (pending === undefined) return undefined;
    this.#entries.delete(index);
    this.#bytes -= pending.entry.body.length;
    return pending;
  }
}
