/**
 * Combines the per-minute metrics that each node keeps in memory into cluster-wide figures for the
 * last hour.
 */
import type { ConsensusUsage, StorageUsage } from '@kvstore/contract';
import { HOUR_MINUTES, MINUTE_MS } from '@kvstore/metrics';

interface NodeMinutes {
  readonly consensus: ConsensusUsage['minutes'];
  readonly storage: StorageUsage['minutes'];
}

/**
 * A minute is reported only this long after its end. A node finalizes a minute only with its next
 * sample, so a cluster total that was computed earlier could miss that node.
 */
const SETTLE_MS = 10_000;

export function minuteFigures(nodes: readonly NodeMinutes[], wallMs: number) {
  const end = Math.floor((wallMs - SETTLE_MS) / MINUTE_MS);
  const consensusMinutes = nodes.flatMap(({ consensus }) => consensus ?? []);
  const storageMinutes = nodes.flatMap(({ storage }) => storage ?? []);
  return Array.from({ length: HOUR_MINUTES }, (_, i) => {
    const at = (end - HOUR_MINUTES + i) * MINUTE_MS;
    const consensus = consensusMinutes.filter(({ atMs }) => atMs === at);
    const storage = storageMinutes.filter(({ atMs }) => atMs === at);
    return {
      at,
      reads: storage.length === 0 ? undefined : storage.reduce((sum, { reads }) => sum + reads, 0),
      // Take the maximum instead of the sum, because every storage applies every write.
      writes: highest(storage.map(({ writes }) => writes)),
      commit_p99_us: highest(consensus.map(({ commitP99Us }) => commitP99Us)),
      fsync_p99_us: highest(consensus.map(({ syncP99Us }) => syncP99Us)),
    };
  });
}

function highest(figures: readonly (number | undefined)[]): number | undefined {
  const known = figures.filter((each) => typeof each === 'number');
  return known.length === 0 ? undefined : Math.max(...known);
}
