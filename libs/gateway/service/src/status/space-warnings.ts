/** The warnings of the status about disks that are full, and about work that lacks space. */
import {
  describeShortages,
  failedWriteMessage,
  fullStoreMessage,
  type NodeStatus,
  wayOut,
} from '@kvstore/cluster-client';
import { SpaceLevel } from '@kvstore/contract';

export function spaceWarnings(nodes: readonly NodeStatus[]): readonly string[] {
  return [...fullDiskWarnings(nodes), ...describeShortages(nodes)];
}

function fullDiskWarnings(nodes: readonly NodeStatus[]): readonly string[] {
  const refusal = fullStoreMessage(nodes) ?? failedWriteMessage(nodes);
  if (refusal !== undefined) return [`${refusal.cause} ${refusal.remedy}`];
  const nearlyFull = nodes.filter(isNearlyFull).map(({ node }) => node);
  if (nearlyFull.length === 0) return [];
  return [
    `${nearlyFull.join(', ')}: the disk is too full for more data, but a majority still has room. ${wayOut(nodes)}`,
  ];
}

function isNearlyFull({ consensus }: NodeStatus): boolean {
  return consensus?.space !== undefined && consensus.space.level >= SpaceLevel.low;
}
