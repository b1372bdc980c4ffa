/**
 * A store that is not a primary records here what it last learned about its peer, the store of the
 * other region. The store can still read the record after its promotion. The record is JSON, in a
 * definition that mirrors do not copy. The record is valid until the store follows another source
 * or is set up again. The asynchronous functions throw `FailureException`.
 */
import { isDeepStrictEqual } from 'node:util';
import type { KnownPeer } from '@kvstore/api';
import { Definitions } from '@kvstore/cluster-client';
import { orThrow } from '@kvstore/contract';
import { clusterOf } from '@kvstore/service';
import type { MirrorState } from '@kvstore/state-machine';
import { decodeUtf8, encodeUtf8 } from '@kvstore/std';
import { REGION_PEER } from '../../apply/local-kinds.ts';
import type { Status } from './status.ts';
import { type MirrorClient, ORIGIN, TIMEOUT_MS } from './store.ts';
import { runsEarlierRelease } from './succession.ts';

interface Stored {
  /** This store's `historyId` when it wrote the record. */
  readonly writer: string;
  readonly peer: KnownPeer;
}

const ID = { kind: REGION_PEER, namespace: '', name: '' } as const;

export async function knownPeer(
  client: MirrorClient,
  state: MirrorState,
): Promise<KnownPeer | undefined> {
  // `turn` counts role changes. With none, this store has always been a primary, and has no record.
  if (state.turn === 0) return undefined;
  const found = await new Definitions(client, ORIGIN.principal).get(ID, TIMEOUT_MS);
  if (found === undefined) return undefined;
  const { writer, peer } = JSON.parse(decodeUtf8(orThrow(found).body)) as Stored;
  // Normally, the record is valid only if this store wrote it in its current lineage, which the
  // last line checks. The exception is a promoted standby's record of its former source. That
  // record stays valid after a restore, which raises this store's lineage, but does not change how
  // far the store had copied the source.
  const describesSource = peer.cluster === state.source && peer.lineage === state.sourceLineage;
  if (state.role === 'primary' && describesSource) return peer;
  return writer === historyId(clusterOf(client), state.lineage) ? peer : undefined;
}

export async function rememberPeer(
  client: MirrorClient,
  state: MirrorState,
  peer: KnownPeer,
): Promise<void> {
  if (isDeepStrictEqual(await knownPeer(client, state), peer)) return;
  const stored: Stored = { writer: historyId(clusterOf(client), state.lineage), peer };
  const body = encodeUtf8(JSON.stringify(stored));
  orThrow(await new Definitions(client, ORIGIN.principal).set(ID, body, undefined, TIMEOUT_MS));
}

/**
 * Records the `turn` (count of role changes) of this store's former source, once that source's
 * status (`other`) shows that it is demoted. This is needed only if the source runs an earlier
 * release. Later releases send their `turn` while the standby copies.
 */
export async function rememberDemotion(
  client: MirrorClient,
  state: MirrorState,
  other: Status,
): Promise<void> {
  const { role, cluster = '', lineage = 0, turn = 0 } = other;
  if (role !== 'demoted' || !runsEarlierRelease(other) || state.source !== cluster) return;
  // A fingerprint identifies the history that was copied. An empty one marks a peer on an earlier
  // release, which sends none.
  await rememberPeer(client, state, { cluster, lineage, turn, fingerprint: '' });
}

/**
 * Identifies one unbroken sequence of revisions. `lineage` counts how often the store has started
 * over, as by a restore.
 */
export function historyId(cluster: string, lineage: number): string {
  return `${cluster}/${lineage}`;
}
