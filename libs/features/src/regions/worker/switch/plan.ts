/**
 * Dry runs of a promotion, which makes this region the primary. They change nothing, and report
 * what the promotion would wait for and what it would lose. If the real promotion would be rejected
 * immediately, they throw the same `FailureException`.
 */
import type { MirrorPlan } from '@kvstore/api';
import type { MirrorState } from '@kvstore/state-machine';
import { plural } from '@kvstore/std';
import { decodeSink, PULL } from '../../../feed/api/index.ts';
import { SINK_KIND } from '../../../feed/apply/index.ts';
import { commonRevisionOf } from '../mirror/divergence.ts';
import { ageMsOf, lagOf } from '../mirror/document.ts';
import type { Peer } from '../mirror/peer.ts';
import { COPY_INCOMPLETE, isIncomplete } from '../mirror/roles.ts';
import { type MirrorClient, refuse, sharedDefinitions } from '../mirror/store.ts';
import {
  describeBacklogs,
  ownIndexes,
  revisionAtListing,
  fetchPeerSinks,
  describeUnfinishedIndexes,
} from './obstacles.ts';
import { EDGE_NOT_PROMOTABLE, switchableSource, type SwitchOptions } from './switch-over.ts';

interface ForceOptions {
  readonly allowsIncomplete: boolean;
  readonly hasWitness: boolean;
  readonly destinations: readonly string[];
}

const NO_CHANGE: MirrorPlan = { waits_for: [], would_lose: [] };
const LEASES_WARNING = 'Leases, their keys and locks are not copied.';

/**
 * The dry run of a planned switch, in which the current primary (`peer`) is demoted first. The
 * switch waits for the sinks to deliver their backlogs, unless `skipsSinks` is set. `destinations`
 * are the sink destinations configured on this gateway.
 */
export async function planSwitch(
  client: MirrorClient,
  peer: Peer,
  state: MirrorState,
  { skipsSinks, timeoutMs }: SwitchOptions,
  destinations: readonly string[],
): Promise<MirrorPlan> {
  if (state.role === 'primary') return NO_CHANGE;
  const source = await switchableSource(client, state, peer, timeoutMs);
  const sinks = await fetchPeerSinks(peer);
  // The sinks must deliver up to the source's demotion or, if it is not demoted yet, up to its
  // current revision.
  const demotionRevision = source.role === 'demoted' ? source.changed_revision : undefined;
  const backlogWarnings = describeBacklogs(sinks, demotionRevision ?? revisionAtListing(sinks));
  const waits = await describeUnfinishedIndexes(client, peer);
  if (lagOf(state) > 0)
    waits.push(`${plural(lagOf(state), 'revision is', 'revisions are')} not copied yet.`);
  const destinationWarnings = missingDestinationWarnings(sinks, destinations);
  return skipsSinks
    ? { waits_for: waits, would_lose: [...backlogWarnings, ...destinationWarnings, LEASES_WARNING] }
    : {
        waits_for: [...waits, ...backlogWarnings],
        would_lose: [...destinationWarnings, LEASES_WARNING],
      };
}

/** The dry run of a forced promotion. It assumes that the other region is lost. */
export async function planForced(
  client: MirrorClient,
  state: MirrorState,
  { allowsIncomplete, hasWitness, destinations }: ForceOptions,
): Promise<MirrorPlan> {
  if (state.role === 'primary') return NO_CHANGE;
  if (state.role === 'edge') refuse('wrong-role', EDGE_NOT_PROMOTABLE);
  if (state.role === 'demoted') {
    const losses = [
      'This store is missing everything that the other region has written since the demotion.',
    ];
    if (hasWitness)
      losses.push('If it was replaced, it drops its history, and its sinks need a resync.');
    return { waits_for: [], would_lose: losses };
  }
  if (isIncomplete(state) && !allowsIncomplete) refuse('copy-incomplete', COPY_INCOMPLETE.detail);
  const lastCopiedRevision = await commonRevisionOf(client, state);
  const seconds = Math.ceil((ageMsOf(state, client.logTimeMs) ?? 0) / 1_000);
  const lostWritesWarning = isIncomplete(state)
    ? 'The copy is incomplete, so any key or definition may be missing.'
    : `Writes from revision ${lastCopiedRevision + 1} on are not copied. This store had all writes ${seconds} s ago.`;
  const sinks = (await sharedDefinitions(client))
    .filter(({ id }) => id.kind === SINK_KIND)
    .map(({ id }) => `The sink ${id.name} loses its backlog, and needs a resync.`);
  // A forced promotion does not wait for these builds. They are listed under `waits_for` because
  // the indexes' users must wait.
  const indexWarnings = (await ownIndexes(client, 'building')).map(
    (path) =>
      `The index ${path} is being built here. Its queries fail until it is ready, and so do puts if it is unique.`,
  );
  const destinationWarnings = await undeliverableSinks(client, destinations);
  return {
    waits_for: indexWarnings,
    would_lose: [lostWritesWarning, ...sinks, ...destinationWarnings, LEASES_WARNING],
  };
}

/** Warns of each sink of this store whose destination is not among `destinations`. */
export async function undeliverableSinks(
  client: MirrorClient,
  destinations: readonly string[],
): Promise<string[]> {
  const sinks = (await sharedDefinitions(client))
    .filter(({ id }) => id.kind === SINK_KIND)
    .map((found) => ({ name: found.id.name, destination: decodeSink(found).settings.destination }));
  return missingDestinationWarnings(sinks, destinations);
}

/**
 * A pull sink is exempt, because its reader fetches the changes, and so needs no configured
 * destination.
 */
function missingDestinationWarnings(
  sinks: readonly { readonly name: string; readonly destination: string }[],
  destinations: readonly string[],
): string[] {
  return sinks
    .filter(({ destination }) => destination !== PULL && !destinations.includes(destination))
    .map(
      ({ name, destination }) =>
        `The sink ${name} may stop delivering: this gateway is not configured with its destination ${destination}.`,
    );
}
