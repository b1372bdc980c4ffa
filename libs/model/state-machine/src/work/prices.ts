/**
 * The cost model for applying changes. Work is measured in bytes: roughly the memory that a change
 * takes. Reading and parsing are converted to this unit by the time that they take: for example,
 * reading 32 bytes costs as much as writing one.
 *
 * Invariant: these prices decide outcomes, so changing one takes a new feature level.
 */
import type { NewValue } from '../keys/key-change.ts';
import { textLength, type UserKey } from '../keys/ordered-keys.ts';

/** The cost of a memtable node, plus the fixed fields of its key and value. */
export const PAIR_WORK = 72;
/** The cost of finding one version of a key, where a command does little else. */
export const LOOKUP_WORK = 4 * PAIR_WORK;
const READ_BYTES_PER_WORK = 32;
const SCANNED_BYTES_PER_WORK = 4;

/**
 * The work of writing one key-value pair that contains this key to the store. `valueWork` prices
 * the user's value separately.
 */
export function pairWork({ namespace, key }: UserKey): number {
  return PAIR_WORK + namespace.length + textLength(key);
}

export function valueWork({ value, contentType, tags }: NewValue): number {
  let work = value.length + contentType.length;
  for (const tag of tags) work += tag.name.length + tag.value.length;
  return work;
}

/** The work of reading stored bytes. */
export function readWork(bytes: number): number {
  return Math.floor(bytes / READ_BYTES_PER_WORK);
}

/** The work of scanning JSON. */
export function scanWork(bytes: number): number {
  return Math.floor(bytes / SCANNED_BYTES_PER_WORK);
}
