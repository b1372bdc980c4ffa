/**
 * Tells `kvstore advise` whether this node, with its current options, would found a new cluster
 * after losing its disk, and with which nodes.
 */
import type { Config } from '@kvstore/config';
import { isLaunchedByStart, type NodeId } from '@kvstore/std';

/**
 * Returns the nodes with which `node` would found a new cluster, or undefined if it would not found
 * one. `initial` lists the nodes of `initial_cluster`. Reported as `ConsensusStatus.foundsWith`.
 */
export function foundsWith(
  { waitForInit, join }: Pick<Config, 'waitForInit' | 'join'>,
  node: NodeId,
  initial: readonly NodeId[],
): readonly NodeId[] | undefined {
  if (waitForInit === 'true') return undefined;
  // A node launched by `kvstore start` founds a cluster alone, unless it is configured to join one.
  if (isLaunchedByStart(process.env)) return join === undefined ? [node] : undefined;
  return initial.includes(node) ? initial : undefined;
}
