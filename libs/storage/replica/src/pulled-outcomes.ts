/**
 * Keeps the outcomes of pulled entries (those that the storage fetched itself to catch up) until
 * they can be sent. A pulled entry does not say which gateways wait for its outcomes. Only the
 * leader's live broadcast of that entry does, and it may arrive later.
 *
 * This matters most for session registrations. A gateway can query the missed outcome of an
 * ordinary batch, but after a missed registration it would have to register again.
 */
import type { LogEntry } from '@kvstore/contract';
import type { Applied } from './applier.ts';

/** Only the latest entries are kept, because a live message lags by just a few entries. */
const KEPT_MAX = 16;

export class PulledOutcomes {
  #kept: readonly { readonly entry: LogEntry; readonly applied: Applied }[] = [];

  keep(entry: LogEntry, applied: Applied): void {
    if (applied.batches.length === 0) return;
    this.#kept = [...this.#kept.slice(1 - KEPT_MAX), { entry, applied }];
  }

  /** Removes and returns the outcomes of this entry, if they are kept. */
  take({ index, chain }: LogEntry): Applied | undefined {
    const found = this.#kept.find(({ entry }) => entry.index === index && entry.chain === chain);
    if (found !== undefined) this.#kept = this.#kept.filter((each) => each !== found);
    return found?.applied;
  }
}
