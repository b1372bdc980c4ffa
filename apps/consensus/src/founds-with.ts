/**
 * Tells `kvstore advise` whether this node, with its current options, would found a new cluster
 * after losing its disk, and with which nodes.
 */
import type { Config } from '@kvstore/config';
import { isStarted, type NodeId } from '@kvstore/std';

/** See `ConsensusStatus.foundsWith`. `initial` lists the nodes of `initial_cluster`. */
export function foundsWith(
  { waitForInit, join }: Pick<Config, 'waitForInit' | 'join'>,
  node: NodeId,
  initial: readonly NodeId[],
): readonly NodeId[] | undefined {
  if (waitForInit === 'true') return undefined;
  if (isStarted(process.env)) return join === undefined ? [node] : undefined;
  return initial.includes(node) ? initial : undefined;
}
