/**
 * Reports how `tuning: auto` divides each node's memory pool between the block cache and memtables
 * (`write_bytes`). A node with fixed sizes has a pool of 0 bytes, and is left out.
 */
import type { NodeStatus } from '@kvstore/cluster-client';

export function tuningStatus(nodes: readonly NodeStatus[]) {
  return nodes.flatMap(({ node, storage }) => {
    if (storage?.memory === undefined || storage.memory.poolBytes === 0) return [];
    const { poolBytes, cacheLimitBytes } = storage.memory;
    return {
      node,
      pool_bytes: poolBytes,
      block_cache_bytes: cacheLimitBytes,
      write_bytes: Math.max(0, poolBytes - cacheLimitBytes),
    };
  });
}
