/**
 * One pool of memory for the memtables and the block cache (ADR 29). A budget reserves for memtables
 * what they take at worst, when flushes fall behind. Most of the time they take a fraction of that,
 * and the cache has the rest.
 *
 * Invariant: after each entry, the cache and `writeBytes` together are within the pool, unless the
 * cache is at its minimum.
 */
import type { LsmConfig } from './lsm-config.ts';

/** What a flush or a merge holds, in memtables: the file that it builds, and the buffer being written. */
const WORK_COPIES = 2;

export interface WriteMemory {
  /** Of the active memtable and the sealed ones. */
  readonly memtableBytes: number;
  /** Whether a flush or a merge runs. */
  readonly isWorking: boolean;
}

/** The limit of the block cache while writes hold this much. */
export function cacheLimit(config: LsmConfig, { memtableBytes, isWorking }: WriteMemory): number {
  const writeBytes = memtableBytes + (isWorking ? WORK_COPIES * config.memtableBytes : 0);
  return Math.max(config.blockCacheBytes, config.poolBytes - writeBytes);
}
