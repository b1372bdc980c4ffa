/**
 * One pool of memory for the memtables and the block cache (ADR 29). The memory budget covers the
 * memtables' worst case, when flushes fall behind. They usually need only a fraction of that, so
 * the cache borrows the rest.
 *
 * Invariant: after each log entry, the cache and the memory used by writes together fit in the
 * pool, unless the cache is at its minimum.
 */
import type { LsmConfig } from './lsm-config.ts';

/**
 * The memory reserved while a merge runs, as a multiple of the configured memtable size. It covers
 * two files that are built in memory: that of the merge, and that of a concurrent flush. The same
 * amount is reserved without a pool.
 */
const MERGE_COPIES = 2;

export interface WriteMemory {
  /** The total size of the active and frozen memtables. */
  readonly memtableBytes: number;
  /** The size of the memtable that is being flushed, or 0. Its file is built in memory. */
  readonly flushingBytes: number;
  readonly isMerging: boolean;
}

/**
 * Returns the block cache's limit in bytes, given the memory that writes are using. The cache gets
 * the rest of the pool, but at least its configured size, `blockCacheBytes`.
 */
export function cacheLimit(config: LsmConfig, writes: WriteMemory): number {
  const fileBytes = writes.isMerging ? MERGE_COPIES * config.memtableBytes : writes.flushingBytes;
  const writeBytes = writes.memtableBytes + fileBytes;
  return Math.max(config.blockCacheBytes, config.poolBytes - writeBytes);
}
