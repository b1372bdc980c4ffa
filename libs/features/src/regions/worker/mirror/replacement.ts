/**
 * Detects that one of two paired regions was recreated as a new store. The recreated store starts
 * as a primary, like every new store. For example, A and B are partners. B is lost, and C is set up
 * at its address. A's peer is now C, but A still remembers B, which shows that C is a replacement.
 *
 * A store remembers its partner in one of two ways:
 *   - as its `source`: the cluster that it follows or followed, '' if none
 *   - through a hold: the sink that retains history for a standby
 *
 * All functions throw `FailureException`.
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
  const { cluster: peerId = '', source: peerSource = '' } = other;
  const ownId = requireStoreId(client);
  if (other.role === 'edge' || peerId === ownId) return undefined;

  // Nothing was replaced if one store remembers the other as its partner.
  if (peerSource === ownId || state.source === peerId) return undefined;
  const holds = await holdsByName(client);
  if (holds.has(holdName(peerId))) return undefined;

  // The peer has taken the place of this store's partner, unless the peer is already a standby.
  const remembersOtherPartner = state.source !== '' || holds.size > 0;
  if (remembersOtherPartner) return other.role === 'standby' ? undefined : 'peer';

  // This store remembers no partner. So it is the replacement if the peer remembers another store.
  if (peerSource !== '') return 'own';
  const { sinks } = orThrow(await sinksOfPeer());
  const peerHolds = (sinks ?? []).map(({ name }) => name ?? '').filter(isHoldName);
  const peerHoldsOnlyForOthers = peerHolds.length > 0 && !peerHolds.includes(holdName(ownId));
  return peerHoldsOnlyForOthers ? 'own' : undefined;
}

/** Whether the store has never changed its role, and has no keys. */
export async function isNewStore(client: MirrorClient, { turn }: MirrorState): Promise<boolean> {
  // `turn` increases with every role change.
  if (turn > 0) return false;
  const page = await ask(client, { kind: 'namespaces', at: undefined, resumeAt: undefined });
  // An empty page proves that there are no keys only if no further page follows.
  return page.namespaces.length === 0 && page.resumeAt === undefined;
}
