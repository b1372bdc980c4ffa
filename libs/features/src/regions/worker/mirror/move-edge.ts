/**
 * Moves an edge (a read-only partial mirror) to a new source. When the source fails, each
 * configured address is tried to find the region that replaced it.
 */
import { isFailure } from '@kvstore/contract';
import type { MirrorState } from '@kvstore/state-machine';
import { historyId } from './known-peer.ts';
import type { MirrorLink } from './link.ts';
import { follow } from './roles.ts';
import { type MirrorClient, TIMEOUT_MS } from './store.ts';

/**
 * Returns whether the edge now follows the new region. The edge keeps serving its existing keys
 * while it copies.
 */
export async function moveEdge(
  client: MirrorClient,
  link: MirrorLink,
  { source, sourceLineage }: MirrorState,
  signal: AbortSignal,
): Promise<boolean> {
  const ifReplaces = historyId(source, sourceLineage);
  // With `ifReplaces`, a peer is followed only if it has taken over from the old source. `discards`
  // allows the edge's keys to be overwritten by the new copy. The value of `isProtected` does not
  // matter here, because `follow` checks it only for standbys.
  const options = { discards: true, isProtected: true, timeoutMs: TIMEOUT_MS, ifReplaces, signal };
  // `splitByAddress` returns one peer for each configured address. Each must be closed.
  for (const peer of link.peer.splitByAddress()) {
    const result = await follow(client, { ...link, peer }, options).finally(() => peer.close());
    if (!isFailure(result)) return true;
  }
  return false;
}
