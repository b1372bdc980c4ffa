/**
 * Turns the state of a backup into the first state of a new cluster, without rewriting the keys
 * that stay. Their records keep their old revisions, and a marker makes them read as having the new
 * one. The result is the same as writing the keys, settings and definitions into an empty store.
 *
 * Removed: leases with their keys, expired keys, unfinished uploads, sessions, idempotency keys,
 * the claims that gateways hold on definitions such as sinks, and all history. The store becomes a
 * primary, whatever its role was.
 *
 * Invariant: the steps of this conversion are not in any log, so they cannot be replayed after a
 * crash. The store must not be served before the last step is durable, and the new log has to begin
 * after that step's index.
 */
import { assert, logIndex, type LogTimeMs, type Revision } from '@kvstore/std';
import type { ApplyFeature } from '../features/apply-feature.ts';
import { TrackedStore } from '../dead-ranges/tracked-store.ts';
import { decodeDefinition } from '../features/definition-table.ts';
import { ExpiryIndex } from '../expiry/expiry-index.ts';
import { decodeExpiryKey, ExpiryKind, ExpiryTable } from '../expiry/expiry-keys.ts';
import { LEVEL_FLOOR } from '../feature-level.ts';
import { readU64 } from '../records/fixed-fields.ts';
import { Keyspace } from '../keys/keyspace.ts';
import { LeaseTable } from '../leases/lease-table.ts';
import { endLease } from '../leases/leased-keys.ts';
import { openFeatures } from '../features/open-features.ts';
import { definitionBounds, Space, System } from '../keys/ordered-keys.ts';
import type { KeyBounds, OrderedStore } from '../keys/ordered-store.ts';
import { SystemState } from '../system-state.ts';
import { STEP_WORK_BUDGET } from '../work/work-meter.ts';
import { markRestored, withRestoredRecords } from './restored-records.ts';

export interface NewStart {
  /** The mod revision that all keys have afterwards. It is far above the backup's last revision. */
  readonly revision: Revision;
  /** New ids of sessions, leases and uploads are above this number (`ids.ts`). */
  readonly idBase: number;
  readonly logTime: LogTimeMs;
  /** Replaces the document of the access rules. */
  readonly accessRules?: Uint8Array | undefined;
}

export interface StartedOver {
  readonly keys: number;
  /** The number of keys left out because they had expired. */
  readonly expiredKeys: number;
  /** The number of keys left out because they belonged to leases. */
  readonly leasedKeys: number;
}

/**
 * The most store keys (raw keys of the `OrderedStore`) that one step visits. The number is small
 * because one store key can mean much work: it may stand for a lease with all its user keys
 * (usually at most 1,000), or for a definition of up to 64 KiB.
 */
const STORE_KEYS_PER_PAGE = 128;

/**
 * Converts the store in steps of bounded work, and yields after each. A step takes one log index,
 * like an applied entry. So the caller must call the engine's `endEntry` before it resumes the
 * generator.
 */
export function* startOver(
  baseStore: OrderedStore,
  features: readonly ApplyFeature[],
  { revision: firstRevision, idBase, logTime: now, accessRules }: NewStart,
): Generator<void, StartedOver, void> {
  const state = SystemState.load(baseStore);
  // After an earlier restore, derived data was computed from the adjusted records.
  const store = new TrackedStore(withRestoredRecords(baseStore), state);
  const expiry = new ExpiryIndex(store);
  const leases = new LeaseTable(store, state, new ExpiryIndex(store, ExpiryTable.leases));
  const keyspace = new Keyspace(store, state, expiry, leases, (own) =>
    openFeatures(features, own, store, state),
  );
  const { retention, definitions, uploads } = keyspace;
  const retentionRule = retention.retained;
  // Log time may move backwards here, because the old cluster's clock may have been wrong.
  state.logTime = state.openedAt = now;
  const endStep = (): void => {
    keyspace.features.flush();
    state.appliedIndex = logIndex(state.appliedIndex + 1);
    state.save(store);
    keyspace.work.beginEntry();
  };
  /**
   * Makes one pass over the store keys within `bounds`. Ends a step after each page, and also
   * whenever its work reaches `STEP_WORK_BUDGET`.
   */
  function* forEachStoreKey(bounds: KeyBounds, visit: (key: Uint8Array) => void): Generator<void> {
    for (const page of pagesOf(store, bounds)) {
      for (const key of page) {
        visit(key);
        if (keyspace.work.spent < STEP_WORK_BUDGET) continue;
        endStep();
        yield;
      }
      endStep();
      yield;
    }
  }

  let [expiredKeys, leasedKeys] = [0, 0];
  // Remove every lease with its keys.
  yield* forEachStoreKey(systemKeyBounds(System.leaseExpiry), (key) => {
    const lease = leases.find(readU64(decodeExpiryKey(key).id, 0));
    assert(lease !== undefined, 'the expiry index disagrees with the lease');
    leasedKeys += endLease(keyspace, lease, 'delete');
  });
  // The expiry index has rows for user keys, uploads, sessions and idempotency keys.
  yield* forEachStoreKey(systemKeyBounds(System.expiry), (key) => {
    const { kind, id, dueAt } = decodeExpiryKey(key);
    if (kind === ExpiryKind.key) {
      if (dueAt > now) return;
      keyspace.expire(id, dueAt as LogTimeMs);
      expiredKeys += 1;
    } else if (kind === ExpiryKind.upload) {
      // Discard every upload, even one that is not due yet.
      uploads.expire(id, dueAt as LogTimeMs);
    } else {
      // Remove only the row. The next pass deletes the session or the idempotency key itself.
      expiry.remove(dueAt, kind, id);
    }
  });
  yield* forEachStoreKey(systemKeyBounds(System.session, System.idempotency), (key) =>
    store.delete(key),
  );
  // Release the claims on definitions of all kinds.
  yield* forEachStoreKey(definitionBounds([]), (key) => {
    const definition = decodeDefinition(store.get(key) as Uint8Array);
    if (definition.claim !== undefined) definitions.release(definition);
  });

  // A level from the floor on stays, so the version that made the backup opens the result.
  state.featureLevel = Math.max(state.featureLevel, LEVEL_FLOOR);
  // The last step jumps to the new ids and the first revision. That drops all history.
  keyspace.skipIdsTo(idBase);
  if (accessRules !== undefined) keyspace.access.replace(accessRules, 'restore');
  retention.jumpToRevision(firstRevision);
  retention.setRule(retentionRule);
  keyspace.features.startedOver('restore-from-files');
  // `withRestoredRecords` reads this marker.
  markRestored(store, firstRevision);
  endStep();
  yield;
  return { keys: state.keys, expiredKeys, leasedKeys };
}

/** The bounds of the system keys of all kinds from `first` to `last`, inclusive. */
function systemKeyBounds(first: number, last = first): KeyBounds {
  return { from: Uint8Array.of(Space.system, first), to: Uint8Array.of(Space.system, last + 1) };
}

/** The keys within the bounds. The store may be written between two pages. */
function* pagesOf(store: OrderedStore, { from, to }: KeyBounds): Generator<readonly Uint8Array[]> {
  for (let next = from; ;) {
    const page: Uint8Array[] = [];
    for (const { key } of store.scan({ from: next, to })) {
      page.push(key.slice());
      if (page.length === STORE_KEYS_PER_PAGE) break;
    }
    const last = page.at(-1);
    if (last === undefined) return;
    // Appending a zero byte gives the smallest key after `last`.
    next = Uint8Array.of(...last, 0);
    yield page;
  }
}
