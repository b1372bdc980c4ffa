/**
 * A planned switchover, run by the standby: demotes the primary, then promotes this store. The
 * primary is also called the source, and is reached through `peer`. Safe to retry after any
 * failure.
 * The switch waits for index builds and sinks twice, before and after the demotion:
 *   1. While the primary still accepts writes, wait until little is left to do.
 *   2. Demote the primary, wait for the rest, and promote this store (`takeOver`).
 *   3. Resume the sinks at this store.
 *
 *
 * Invariants
 *   1. The primary is demoted only when index builds are done and (unless `skipsSinks` is set)
 *      sinks keep up, so that writes pause only briefly.
 *   2. The standby is promoted only when it has every key and index. Unless `skipsSinks` is set,
 *      the sinks must also have delivered every write.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Sink } from '@kvstore/api';
import { conditionFailed, type Failure, failure, isFailure, orThrow } from '@kvstore/contract';
import type { MirrorState } from '@kvstore/state-machine';
import type { Peer } from '../mirror/peer.ts';
import { peerStatus, promote } from '../mirror/roles.ts';
import { ask, catchFailure, type MirrorClient, refuse, TIMEOUT_MS } from '../mirror/store.ts';
import type { Status } from '../mirror/status.ts';
import { continueSinks } from './continue-sinks.ts';
import {
  describeBacklogs,
  hasDelivered,
  revisionAtListing,
  fetchPeerSinks,
  describeUnfinishedIndexes,
} from './obstacles.ts';

export interface SwitchOptions {
  readonly skipsSinks: boolean;
  readonly timeoutMs: number;
}

const POLL_MS = 100;
/**
 * The switch is refused if the standby was last in sync longer ago than this. Neither region
 * accepts writes while the standby catches up with the demoted primary, so that wait must be short.
 */
const STANDBY_LAG_MS_MAX = 10_000;
const SINK_REMEDY = 'Let it catch up, or discard its backlog with --skip-sinks.';
const DEMOTION_REMEDY = 'A primary that cannot write cannot be demoted: then promote with --force.';
export const EDGE_NOT_PROMOTABLE = 'An edge has only a part of the keys, and cannot be promoted.';

export function switchOver(
  client: MirrorClient,
  peer: Peer,
  { skipsSinks, timeoutMs }: SwitchOptions,
): Promise<MirrorState | Failure> {
  const endMs = performance.now() + timeoutMs;
  return catchFailure(async () => {
    const state = await ask(client, { kind: 'mirror' });
    if (state.role === 'primary') return state;
    const source = await switchableSource(client, state, peer, timeoutMs);
    // On a retry the source may already be demoted, and this wait is skipped.
    if (source.role === 'primary') {
      // This wait may use only the first half of the timeout.
      const refusal = await waitForBuildsAndSinks(client, peer, skipsSinks, endMs - timeoutMs / 2);
      if (refusal !== undefined) return refusal;
    }
    const takeover = await catchFailure(() =>
      takeOver(client, peer, state.source, skipsSinks, endMs),
    );
    if (isFailure(takeover)) {
      const detail = `The primary may be demoted, and this store is not promoted yet: promote again. ${takeover.detail}`;
      return failure('UNAVAILABLE', detail);
    }
    // Resume the sinks at this store. If that fails, the store is promoted anyway, and its sinks
    // report that they need a resync.
    await catchFailure(() =>
      continueSinks(
        client,
        takeover.delivered,
        takeover.demotedAt,
        takeover.promoted.changedRevision,
      ),
    );
    return takeover.promoted;
  });
}

/** The status of the source. Throws `FailureException` if no switch is possible. */
export async function switchableSource(
  client: MirrorClient,
  state: MirrorState,
  peer: Peer,
  timeoutMs: number,
): Promise<Status> {
  requireUpToDateStandby(state, client.logTimeMs);
  const source = await peerStatus(peer, timeoutMs);
  if (isFailure(source)) {
    refuse(
      'peer-unavailable',
      `Nothing was changed. ${source.detail} If the primary is lost, promote with --force.`,
    );
  }
  if (source.cluster !== state.source || (source.lineage ?? 0) !== state.sourceLineage) {
    refuse(
      'wrong-peer',
      'Nothing was changed: the peer is not the store that this one has copied.',
    );
  }
  return source;
}

/**
 * Waits for index builds and sinks while the primary still accepts writes. Returns the reason if
 * the switch cannot begin.
 */
async function waitForBuildsAndSinks(
  client: MirrorClient,
  peer: Peer,
  skipsSinks: boolean,
  endMs: number,
): Promise<Failure | undefined> {
  const unfinishedBuilds = await obstaclesLeftAfterWaiting(
    () => describeUnfinishedIndexes(client, peer),
    endMs,
  );
  if (unfinishedBuilds.length > 0) {
    const remedy = 'The switch is possible when the build is done.';
    const detail = `Nothing was changed. ${unfinishedBuilds.join(' ')} ${remedy}`;
    return conditionFailed('index-building', detail);
  }
  if (skipsSinks) return undefined;
  // The revision that the sinks must reach. It is set only by the first poll, because the primary's
  // revision keeps rising.
  let targetRevision: number | undefined;
  const sinkBacklogs = await obstaclesLeftAfterWaiting(async () => {
    const sinks = await fetchPeerSinks(peer);
    targetRevision ??= revisionAtListing(sinks);
    return describeBacklogs(sinks, targetRevision);
  }, endMs);
  if (sinkBacklogs.length === 0) return undefined;
  const why = `Nothing was changed. ${sinkBacklogs.join(' ')} ${SINK_REMEDY}`;
  return conditionFailed('sinks-behind', why);
}

/**
 * Demotes the primary, waits until invariant 2 holds, and promotes this store. In the result,
 * `delivered` lists the sinks that have delivered all writes of the old primary.
 */
async function takeOver(
  client: MirrorClient,
  peer: Peer,
  sourceId: string,
  skipsSinks: boolean,
  endMs: number,
) {
  const demotedStatus = await peer.call<Status>(
    'POST',
    '/admin/mirror/demote',
    { if_cluster: sourceId },
    TIMEOUT_MS,
  );
  if (isFailure(demotedStatus))
    refuse('peer-unavailable', `${DEMOTION_REMEDY} ${demotedStatus.detail}`);
  // `turn` rises with every role change of the source, so its value identifies this demotion. This
  // store sets `drained` in its mirror state to the same value once it has copied all of the
  // source's writes.
  const { turn: demotionTurn = 0, changed_revision: lastRevision = 0 } = demotedStatus;
  // The primary's sinks, as the last poll below found them.
  let sinks: readonly Sink[] = [];
  const remaining = await obstaclesLeftAfterWaiting(async () => {
    const unfinishedBuilds = await describeUnfinishedIndexes(client, peer);
    if (unfinishedBuilds.length > 0) return unfinishedBuilds;
    const { drained: drainedTurn } = await ask(client, { kind: 'mirror' });
    if (drainedTurn !== demotionTurn)
      return ['This store has not copied all writes of its source.'];
    sinks = await fetchPeerSinks(peer);
    const sinkBacklogs = skipsSinks ? [] : describeBacklogs(sinks, lastRevision);
    return sinkBacklogs.length === 0 ? [] : [...sinkBacklogs, SINK_REMEDY];
  }, endMs);
  if (remaining.length > 0) refuse('switch-unfinished', remaining.join(' '));
  const promoted = orThrow(
    await promote(client, { kind: 'drained', turn: demotionTurn }, TIMEOUT_MS),
  );
  // The time arrives as a string in JSON.
  const demotedAt = new Date(demotedStatus.changed_at ?? 0).getTime();
  return {
    promoted,
    demotedAt,
    delivered: sinks.filter((sink) => hasDelivered(sink, lastRevision)),
  };
}

/**
 * Polls until there are no obstacles, or until shortly before `endMs`. An obstacle is a sentence
 * for the operator that says what prevents the switch.
 */
async function obstaclesLeftAfterWaiting(
  obstacles: () => Promise<readonly string[]>,
  endMs: number,
): Promise<readonly string[]> {
  let remaining = await obstacles();
  while (remaining.length > 0 && performance.now() + 2 * POLL_MS < endMs) {
    await sleep(POLL_MS);
    remaining = await obstacles();
  }
  return remaining;
}

function requireUpToDateStandby(
  { role, copy, problem, syncedAt }: MirrorState,
  logTimeMs: number,
): void {
  if (role === 'edge') refuse('wrong-role', EDGE_NOT_PROMOTABLE);
  if (role === 'demoted') {
    refuse(
      'wrong-role',
      'This store was demoted. Make sure that the other region is not accepting writes, and promote with --force.',
    );
  }
  if (copy !== undefined)
    refuse('copy-incomplete', 'Nothing was changed: the copy of the keys is not complete yet.');
  const isInSync = problem === '' && logTimeMs - syncedAt <= STANDBY_LAG_MS_MAX;
  if (isInSync) return;
  const cause = problem === '' ? 'is behind.' : `cannot copy its source. ${problem}`;
  refuse(
    'copy-incomplete',
    `Nothing was changed: the standby ${cause} If the primary is lost, promote with --force.`,
  );
}
