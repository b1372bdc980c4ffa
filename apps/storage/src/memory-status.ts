/** How a storage divides its memory at present, for its status and its metrics. */
import type { StorageMemory } from '@kvstore/contract';
import type { Labels, MetricRegistry } from '@kvstore/metrics';
import type { MemoryBudget } from '@kvstore/process';
import type { ReplicaStoreStatistics } from '@kvstore/replica';

export function memoryStatus(budget: MemoryBudget, store: ReplicaStoreStatistics): StorageMemory {
  const { limitBytes, neededBytes, poolBytes, cacheSizedBy } = budget;
  return {
    limitBytes,
    neededBytes,
    poolBytes,
    cacheSizedBy,
    cacheLimitBytes: store.blockCacheLimit,
    cacheBytes: store.blockCache.bytes,
    indexCache: { limitBytes: store.indexCacheLimit, neededBytes: store.indexCacheNeeded },
    gatewayThreads: { used: budget.gatewayThreads, auto: budget.autoThreads },
  };
}

export function observeMemory(
  metrics: MetricRegistry,
  read: () => StorageMemory,
  labels: Labels,
): void {
  metrics.gauge(
    'kvstore_storage_memory_pool_bytes',
    'Memory that memtables and the block cache share under tuning: auto; 0: their sizes are fixed.',
    () => read().poolBytes,
    labels,
  );
  metrics.gauge(
    'kvstore_storage_block_cache_limit_bytes',
    'Bytes that the block cache may hold now.',
    () => read().cacheLimitBytes,
    labels,
  );
  metrics.gauge(
    'kvstore_storage_index_cache_limit_bytes',
    'Bytes that the cache of block indexes and filters may hold: index_cache_size.',
    () => read().indexCache?.limitBytes ?? 0,
    labels,
  );
  metrics.gauge(
    'kvstore_storage_index_cache_needed_bytes',
    'Bytes of the block indexes and filters that were used since the start. Keep index_cache_size above it.',
    () => read().indexCache?.neededBytes ?? 0,
    labels,
  );
}
