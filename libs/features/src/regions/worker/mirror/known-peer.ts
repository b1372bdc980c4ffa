/**
 * A record of what this store last learned about its peer, the store of the other region. The store
 * writes the record while it is not a primary, and can still read it after a promotion.
 *
 * The record is valid until this store follows another source or is set up again, which changes its
 * `historyId`. There is one exception: a promoted standby's record of its former source. Even a
 * restore of this store does not change how far it had copied that source.
 *
 * The record is stored as JSON, in a definition that mirrors do not copy. The asynchronous
 * functions throw `FailureException`.
 */
import { isDeepStrictEqual } from 'node:util';
import type { KnownPeer } from '@kvstore/api';
import { Definitions } from '@kvstore/cluster-client';
import { orThrow } from '@kvstore/contract';
import { requireStoreId } from '@kvstore/service';
import type { MirrorState } from '@kvstore/state-machine';
import { decodeUtf8, encodeUtf8 } from '@kvstore/std';
import { REGION_PEER } from '../../apply/local-kinds.ts';
import { type MirrorClient, ORIGIN, TIMEOUT_MS } from './store.ts';

interface PeerRecord {
  /** This store's `historyId` when it wrote the record. */
  readonly writer: string;
  readonly peer: KnownPeer;
}

const ID = { kind: REGION_PEER, namespace: '', name: '' } as const;

export async function readKnownPeer(
  client: MirrorClient,
  state: MirrorState,
): Promise<KnownPeer | undefined> {
  // `turn` counts role changes. With none, this store has always been a primary, and has no record.
  if (state.turn === 0) return undefined;
  const found = await new Definitions(client, ORIGIN.principal).get(ID, TIMEOUT_MS);
  if (found === undefined) return undefined;
  const { writer, peer } = JSON.parse(decodeUtf8(orThrow(found).body)) as PeerRecord;
  const describesSource = peer.cluster === state.source && peer.lineage === state.sourceLineage;
  if (state.role === 'primary' && describesSource) return peer;
  return writer === historyId(requireStoreId(client), state.lineage) ? peer : undefined;
}

export async function rememberPeer(
  client: MirrorClient,
  state: MirrorState,
  peer: KnownPeer,
): Promise<void> {
  if (isDeepStrictEqual(await readKnownPeer(client, state), peer)) return;
  const stored: PeerRecord = { writer: historyId(requireStoreId(client), state.lineage), peer };
  const body = encodeUtf8(JSON.stringify(stored));
  orThrow(await new Definitions(client, ORIGIN.principal).set(ID, body, undefined, TIMEOUT_MS));
}

/**
 * Identifies one unbroken sequence of revisions. `lineage` counts how often the store has started
 * over, as by a restore.
 */
export function historyId(cluster: string, lineage: number): string {
  return `${cluster}/${lineage}`;
}
