/**
 * Handles damage that is found while a log is opened. `onDamage` decides once whether the log may
 * continue without the lost entries. `onTornTail` is called for an unreadable end of the log, which
 * may be an interrupted write or damage. Both run before the log is modified, so that they can
 * durably record the loss first.
 */
import { LogError } from '@kvstore/sequencer';
import type { LogIndex } from '@kvstore/std';

export interface DamageHandlers {
  /**
   * Called if data that had been durable cannot be read, before the log is modified. If the promise
   * resolves, the log continues with the entries before the damage. Without this handler, opening a
   * damaged log fails.
   */
  readonly onDamage?: (error: LogError) => Promise<void>;
  /**
   * Called before an unreadable end of the log is truncated, with the highest index that this tail
   * could hold. The tail may be a write that never completed. It may also be an acknowledged write
   * that was damaged later, and the two cannot be told apart.
   */
  readonly onTornTail?: (lastIndex: LogIndex) => Promise<void>;
}

export class Damage {
  readonly #handlers: DamageHandlers;
  #error: LogError | undefined;

  constructor(handlers: DamageHandlers) {
    this.#handlers = handlers;
  }

  /** The first damage that was found and accepted. */
  get error(): LogError | undefined {
    return this.#error;
  }

  /** Resolves if the log may continue without the lost entries. Otherwise rejects with `error`. */
  async accept(error: unknown): Promise<void> {
    const isDamage = error instanceof LogError && error.code === 'LOG_CORRUPT';
    const { onDamage } = this.#handlers;
    if (!isDamage || onDamage === undefined) throw error;
    if (this.#error !== undefined) return;
    await onDamage(error);
    this.#error = error;
  }

  /**
   * Resolves when the tail may be truncated. `onTornTail` is skipped if `onDamage` has already
   * accepted a loss.
   */
  async acceptTornTail(lastIndex: LogIndex): Promise<void> {
    if (this.#error === undefined) await this.#handlers.onTornTail?.(lastIndex);
  }
}
