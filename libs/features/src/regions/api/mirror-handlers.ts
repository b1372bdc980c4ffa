/**
 * The handlers that show and change a store's role, such as primary or standby, and serve pages to
 * its mirrors. A mirror is a standby, which reads everything, or an edge, which reads within one
 * namespace.
 *
 * `context.client` checks the caller's permissions, while `gateway.client` does not. The members
 * named `refusalOf…` only check a permission, and give a failure if the caller lacks it.
 *
 * The name `mirror` has three uses. In `regionOf(context)`, it holds this gateway's follower and
 * the link to the peer. In a reply, it is the status document. In a `MirrorRead` request, it is the
 * requester's cluster id.
 */
import type { MirrorPlan } from '@kvstore/api';
import { LINEARIZABLE } from '@kvstore/cluster-client';
import {
  conditionFailed,
  type Failure,
  FailureException,
  isFailure,
  orThrow,
} from '@kvstore/contract';
import {
  afterChange,
  requireStoreId,
  decodeDocument,
  type Handler,
  NO_DOCUMENT,
  type OperationContext,
  refuseField,
  TimeLeft,
} from '@kvstore/service';
import type { MirrorState } from '@kvstore/state-machine';
import {
  destinationsOf,
  lowestStandbyCursor,
  ownerOf,
  currentRevisionQuery,
  rangeOf,
  SinkRequest,
} from '../../feed/api/index.ts';
import { holdName, isHoldName } from '../../feed/apply/index.ts';
import { mirrorDocument, replacedDocument, withWarnings } from '../worker/mirror/document.ts';
import { readKnownPeer } from '../worker/mirror/known-peer.ts';
import type { MirrorLink } from '../worker/mirror/link.ts';
import { NEW_COPY_POSITION, parsePosition } from '../worker/mirror/position.ts';
import { demote, follow, readMirrorState, promote, ROLE_WAS_SET } from '../worker/mirror/roles.ts';
import { sharedRevision } from '../worker/mirror/shared-revision.ts';
import type { Status } from '../worker/mirror/status.ts';
import { catchFailure } from '../worker/mirror/store.ts';
import { differingSettings, type Setting } from '../worker/mirror/uncopied.ts';
import { PageReservation } from '../worker/source/page-room.ts';
import { standbyWarnings } from '../worker/source/standby-warnings.ts';
import { readPage } from '../worker/source/read-page.ts';
import { planForced, planSwitch, undeliverableSinks } from '../worker/switch/plan.ts';
import { stopSource } from '../worker/switch/stop-source.ts';
import { switchOver } from '../worker/switch/switch-over.ts';
import { PeerlessRegion } from './peerless-region.ts';
import { regionOf } from './region-worker.ts';

export const status: Handler<'MirrorStatus'> = async (_request, context) =>
  mirrorReply(await readMirrorState(context.client, context.timeoutMs), context);

export const followPeer: Handler<'MirrorFollow'> = async (
  { discard: discards, dry_run: isDryRun },
  context,
) => {
  const { client, gateway, restoreAccess, timeoutMs } = context;
  orThrow(await client.refusalOfClusterWrite(timeoutMs));
  // Following a source replaces this store's users with those of the source, so the caller needs
  // permission for the access rules.
  orThrow(await client.refusalOfQuery({ kind: 'access' }));
  if (isDryRun) return dryRunFollow(context);
  const options = { discards, isProtected: restoreAccess.isProtected, timeoutMs };
  return newRoleReply(await follow(gateway.client, linkOf(context), options), context);
};

/**
 * Makes this store the primary. By default, this is a switchover that is coordinated with the peer.
 * With `force`, the store is promoted whatever the peer does. A dry run only returns the plan for either
 * case.
 */
export const promoteStore: Handler<'MirrorPromote'> = async (request, context) => {
  const { force, incomplete, skip_sinks: skipsSinks } = request;
  const { client, gateway, timeoutMs } = context;
  orThrow(await client.refusalOfClusterWrite(timeoutMs));
  if (incomplete && !force) refuseField('incomplete', 'needs force');
  if (skipsSinks && force)
    refuseField('skip_sinks', 'has no effect with force, which does not wait for sinks');
  const { failover } = regionOf(context);
  const options = { skipsSinks, timeoutMs };
  if (request.dry_run) {
    const state = orThrow(await readMirrorState(client, timeoutMs));
    const plan = force
      ? planForced(gateway.client, state, {
          allowsIncomplete: incomplete,
          hasWitness: failover !== undefined,
          destinations: destinationsOf(context),
        })
      : planSwitch(gateway.client, linkOf(context).peer, state, options, destinationsOf(context));
    return mirrorReply(state, context, await plan);
  }
  if (force) {
    // With a witness, the old primary's lease ends before this region serves.
    const peer = failover === undefined ? regionOf(context).mirror?.link.peer : undefined;
    if (peer !== undefined) await stopSource(gateway.client, peer, timeoutMs);
    const how = { kind: incomplete ? 'incomplete' : 'forced' } as const;
    return promotionReply(await promote(gateway.client, how, timeoutMs), context);
  }
  const timeLeft = new TimeLeft(timeoutMs);
  const promoted = orThrow(
    await gateway.waits.forChange(switchOver(gateway.client, linkOf(context).peer, options)),
  );
  // Wait until the other region has recorded this promotion. The other region may later be promoted
  // by force, if this one is lost. The record then shows which of the two promotions is newer.
  await failover?.untilPeerYields(timeLeft.ms / 2);
  return promotionReply(promoted, context);
};

export const demoteStore: Handler<'MirrorDemote'> = async (
  { if_cluster: expectedCluster },
  context,
) => {
  const { client, gateway, timeoutMs } = context;
  orThrow(await client.refusalOfClusterWrite(timeoutMs));
  const cluster = requireStoreId(gateway.client);
  if (expectedCluster !== '' && expectedCluster !== cluster) {
    throw new FailureException(
      conditionFailed('wrong-peer', `Nothing was changed: this is the cluster ${cluster}.`),
    );
  }
  context.featureState.find(PeerlessRegion)?.gateReads();
  return newRoleReply(await demote(gateway.client, timeoutMs), context);
};

/**
 * Serves one page of keys or changes to a mirror. The caller's permissions are checked both before
 * and after the page is read, because they may be revoked in between.
 */
export const read: Handler<'MirrorRead'> = async (request, context) => {
  const { client, gateway, restoreAccess, timeoutMs } = context;
  const range = rangeOf(request);
  // A standby names no namespace.
  const isEdge = range.namespace !== '';
  const checkPermissions = async (): Promise<Failure | undefined> => {
    const keysRefusal = await client.refusalOfQuery(currentRevisionQuery(range));
    if (keysRefusal !== undefined || isEdge) return keysRefusal;
    // A standby needs more permissions than an edge: it also reads users and definitions, and makes
    // this store retain history.
    const usersRefusal = await client.refusalOfQuery({ kind: 'access' });
    return usersRefusal ?? client.refusalOfStatus ?? client.refusalOfClusterWrite(timeoutMs);
  };
  // Called for its access check: throws unless the caller may read the range. Unlike
  // `checkPermissions`, this check sends a real, linearizable query.
  const sinkRequest = new SinkRequest(context);
  await sinkRequest.authorizeAndReadRevision(range);
  orThrow(await checkPermissions());
  if (request.position !== NEW_COPY_POSITION)
    await sinkRequest.authorizeHistory(range, parsePosition(request.position).revision);
  // A hold is the sink that retains history for a standby. Its name embeds the standby's cluster
  // id, so checking the name validates the id's format.
  if (!isHoldName(holdName(request.mirror))) refuseField('mirror', 'is not the id of a cluster');
  // With automatic failover, a primary serves only while it holds a lease. Without the lease, the
  // other region may have taken over, and this store's keys may be stale. So edges are refused,
  // because they would treat those keys as current.
  const leaseRefusal = isEdge ? regionOf(context).failover?.refusal : undefined;
  if (leaseRefusal) {
    const { role } = orThrow(await readMirrorState(gateway.client, timeoutMs));
    if (role === 'primary') return leaseRefusal;
  }
  const pageMemory = new PageReservation(context.memory, timeoutMs);
  const page = await readPage(gateway.client, request, range, ownerOf(client), pageMemory);
  orThrow(await checkPermissions());
  // `needs_protection` says that this store requires credentials although it has no users. Copying
  // the users would then not protect a standby.
  return { ...page, needs_protection: restoreAccess.isProtected && !restoreAccess.hasUsers };
};

export function linkOf(context: OperationContext): MirrorLink {
  const detail = 'This gateway has no peer region: set mirror.peer in its configuration.';
  const link = regionOf(context).mirror?.link;
  if (link === undefined) throw new FailureException(conditionFailed('not-configured', detail));
  return link;
}

/** The dry run of `MirrorFollow`. */
async function dryRunFollow(context: OperationContext) {
  const { client, gateway, timeoutMs } = context;
  const state = orThrow(await readMirrorState(client, timeoutMs));
  const { mirror } = await mirrorReply(state, context);
  if (state.role !== 'demoted' && mirror.uncopied_from === undefined) {
    throw new FailureException(
      conditionFailed(
        'wrong-role',
        `A dry run compares a demoted store with its peer, and this store’s role is ${state.role}.`,
      ),
    );
  }
  const differences = await differingSettings(
    gateway.client,
    linkOf(context).peer,
    accessSettings,
    timeoutMs,
  );
  const firstLostRevision = mirror.uncopied_from ?? mirror.lost_from;
  const lostWritesNotice = firstLostRevision
    ? [`Writes from revision ${firstLostRevision} on may exist only here.`]
    : [];
  return {
    mirror: {
      ...mirror,
      plan: { waits_for: [], would_lose: [...lostWritesNotice, ...differences] },
    },
  };
}

/**
 * Lists the users, roles and rate limits of the access rules as pairs of label and JSON, for
 * comparison with the peer's.
 */
function accessSettings(document: Uint8Array): Setting[] {
  const { users, roles, limits = [] } = decodeDocument(document) ?? NO_DOCUMENT;
  const settingOf = (kind: string, name: string, each: object): Setting => [
    `${kind} ${JSON.stringify(name)}`,
    JSON.stringify(each),
  ];
  return [
    ...users.map((user) => settingOf('user', user.username, user)),
    ...roles.map((role) => settingOf('role', role.name, role)),
    ['list of rate limits', JSON.stringify(limits)],
  ];
}

async function promotionReply(promoted: MirrorState | Failure, context: OperationContext) {
  const { mirror } = await newRoleReply(promoted, context);
  const warnings = await catchFailure(() =>
    undeliverableSinks(context.gateway.client, destinationsOf(context)),
  );
  // The promotion has already succeeded, so a failure to collect the warnings must not fail the
  // request.
  return { mirror: isFailure(warnings) ? mirror : withWarnings(mirror, warnings) };
}

function newRoleReply(stateOrFailure: MirrorState | Failure, context: OperationContext) {
  const state = orThrow(stateOrFailure);
  return afterChange(ROLE_WAS_SET, mirrorReply(state, context));
}

async function mirrorReply(
  stateOrFailure: MirrorState | Failure,
  context: OperationContext,
  plan?: MirrorPlan,
) {
  const { gateway } = context;
  const state = orThrow(stateOrFailure);
  const lastCommonRevision = await sharedRevision(gateway.client, state);
  // Include an alarm or problem that only this gateway knows, and that the stored state lacks.
  const stateWithProblem = regionOf(context).mirror?.follower.withProblem(state) ?? state;
  const warnings = await standbyWarnings(gateway.client, state);
  const document = withWarnings(
    mirrorDocument(
      stateWithProblem,
      requireStoreId(gateway.client),
      gateway.client.logTimeMs,
      lastCommonRevision,
    ),
    warnings,
  );
  const shown =
    state.role === 'primary' ? await withReplacement(document, state, context) : document;
  return { mirror: { ...shown, known_peer: await readKnownPeer(gateway.client, state), plan } };
}

/**
 * A primary that cannot write keeps its role after it was replaced. It learns of that from the
 * other region or from the witness, and then reports which of its writes may not be copied.
 */
async function withReplacement(
  document: Status,
  state: MirrorState,
  context: OperationContext,
): Promise<Status> {
  const { mirror, failover } = regionOf(context);
  const { client } = context.gateway;
  const copiedBySuccessor = mirror?.follower.monitor.copiedBySuccessor(state);
  if (copiedBySuccessor === undefined && failover?.isReplaced(state.turn) !== true) return document;
  const copied = copiedBySuccessor || ((await lowestStandbyCursor(client)) ?? 0);
  const { revision } = orThrow(
    await client.query({ kind: 'mirror' }, LINEARIZABLE, context.timeoutMs),
  );
  return replacedDocument(document, copied, revision);
}
