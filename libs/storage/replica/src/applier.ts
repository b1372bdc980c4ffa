/**
 * Applies committed entries to the state machine, strictly in order.
 *
 * Invariants
 *   1. An entry is applied only at `applied + 1` and only when it continues this replica's hash
 *      chain.
 *   2. An entry's writes and its position are stored atomically (`endEntry`), so a replay from the
 *      durable position repeats whole entries.
 *   3. An entry with a mismatching hash is not applied: this replica and the log have diverged.
 */
import { decodeBatch, decodeEntryBody, type LogEntry } from '@kvstore/contract';
import { isShortage, type LogPosition, type LogTimeMs, nextChain } from '@kvstore/std';
import type { AppliedResult, Batch, StateMachine } from '@kvstore/state-machine';
import type { EntryMonitor } from './entry-monitor.ts';
import type { ReplicaStore } from './replica-store.ts';

/** This replica and the log have different histories. If the entry is right, the replica must be rebuilt. */
export class DivergedError extends Error {
  override readonly name = 'DivergedError';
  readonly code = 'REPLICA_DIVERGED';
  readonly retryable = false;
}

/** The decoded body of an entry. */
export interface EntryContent {
  readonly stamp: LogTimeMs;
  readonly batches: readonly Batch[];
}

/** Throws `DecodeError`. */
export function decodeEntryContent({ body }: LogEntry): EntryContent {
  const { stamp, batches } = decodeEntryBody(body);
  return { stamp, batches: batches.map(decodeBatch) };
}

export interface Applied {
  /** The entry's batches, in the same order as their outcomes in `result`. */
  readonly batches: readonly Batch[];
  readonly result: AppliedResult;
}

export class Applier {
  readonly #store: ReplicaStore;
  readonly #stateMachine: StateMachine;
  readonly #monitor: EntryMonitor | undefined;

  constructor(store: ReplicaStore, stateMachine: StateMachine, monitor?: EntryMonitor) {
    this.#monitor = monitor;
    this.#store = store;
    this.#stateMachine = stateMachine;
  }

  get applied(): LogPosition {
    return this.#store.applied;
  }

  /**
   * Throws `DivergedError`, or `FeatureLevelError` for an entry of a newer build. Pass `content` if
   * this same entry was already decoded.
   */
  apply(entry: LogEntry, content?: EntryContent): Applied {
    const before = this.#store.applied;
    const expected = nextChain(before.chain, entry.index, entry.term, entry.kind, entry.body);
    if (entry.index !== before.index + 1 || entry.chain !== expected) {
      throw new DivergedError(
        `entry ${entry.index} of term ${entry.term} does not continue the chain of applied entry ` +
          `${before.index}: rebuild this replica from another one`,
      );
    }
    // The monitor watches for entries that might crash the process. `beforeApply` returns true if it
    // wants the entry's estimated work before the entry is applied.
    const wantsEstimate = this.#monitor?.beforeApply(entry.index) === true;
    try {
      const decoded = content ?? decodeEntryContent(entry);
      if (wantsEstimate) this.#monitor?.onHeavyWork(this.#stateMachine.estimateWork(decoded));
      return this.#applyContent(entry, decoded);
    } catch (error) {
      if (!isShortage(error)) this.#monitor?.onApplyFailed(error);
      throw error;
    }
  }

  #applyContent(entry: LogEntry, { stamp, batches }: EntryContent): Applied {
    const { index, term, chain } = entry;
    const result = this.#stateMachine.apply(
      {
        index,
        term,
        // Kind 0 is the opening entry of a leader's term.
        opening: entry.kind === 0,
        stamp,
        batches,
      },
      this.#monitor,
    );
    this.#store.endEntry({ index, term, chain }, entry.body.length);
    return { batches, result };
  }
}
