/**
 * The work limit: the most work that one atomic change of several keys may cause. The limit is
 * replicated state, so all members decide alike. Apply never depends on the memory size of the
 * local machine.
 *
 *   stored: u64 bytes · u8 is automatic
 */
import { ByteReader, ByteWriter } from '@kvstore/std';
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

export interface WorkLimit {
  readonly bytes: number;
  /**
   * If true, gateways derive the limit from the `workLimitFor` value of the member with the least
   * memory. If false, an operator has set the limit.
   */
  readonly isAutomatic: boolean;
}

/** The highest limit that is safe for a storage with this much memory. */
export function workLimitFor(memoryBytes: number): number {
  const bytes = Math.floor((memoryBytes - IDLE_BYTES) / MEMORY_PER_WORK / MIB) * MIB;
  return Math.min(WORK_LIMIT_MAX, Math.max(WORK_LIMIT_MIN, bytes));
}

/** Throws `DecodeError`. */
export function loadWorkLimit(store: OrderedStore): WorkLimit {
  const stored = store.get(KEY);
  if (stored === undefined) return { bytes: WORK_LIMIT_MIN, isAutomatic: true };
  return readWorkLimit(new ByteReader(stored));
}

export function saveWorkLimit(store: OrderedStore, limit: WorkLimit): void {
  store.put(KEY, writeWorkLimit(new ByteWriter(9), limit).finish());
}

export function writeWorkLimit(writer: ByteWriter, { bytes, isAutomatic }: WorkLimit): ByteWriter {
  return writer.u64(bytes).u8(Number(isAutomatic));
}

export function readWorkLimit(reader: ByteReader): WorkLimit {
  return { bytes: reader.u64(), isAutomatic: reader.flag() };
}
