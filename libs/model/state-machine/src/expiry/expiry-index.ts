/**
 * An index of the items that expire by log time, ordered by their expiry: user keys, sessions,
 * idempotency keys and uploads. Leases are kept in a second instance of this class, with another
 * `table`. In this file, an entry is a row of the index, not a log entry.
 *
 * The entry of a user key or an idempotency key is due exactly when its item expires, and is
 * removed together with the item. A session's entry may be due too early, because extending a
 * session does not change the index. When such an entry is due, it is moved to the session's real
 * expiry (`session-table.ts`).
 *
 * The store key of the first entry is cached, which saves a lookup each time a log entry is
 * applied. Once that entry is removed, the cached key is only a lower bound, until the next lookup.
 * Scans start at the cached key, so they skip the tombstones that expired items have left before
 * that key. This matters when thousands of items expire together.
 */
import { assert, compareBytes, equalBytes } from '@kvstore/std';
import {
  decodeExpiryKey,
  dueAtOf,
  expiryEnd,
  expiryFrom,
  type ExpiryItem,
  type ExpiryKind,
  expiryKey,
  ExpiryTable,
} from './expiry-keys.ts';
import type { OrderedStore } from '../keys/ordered-store.ts';

const NO_VALUE = new Uint8Array(0);

export class ExpiryIndex {
  readonly #store: OrderedStore;
  readonly #table: ExpiryTable;
  /** Invariant: no entry is before this key. */
  #firstKey: Uint8Array;
  /** When the first entry is due, or Infinity if there is none. Only a lower bound unless `#isFirstExact`. */
  #earliestDueAt = 0;
  /** Whether `#firstKey` is the key of the first entry, or there is no entry. */
  #isFirstExact = false;

  constructor(store: OrderedStore, table: ExpiryTable = ExpiryTable.others) {
    this.#store = store;
    this.#table = table;
    this.#firstKey = expiryFrom(0, table);
  }

  insert(dueAt: number, kind: ExpiryKind, id: Uint8Array): void {
    const key = expiryKey(dueAt, kind, id, this.#table);
    this.#store.put(key, NO_VALUE);
    if (dueAt > this.#earliestDueAt) return;
    if (dueAt === this.#earliestDueAt && compareBytes(key, this.#firstKey) > 0) return;
    this.#cacheFirst(key);
  }

  remove(dueAt: number, kind: ExpiryKind, id: Uint8Array): void {
    assert(
      dueAt >= this.#earliestDueAt,
      'a removed expiry entry must not be due before the earliest one',
    );
    const key = expiryKey(dueAt, kind, id, this.#table);
    this.#store.delete(key);
    if (dueAt === this.#earliestDueAt && equalBytes(key, this.#firstKey))
      this.#isFirstExact = false;
  }

  /** When the first entry is due. Undefined if there is none. */
  get earliestDueAt(): number | undefined {
    if (!this.#isFirstExact) this.#findFirst();
    return this.#earliestDueAt === Infinity ? undefined : this.#earliestDueAt;
  }

  /**
   * Up to `limit` entries that are due at or before `now`, earliest first. The caller owns them.
   * With `after`, only those that are due later than that.
   */
  dueItems(now: number, limit: number, after?: number): readonly ExpiryItem[] {
    if (this.#earliestDueAt > now || (after !== undefined && after >= now)) return [];
    // `#earliestDueAt` may have been only a lower bound. Make it exact, and check again.
    this.#findFirst();
    if (this.#earliestDueAt > now) return [];
    const items: ExpiryItem[] = [];
    const skipsEarliest = after !== undefined && after >= this.#earliestDueAt;
    const from = skipsEarliest ? expiryFrom(after + 1, this.#table) : this.#firstKey;
    const bounds = { from, to: expiryFrom(now + 1, this.#table) };
    for (const { key } of this.#store.scan(bounds)) {
      items.push(decodeExpiryKey(key.slice()));
      if (items.length === limit) break;
    }
    return items;
  }

  #findFirst(): void {
    if (this.#isFirstExact) return;
    for (const { key } of this.#store.scan({ from: this.#firstKey, to: expiryEnd(this.#table) })) {
      this.#cacheFirst(key.slice());
      return;
    }
    this.#cacheFirst(undefined);
  }

  #cacheFirst(key: Uint8Array | undefined): void {
    this.#firstKey = key ?? expiryEnd(this.#table);
    this.#earliestDueAt = key === undefined ? Infinity : dueAtOf(key);
    this.#isFirstExact = true;
  }
}
