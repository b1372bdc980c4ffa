/**
 * Detects a region that was recreated as a new store. Like every new store it starts as a primary.
 * The other region still remembers the old store, either as its source or through a hold (the sink
 * that retains history for a standby). All functions throw `FailureException`.
 */
import type { ReplyOf } from '@kvstore/api';
import { type Failure, orThrow } from '@kvstore/contract';
import { clusterOf } from '@kvstore/service';
import type { MirrorState } from '@kvstore/state-machine';
import { holdsByName } from '../../../feed/api/index.ts';
import { holdName, isHoldName } from '../../../feed/apply/index.ts';
import type { Status } from './status.ts';
import { ask, type MirrorClient } from './store.ts';

/** Returns which region, if any, is a new store that has replaced the other region's original partner. */
export async function replacedRegion(
  client: MirrorClient,
  state: MirrorState,
  other: Status,
  sinksOfPeer: () => Promise<ReplyOf<'SinkList'> | Failure>,
): Promise<'own' | 'peer' | undefined> {
  const { cluster: peer = '', source: peerSource = '' } = other;
  const own = clusterOf(client);
  if (other.role === 'edge' || peer === own || peerSource === own || state.source === peer)
    return undefined;
  const holds = await holdsByName(client);
  if (holds.has(holdName(peer))) return undefined;
  // This store remembers a partner, and it is not the peer.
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
  if (turn > 0) return false;
  const page = await ask(client, { kind: 'namespaces', at: undefined, resumeAt: undefined });
  return page.namespaces.length === 0 && page.resumeAt === undefined;
}
