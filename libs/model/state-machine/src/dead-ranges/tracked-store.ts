/**
 * A store that tracks where its removed keys are, so that `KeyWalk` can skip them. Every write of
 * the state machine and its features passes here, so none can leave that knowledge out of date.
 * The store's own reads skip nothing.
 */
import { Space } from '../keys/ordered-keys.ts';
import type {
  KeyBounds,
  KeyValue,
  OrderedStore,
  PairCursor,
  ValueHead,
} from '../keys/ordered-store.ts';
import { isValueRecord } from '../records/stored-record.ts';
import type { SystemState } from '../system-state.ts';
import { type DeadRangeLimits, DeadRanges } from './dead-ranges.ts';
import { RecentRemovals } from './recent-removals.ts';

export interface TrackingLimits extends DeadRangeLimits {
  readonly removalBytesMax: number;
}

/** With short keys, these hold about 15,000 ranges, and the last 3,000 to 6,000 removals. */
const LIMITS: TrackingLimits = {
  keysMin: 16,
  bytesMax: 8 * 1024 * 1024,
  removalBytesMax: 256 * 1024,
};

export class TrackedStore implements OrderedStore {
  readonly deadRanges: DeadRanges;
  /** The parts of dead ranges that were already dead at the revisions of far older reads. */
  readonly pastRanges: DeadRanges;
  readonly recentRemovals: RecentRemovals;
  readonly #store: OrderedStore;

  /** From now on, versions must not be written to `store` directly. */
  constructor(
    store: OrderedStore,
    state: Pick<SystemState, 'revision' | 'watermark'>,
    limits = LIMITS,
  ) {
    this.#store = store;
    this.deadRanges = new DeadRanges(store, state, limits);
    this.pastRanges = new DeadRanges(store, state, { ...limits, bytesMax: limits.bytesMax / 4 });
    this.recentRemovals = new RecentRemovals(state.revision, limits.removalBytesMax);
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#store.get(key);
  }

  first(from: Uint8Array, prefixLength: number): KeyValue | undefined {
    return this.#store.first(from, prefixLength);
  }

  newest(from: Uint8Array, prefixLength: number): Uint8Array | undefined {
    return this.#store.newest(from, prefixLength);
  }

  newestHead(from: Uint8Array, prefixLength: number): ValueHead | undefined {
    return this.#store.newestHead(from, prefixLength);
  }

  scan(bounds: KeyBounds): Iterable<KeyValue> {
    return this.#store.scan(bounds);
  }

  cursor(bounds: KeyBounds): PairCursor {
    return this.#store.cursor(bounds);
  }

  put(key: Uint8Array, value: Uint8Array): void {
    if (key[0] === Space.versions) this.#track(key, value);
    this.#store.put(key, value);
  }

  /** Versions are never deleted, so there is nothing to track. */
  delete(key: Uint8Array): void {
    this.#store.delete(key);
  }

  #track(versionKey: Uint8Array, record: Uint8Array): void {
    if (isValueRecord(record)) {
      this.deadRanges.recordValue(versionKey);
      this.pastRanges.recordValue(versionKey);
    } else {
      this.deadRanges.recordRemoval(versionKey);
      this.recentRemovals.add(versionKey);
    }
  }
}
