/**
 * Reads the revision from a history key, without copying. There are two kinds of history key, which
 * differ in their first byte (`begins` in `HistoryRules`).
 *
 * A version key names one version of a user key. It ends with the bitwise complement of its u64
 * revision, so that newer versions sort first. A change-log key has its u64 revision right after
 * the first byte.
 */
import type { HistoryRules } from './key-rules.ts';
import { u32At } from './segment/u32.ts';

export const REVISION_BYTES = 8;
/** The first byte of the key, and the revision. */
const HISTORY_KEY_BYTES_MIN = 1 + REVISION_BYTES;
const TWO_32 = 0x1_0000_0000;

export const NOT_HISTORY = -1;

/**
 * The revision of the version or change whose key is `key[0, length)`. `NOT_HISTORY` if it is
 * neither. Inexact above 2^53, which no revision reaches.
 */
export function revisionIn(history: HistoryRules, key: Uint8Array, length: number): number {
  if (length < HISTORY_KEY_BYTES_MIN) return NOT_HISTORY;
  const first = key[0];
  if (first === history.versions.begins) {
    const at = length - REVISION_BYTES;
    // `~` undoes the complement, and `>>> 0` makes the result unsigned again.
    const high = ~u32At(key, at) >>> 0;
    const low = ~u32At(key, at + 4) >>> 0;
    return high * TWO_32 + low;
  }
  if (first === history.changes.begins) {
    return u32At(key, 1) * TWO_32 + u32At(key, 5);
  }
  return NOT_HISTORY;
}
