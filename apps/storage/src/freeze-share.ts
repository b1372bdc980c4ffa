/**
 * Spreads the flushes of the storages over time. All storages apply the same log. With the same
 * limits they would flush in the same second, and all slow down at once. So each storage freezes
 * (closes for flushing) its memtables at a different fraction of their size limits, which depends
 * on its position among the members.
 */
import type { NodeId } from '@kvstore/std';

/** With many members, the smallest fraction is this much below 1. */
const SPREAD = 0.4;

/** Returns a fraction in (0.6, 1], which is 1 for the first member and for a single one. */
export function freezeShare(node: NodeId, nodes: readonly NodeId[]): number {
  const place = Math.max(0, nodes.toSorted().indexOf(node));
  return 1 - (SPREAD * place) / Math.max(1, nodes.length);
}
