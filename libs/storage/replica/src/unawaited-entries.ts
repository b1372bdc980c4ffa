/**
 * Holds the live entries that nobody waits for at this storage, because their outcomes come from
 * other storages. Applying such an entry at once would compete for the CPU with the storage that
 * answers the write, and costs more than applying several together (ADR 57).
 *
 * There is no timer. The replica takes the entries at its next wake-up that needs them: an
 * announcement, a request, or an entry that cannot wait.
 *
 * Invariants
 *   1. The entries are consecutive, and their bodies have at most `BYTES_MAX` in all.
 *   2. An entry without routes is never held. It may be a clock entry, for which the leader waits.
 */
import type { LogIndex, NodeId } from '@kvstore/std';
import type { PendingEntry } from './entry-buffer.ts';

/** Enough for the small writes of a light load between two announcements. */
const BYTES_MAX = 16 * 1024;

export class UnawaitedEntries {
  readonly #node: NodeId;
  #entries: PendingEntry[] = [];
  #bytes = 0;

  constructor(node: NodeId) {
    this.#node = node;
  }

  get isEmpty(): boolean {
    return this.#entries.length === 0;
  }

  /** Returns false if the entry cannot wait, or is not the next one after `applied` and those held. */
  tryAdd(pending: PendingEntry, applied: LogIndex): boolean {
    const { entry, routes } = pending;
    if (routes.length === 0 || routes.some(({ home }) => home === this.#node)) return false;
    if (entry.index !== (this.#entries.at(-1)?.entry.index ?? applied) + 1) return false;
    if (this.#bytes + entry.body.length > BYTES_MAX) return false;
    this.#entries.push(pending);
    this.#bytes += entry.body.length;
    return true;
  }

  takeAll(): readonly PendingEntry[] {
    const entries = this.#entries;
    this.#entries = [];
    this.#bytes = 0;
    return entries;
  }
}
