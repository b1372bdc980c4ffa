/**
 * The work limit: the most work that one atomic change of several keys may cause. The limit is
 * replicated state, so all members decide alike. Apply never depends on the memory size of the
 * local machine.
 */
import { ByteReader, Field, struct, type ValueOf } from '@kvstore/std';
import { Space, System } from '../keys/ordered-keys.ts';
import type { OrderedStore } from '../keys/ordered-store.ts';

const MIB = 1024 ** 2;
/** The minimum, and the default until a limit is set. Deleting any single key fits within it. */
export const WORK_LIMIT_MIN = 16 * MIB;
export const WORK_LIMIT_MAX = 2_048 * MIB;
/** The memory of a node without data. */
const IDLE_BYTES = 128 * MIB;
/**
 * Bytes of memory required per byte of work. The factor leaves room for the change itself, for the
 * copy that a flush makes of it, and for caches and requests.
 */
const MEMORY_PER_WORK = 8;
const KEY = Uint8Array.of(Space.system, System.workLimit);

export type WorkLimit = ValueOf<typeof WORK_LIMIT>;
export const WORK_LIMIT = struct({
  bytes: Field.u64,
  /**
   * If true, gateways derive the limit from the `workLimitFor` value of the member with the least
   * memory. If false, an operator has set the limit.
   */
  isAutomatic: Field.flag,
});

/** The highest limit that is safe for a storage with this much memory. */
export function workLimitFor(memoryBytes: number): number {
  const bytes = Math.floor((memoryBytes - IDLE_BYTES) / MEMORY_PER_WORK / MIB) * MIB;
  return Math.min(WORK_LIMIT_MAX, Math.max(WORK_LIMIT_MIN, bytes));
}

/** Throws `DecodeError`. */
export function loadWorkLimit(store: OrderedStore): WorkLimit {
  const stored = store.get(KEY);
  if (stored === undefined) return { bytes: WORK_LIMIT_MIN, isAutomatic: true };
  return WORK_LIMIT.read(new ByteReader(stored));
}

export function saveWorkLimit(store: OrderedStore, limit: WorkLimit): void {
  store.put(KEY, WORK_LIMIT.encode(limit));
}
