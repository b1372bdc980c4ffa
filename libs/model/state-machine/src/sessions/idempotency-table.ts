/**
 * Idempotency keys. A request that a client retries, perhaps through another gateway or hours
 * later, is applied once.
 *
 *   (principal, namespace, idempotency key) → u64 digest · u64 expires at · outcome
 *
 * An outcome is kept for 24 hours of log time, including that of a failed condition, but not a
 * transient refusal such as an exceeded quota. From feature level 4 on, a key may specify its own
 * lifetime (`idempotency-life.ts`).
 */
import type { LogTimeMs } from '@kvstore/std';
import type { ExpiryIndex } from '../expiry/expiry-index.ts';
import { readU64, writeU64 } from '../records/fixed-fields.ts';
import { DEFAULT_LIFE, idempotencyLife } from './idempotency-life.ts';
import { after } from '../expiry/log-time.ts';
import { ExpiryKind } from '../expiry/expiry-keys.ts';
import type { OrderedStore } from '../keys/ordered-store.ts';
import type { SystemState } from '../system-state.ts';

/** The first feature level at which keys may specify their own lifetime. */
const OWN_LIFE_LEVEL = 4;
/** The outcome follows the digest (at offset 0) and the expiry time (at offset 8). */
const OUTCOME_OFFSET = 16;

/**
 * The stored result of a request. `digest` is a hash of that request, and distinguishes a retry
 * from a different request with the same idempotency key.
 */
export interface RememberedOutcome {
  readonly digest: number;
  /** The bytes written by `encodeOutcome`. A view, valid until the next write. */
  readonly outcome: Uint8Array;
}

export class IdempotencyTable {
  readonly #store: OrderedStore;
  readonly #state: SystemState;
  readonly #expiry: ExpiryIndex;

  constructor(store: OrderedStore, state: SystemState, expiry: ExpiryIndex) {
    this.#store = store;
    this.#state = state;
    this.#expiry = expiry;
  }

  /**
   * Returns the outcome stored under `tableKey`, which encodes the principal, the namespace and the
   * idempotency key. Returns undefined if there is none, or if it has expired. An expired entry is
   * removed.
   */
  find(tableKey: Uint8Array): RememberedOutcome | undefined {
    const stored = this.#store.get(tableKey);
    if (stored === undefined) return undefined;
    const expiresAt = readU64(stored, 8) as LogTimeMs;
    if (expiresAt > this.#state.logTime) {
      return { digest: readU64(stored, 0), outcome: stored.subarray(OUTCOME_OFFSET) };
    }
    this.expire(tableKey, expiresAt);
    return undefined;
  }

  /**
   * Stores an outcome, and schedules its expiry. `key` is the idempotency key alone, whose suffix
   * may specify a lifetime.
   */
  remember(tableKey: Uint8Array, key: string, digest: number, outcome: Uint8Array): void {
    const { logTime, featureLevel } = this.#state;
    const { ms } = featureLevel < OWN_LIFE_LEVEL ? DEFAULT_LIFE : idempotencyLife(key);
    const expiresAt = after(logTime, ms);
    const bytes = new Uint8Array(OUTCOME_OFFSET + outcome.length);
    writeU64(bytes, 0, digest);
    writeU64(bytes, 8, expiresAt);
    bytes.set(outcome, OUTCOME_OFFSET);
    this.#store.put(tableKey, bytes);
    this.#expiry.insert(expiresAt, ExpiryKind.idempotency, tableKey);
  }

  expire(tableKey: Uint8Array, dueAt: LogTimeMs): void {
    this.#store.delete(tableKey);
    this.#expiry.remove(dueAt, ExpiryKind.idempotency, tableKey);
  }
}
