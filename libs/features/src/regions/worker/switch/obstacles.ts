/**
 * Lists the obstacles to a planned switchover, in which this standby takes over from the primary
 * (`peer`). Copying all keys is not enough: indexes must also be built, and sinks must have
 * delivered their backlogs.
 *
 * The primary is queried only through its public API, so this also works if it runs an earlier
 * release. The asynchronous functions throw `FailureException`.
 */
import type { IndexListResponse, Sink, SinkListResponse } from '@kvstore/api';
import { orThrow } from '@kvstore/contract';
import { INDEX_KIND } from '@kvstore/features/indexes/apply';
import { phaseOf } from '../../../feed/api/index.ts';
import { isHoldName } from '../../../feed/apply/index.ts';
import type { Peer } from '../mirror/peer.ts';
import { type MirrorClient, sharedDefinitions, TIMEOUT_MS } from '../mirror/store.ts';

/** A sentence for each index of the primary that is not ready in both regions. */
export async function describeUnfinishedIndexes(
  client: MirrorClient,
  peer: Peer,
): Promise<string[]> {
  const { indexes } = orThrow(
    await peer.call<IndexListResponse>('GET', '/admin/indexes', {}, TIMEOUT_MS),
  );
  const ready = new Set(await ownIndexes(client, 'ready'));
  return indexes.flatMap(({ namespace, name, state }) => {
    const path = `${namespace}/${name}`;
    if (state === 'building') return `The index ${path} is being built at the primary.`;
    return state === 'ready' && !ready.has(path) ? `The index ${path} is being built here.` : [];
  });
}

/** Lists this store's indexes in the given phase, as `<namespace>/<name>`. */
export async function ownIndexes(
  client: MirrorClient,
  phase: 'building' | 'ready',
): Promise<string[]> {
  return (await sharedDefinitions(client))
    .filter((each) => each.id.kind === INDEX_KIND && phaseOf(each) === phase)
    .map(({ id }) => `${id.namespace}/${id.name}`);
}

/**
 * Lists the peer's sinks. Leaves out the ones that already need a resync, and the ones that belong
 * to standbys (`mirror-<standby>`, see `isHoldName`).
 */
export async function fetchPeerSinks(peer: Peer): Promise<Sink[]> {
  const { sinks } = orThrow(
    await peer.call<SinkListResponse>('GET', '/admin/sinks', {}, TIMEOUT_MS),
  );
  // A restore or a promotion pauses a sink until it is resynced. Only such a pause sets `detail`.
  const needsResync = ({ state, detail }: Sink) =>
    state === 'lost' || (state === 'paused' && Boolean(detail));
  return sinks.filter((sink) => !isHoldName(sink.name) && !needsResync(sink));
}

/** The revision of the store when it listed these sinks. */
export function revisionAtListing(sinks: readonly Sink[]): number {
  return Math.max(0, ...sinks.map(({ cursor, lag }) => cursor + lag));
}

export function hasDelivered(
  { state, cursor, in_snapshot: isInSnapshot }: Sink,
  revision: number,
): boolean {
  return cursor >= revision && state !== 'snapshot' && isInSnapshot !== true;
}

/** A sentence for each sink that has not delivered everything up to the revision. */
export function describeBacklogs(sinks: readonly Sink[], revision: number): string[] {
  return sinks
    .filter((sink) => !hasDelivered(sink, revision))
    .map(({ name, state, lag }) => `The sink ${name} has a backlog (state ${state}, lag ${lag}).`);
}
