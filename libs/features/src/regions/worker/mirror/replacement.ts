/**
 * Detects that one of two paired regions was recreated as a new store. The recreated store starts
 * as a primary, like every new store. The surviving region still remembers the old store as its
 * partner, in one of two ways: as its `source` (the cluster that it follows or followed, '' if
 * none), or through a hold (the sink that retains history for a standby). All functions throw
 * `FailureException`.
 */
import type { ReplyOf } from '@kvstore/api';
import { type Failure, orThrow } from '@kvstore/contract';
import { requireStoreId } from '@kvstore/service';
import type { MirrorState } from '@kvstore/state-machine';
import { holdsByName } from '../../../feed/api/index.ts';
import { holdName, isHoldName } from '../../../feed/apply/index.ts';
import type { Status } from './status.ts';
import { ask, type MirrorClient } from './store.ts';

/**
 * Returns 'own' if this store has replaced the peer's original partner, 'peer' if the peer has
 * replaced this store's original partner, and undefined if neither is a replacement. `other` is the
 * peer's status.
 */
export async function findRecreatedRegion(
  client: MirrorClient,
  state: MirrorState,
  other: Status,
  sinksOfPeer: () => Promise<ReplyOf<'SinkList'> | Failure>,
): Promise<'own' | 'peer' | undefined> {
  const { cluster: peer = '', source: peerSource = '' } = other;
  const own = requireStoreId(client);
  // Nothing was replaced if the peer is only an edge or is this very cluster, or if either store
  // has the other as its source.
  if (other.role === 'edge' || peer === own || peerSource === own || state.source === peer)
    return undefined;
  const holds = await holdsByName(client);
  if (holds.has(holdName(peer))) return undefined;
  // This store remembers a partner other than the peer. So the peer counts as the replacement,
  // unless it is already a standby.
  if (state.source !== '' || holds.size > 0) return other.role === 'standby' ? undefined : 'peer';
  // This store remembers no partner. It is the replacement if the peer remembers a different one,
  // as its source or through a hold.
  if (peerSource !== '') return 'own';
  const { sinks } = orThrow(await sinksOfPeer());
  const peerHolds = (sinks ?? []).map(({ name }) => name ?? '').filter(isHoldName);
  return peerHolds.length > 0 && !peerHolds.includes(holdName(own)) ? 'own' : undefined;
}

/** Whether the store has never changed its role, and has no keys. */
export async function isNewStore(client: MirrorClient, { turn }: MirrorState): Promise<boolean> {
  // `turn` increases with every role change.
  if (turn > 0) return false;
  const page = await ask(client, { kind: 'namespaces', at: undefined, resumeAt: undefined });
  // An empty page proves that there are no keys only if no further page follows.
  return page.namespaces.length === 0 && page.resumeAt === undefined;
}
