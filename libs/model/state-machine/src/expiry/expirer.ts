/**
 * Removes what has expired, at the start of each entry, in this order:
 * 1. Leases, each with all its keys. One lease is never split, so it may exceed the limits below.
 * 2. Keys, sessions, idempotency keys and uploads.
 * 3. Chunks of large values that no read can reach any more.
 *
 * So that no command waits long, each entry has two limits: a number of items, and a small budget
 * of work (the step budget). The leader adds clock entries (entries without commands) until nothing
 * is left.
 */
import { assertNever, InvariantError, type LogTimeMs } from '@kvstore/std';
import type { ExpiryIndex } from './expiry-index.ts';
import type { IdempotencyTable } from '../sessions/idempotency-table.ts';
import type { Keyspace } from '../keys/keyspace.ts';
import { endLease } from '../leases/leased-keys.ts';
import { ExpiryKind, type ExpiryItem } from './expiry-keys.ts';
import type { SessionTable } from '../sessions/session-table.ts';
import type { SystemState } from '../system-state.ts';
import { STEP_WORK_BUDGET } from '../work/work-meter.ts';

/** How many items one entry removes. Each stored outcome of a session counts as an item. */
const ItemsMax = {
  /** The limit up to feature level 2, whether or not the entry has commands. */
  anyEntry: 1000,
  entryWithCommands: 32,
  clockEntry: 500,
} as const;

/** In place of the number of items left: this entry removes nothing more. */
const STOP_FOR_THIS_ENTRY = 0;

export interface ExpirerParts {
  readonly state: SystemState;
  readonly expiry: ExpiryIndex;
  readonly keyspace: Keyspace;
  readonly sessions: SessionTable;
  readonly idempotency: IdempotencyTable;
}

export class Expirer {
  readonly #parts: ExpirerParts;

  constructor(parts: ExpirerParts) {
    this.#parts = parts;
  }

  /** Returns whether something may be left for the next entry. */
  expireDue(hasCommands: boolean): boolean {
    const { state, expiry, keyspace } = this.#parts;
    const itemsMax = itemsMaxOf(state.featureLevel, hasCommands);
    let itemsLeft = this.#expireLeases(itemsMax, hasCommands);
    if (itemsLeft <= 0) return true;
    for (const item of expiry.dueItems(state.logTime, itemsLeft)) {
      itemsLeft -= this.#expire(item, itemsLeft);
      if (itemsLeft === 0 || keyspace.work.mustDeferFurtherWork) return true;
    }
    // If the chunks use up the remaining item count, more of them may be left.
    const removedChunks = keyspace.uploads.removeReleasedChunks(itemsLeft);
    return removedChunks === itemsLeft;
  }

  /**
   * Leases come first, so that a lock is free in time even if many keys expire. Returns how many
   * more items this entry may remove, which is negative if the last lease exceeded the limit.
   */
  #expireLeases(itemsMax: number, hasCommands: boolean): number {
    const { keyspace } = this.#parts;
    let itemsLeft = itemsMax;
    while (itemsLeft > 0) {
      const lease = keyspace.leases.checkFirstDue();
      if (lease === undefined) return itemsLeft;
      if (lease === 'extended') {
        // The lease was kept alive, and has only been rescheduled. That counts as one item.
        itemsLeft -= 1;
      } else {
        // An atomic change may exceed the step budget, up to the larger work limit. A large lease
        // may reach that limit alone, and so may a command. Together they could exceed it, so a
        // large lease waits for an entry without commands.
        const isLarge = (lease.work ?? 0) > STEP_WORK_BUDGET;
        if (isLarge && hasCommands) return STOP_FOR_THIS_ENTRY;
        const removedKeys = endLease(keyspace, lease, 'expire');
        itemsLeft -= 1 + removedKeys;
      }
      if (keyspace.work.mustDeferFurtherWork) return STOP_FOR_THIS_ENTRY;
    }
    return itemsLeft;
  }

  /** Returns the number of items removed, at most `itemsMax`. */
  #expire({ kind, id, dueAt }: ExpiryItem, itemsMax: number): number {
    const due = dueAt as LogTimeMs;
    switch (kind) {
      case ExpiryKind.key:
        this.#parts.keyspace.expire(id, due);
        return 1;
      case ExpiryKind.session:
        return this.#parts.sessions.expire(id, due, itemsMax);
      case ExpiryKind.idempotency:
        this.#parts.idempotency.expire(id, due);
        return 1;
      case ExpiryKind.upload:
        this.#parts.keyspace.uploads.expire(id, due);
        return 1;
      case ExpiryKind.lease:
        // Leases have an expiry index of their own, which `#expireLeases` reads.
        throw new InvariantError('a lease in the index of the others');
      default:
        return assertNever(kind);
    }
  }
}

function itemsMaxOf(featureLevel: number, hasCommands: boolean): number {
  if (featureLevel < 3) return ItemsMax.anyEntry;
  return hasCommands ? ItemsMax.entryWithCommands : ItemsMax.clockEntry;
}
