/**
 * Keeps the outcomes of pulled entries until the same entries arrive in the leader's live
 * broadcast, because only that message names the gateways waiting for the outcomes.
 *
 * A gateway can query the missing outcomes of its batches, but not the outcome of a session's
 * registration: it would have to register another session.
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
