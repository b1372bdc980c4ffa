/**
 * Adds and removes active-active namespaces, which accept writes both in this region and in the
 * other one (the peer). Each function is safe to retry, and throws `FailureException`.
 */
import { randomInt } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import type { ActiveReadResponse } from '@kvstore/api';
import { orThrow } from '@kvstore/contract';
import { afterChange, requireStoreId, TimeLeft } from '@kvstore/service';
import type { ActiveState } from '@kvstore/state-machine';
import type { Peer } from '../mirror/peer.ts';
import { ask, type MirrorClient, refuse } from '../mirror/store.ts';
import { change } from './change.ts';
import { REJOIN_REMEDY, whyStopped } from './document.ts';
import { revisionIfEmpty } from './source.ts';

/** The maximum number of keys with writes that the peer has not acknowledged. */
const BACKLOG_MAX = 10_000_000;
const POLL_MS = 100;

export async function addActive(
  client: MirrorClient,
  peer: Peer,
  namespace: string,
  timeoutMs: number,
): Promise<ActiveState> {
  const existing = await readActiveNamespace(client, namespace);
  const stopReason = existing && whyStopped(existing);
  if (stopReason !== undefined)
    refuse(
      'replication-stopped',
      `Nothing was changed. Replication has stopped: ${stopReason}. ${REJOIN_REMEDY}`,
    );
  if (existing !== undefined) return existing;
  const ownCluster = requireStoreId(client);
  // Request a page from the peer, only to learn its cluster id (13 hex digits) and whether the
  // namespace has keys there.
  const fields = { namespace, cluster: ownCluster };
  const { cluster = '', has_keys: peerHasKeys } = orThrow(
    await peer.call<Partial<ActiveReadResponse>>('GET', '/active/page', fields, timeoutMs),
  );
  if (!/^[\da-f]{13}$/.test(cluster))
    refuse('wrong-peer', 'The peer does not appear to be a KVStore.');
  // A revision at which the namespace was empty in this region, or undefined if it has keys here.
  const emptyAtRevision = await revisionIfEmpty(client, namespace);
  if (emptyAtRevision === undefined && peerHasKeys === true) {
    refuse(
      'not-empty',
      `Nothing was changed: the namespace ${namespace} has keys in both regions. Export and delete the keys in one region, add the namespace in both regions, then import the keys.`,
    );
  }
  // `winsTies` decides conflicts between writes with equal timestamps. Comparing the cluster ids
  // sets it in exactly one of the two regions.
  const settings = { peer: cluster, winsTies: ownCluster > cluster, backlogMax: BACKLOG_MAX };
  // A random id, by which the peer notices if the namespace is removed and added again.
  const epoch = randomInt(1, 2 ** 48);
  await change(client, namespace, { kind: 'add', epoch, ...settings, emptyAt: emptyAtRevision });
  return (
    (await afterChange('The namespace was added', readActiveNamespace(client, namespace))) ??
    refuse('superseded', 'Another request has since removed the namespace.')
  );
}

/**
 * Stops replicating a namespace, and keeps its keys. Returns whether it was active-active.
 *
 * Unless `discards` is set, the regions first get half of the timeout to exchange their writes. It
 * refuses if the peer then lacks one of this region. The peer guards its own writes in the same way.
 */
export async function removeActive(
  client: MirrorClient,
  namespace: string,
  { discards, timeoutMs }: { readonly discards: boolean; readonly timeoutMs: number },
): Promise<boolean> {
  const time = new TimeLeft(timeoutMs / 2);
  const startedAt = client.logTimeMs;
  let state = await readActiveNamespace(client, namespace);
  while (state !== undefined && !discards && !isSettled(state, startedAt) && time.ms > POLL_MS) {
    await delay(POLL_MS);
    state = await readActiveNamespace(client, namespace);
  }
  if (state === undefined) return false;
  if (!discards && state.phase === 'running' && state.backlog > 0) {
    refuse(
      'unsent-writes',
      `Nothing was changed: the other region has not acknowledged the last writes of the namespace ${namespace} (keys: ${state.backlog}). Stop its writers, and try again when the regions reach each other. With discard (--discard), those writes stay in this region only.`,
    );
  }
  await change(client, namespace, { kind: 'remove' });
  return true;
}

/** Whether the peer has all local writes, and this region has all that it can get from the peer. */
function isSettled({ phase, backlog, problem, syncedAt }: ActiveState, sinceMs: number): boolean {
  if (phase !== 'running') return true;
  return backlog === 0 && (problem !== '' || syncedAt >= sinceMs);
}

export async function readActiveNamespace(client: MirrorClient, namespace: string) {
  return (await ask(client, { kind: 'active', namespace, after: undefined })).states[0];
}
