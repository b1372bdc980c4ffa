/** Shows and changes the role of the store, and serves its mirrors. `libs/mirrors` does the work. */
import type { MirrorPlan } from '@kvstore/api';
import { type Failure, orThrow } from '@kvstore/contract';
import {
  demote,
  differingSettings,
  follow,
  heldCursor,
  knownPeer,
  mirrorDocument,
  type MirrorLink,
  mirrorState,
  planForced,
  planSwitch,
  promote,
  readPage,
  type Setting,
  switchOver,
} from '@kvstore/mirrors';
import { clusterOf } from '@kvstore/sinks';
import { holdName, isHoldName, type MirrorState } from '@kvstore/state-machine';
import { decodeDocument, NO_DOCUMENT } from '../../../../service/src/access/access-document.ts';
import { refuseField } from '../../../../service/src/operations/fields.ts';
import type { Handler, OperationContext } from '../../../../service/src/operations/operation.ts';
import { TimeLeft } from '../../../../service/src/operations/time-left.ts';
import { ownerOf, presentQuery } from '../../sinks/api/feed-access.ts';
import { fail, rangeOf, SinkRequest } from '../../sinks/api/sink-request.ts';

export const status: Handler<'MirrorStatus'> = async (_request, context) => {
  const read = () => mirrorState(context.client, context.timeoutMs);
  const state = orThrow(await read());
  const hasAsked = await context.identity.mirror?.follower.monitor.beforeStatus(state);
  return answer(hasAsked === true ? await read() : state, context);
};

export const followPeer: Handler<'MirrorFollow'> = async (
  { discard: discards, dry_run: isDryRun },
  context,
) => {
  const { client, sinks, restoreAccess, timeoutMs } = context;
  orThrow(await client.refusalOfSinks(timeoutMs));
  // It replaces all users.
  orThrow(await client.refusalOfQuery({ kind: 'access' }));
  if (isDryRun) return compare(context);
  const options = { discards, isProtected: restoreAccess.isProtected, timeoutMs };
  return answer(await follow(sinks.client, linkOf(context), options), context);
};

export const promoteStore: Handler<'MirrorPromote'> = async (request, context) => {
  const { force, incomplete, skip_sinks: skipsSinks } = request;
  const { client, sinks, timeoutMs } = context;
  orThrow(await client.refusalOfSinks(timeoutMs));
  if (incomplete && !force) refuseField('incomplete needs force');
  if (skipsSinks && force)
    refuseField('skip_sinks has no effect with force, which waits for nothing');
  const { failover } = context.identity;
  const options = { skipsSinks, timeoutMs };
  if (request.dry_run) {
    const state = orThrow(await mirrorState(client, timeoutMs));
    const plan = force
      ? planForced(sinks.client, state, {
          allowsIncomplete: incomplete,
          hasWitness: failover !== undefined,
        })
      : planSwitch(sinks.client, linkOf(context).peer, state, options, sinks.destinations);
    return answer(state, context, await plan);
  }
  if (force) {
    const how = { kind: incomplete ? 'incomplete' : 'forced' } as const;
    return answer(await promote(sinks.client, how, timeoutMs), context);
  }
  const left = new TimeLeft(timeoutMs);
  const promoted = orThrow(await switchOver(sinks.client, linkOf(context).peer, options));
  // Why: if this region is lost next, a forced promotion of the other one has to know of this one.
  await failover?.untilPeerYields(left.ms / 2);
  return answer(promoted, context);
};

export const demoteStore: Handler<'MirrorDemote'> = async ({ if_cluster: meant }, context) => {
  const { client, sinks, timeoutMs } = context;
  orThrow(await client.refusalOfSinks(timeoutMs));
  const cluster = clusterOf(sinks.client);
  if (meant !== '' && meant !== cluster) {
    fail('CONDITION_FAILED', `Nothing was changed: this is the cluster ${cluster}.`);
  }
  return answer(await demote(sinks.client, timeoutMs), context);
};

export const read: Handler<'MirrorRead'> = async (request, context) => {
  const { client, sinks, restoreAccess, timeoutMs } = context;
  const range = rangeOf(request);
  // A standby gets users and definitions, and holds history.
  const refusal = async (): Promise<Failure | undefined> =>
    (await client.refusalOfQuery(presentQuery(range))) ??
    (range.namespace === ''
      ? ((await client.refusalOfQuery({ kind: 'access' })) ??
        client.refusalOfStatus ??
        client.refusalOfSinks(timeoutMs))
      : undefined);
  await new SinkRequest(context).present(range);
  orThrow(await refusal());
  if (!isHoldName(holdName(request.mirror))) refuseField('mirror is not the id of a cluster');
  // A fenced primary may have been replaced, so an edge must not count its keys as current.
  const fence = range.namespace === '' ? undefined : context.identity.failover?.refusal;
  if (fence && orThrow(await mirrorState(sinks.client, timeoutMs)).role === 'primary') return fence;
  const page = await readPage(sinks.client, request, range, ownerOf(client));
  orThrow(await refusal());
  return { ...page, needs_protection: restoreAccess.isProtected && !restoreAccess.hasUsers };
};

export function linkOf({ identity }: OperationContext): MirrorLink {
  const detail = 'This gateway knows no other region: set mirror.peer in its configuration.';
  return identity.mirror?.link ?? fail('CONDITION_FAILED', detail);
}

/** The dry run of `MirrorFollow`. */
async function compare(context: OperationContext) {
  const { client, sinks, timeoutMs } = context;
  const state = orThrow(await mirrorState(client, timeoutMs));
  if (state.role !== 'demoted') {
    fail(
      'CONDITION_FAILED',
      `A dry run compares a demoted store with its peer, and the role of this one is ${state.role}.`,
    );
  }
  const differences = await differingSettings(
    sinks.client,
    linkOf(context).peer,
    accessSettings,
    timeoutMs,
  );
  const { mirror } = await answer(state, context);
  const from = mirror.lost_from;
  const writes = from ? [`Writes from revision ${from} on may exist only here.`] : [];
  return {
    mirror: { ...mirror, plan: { waits_for: [], would_lose: [...writes, ...differences] } },
  };
}

function accessSettings(document: Uint8Array): Setting[] {
  const { users, roles, limits = [] } = decodeDocument(document) ?? NO_DOCUMENT;
  const named = (kind: string, name: string, each: object): Setting => [
    `${kind} ${JSON.stringify(name)}`,
    JSON.stringify(each),
  ];
  return [
    ...users.map((user) => named('user', user.username, user)),
    ...roles.map((role) => named('role', role.name, role)),
    ['list of rate limits', JSON.stringify(limits)],
  ];
}

async function answer(
  found: MirrorState | Failure,
  { sinks, identity }: OperationContext,
  plan?: MirrorPlan,
) {
  const state = orThrow(found);
  const held = state.role === 'demoted' ? await heldCursor(sinks.client) : undefined;
  const shown = identity.mirror?.follower.withProblem(state) ?? state;
  const document = mirrorDocument(shown, clusterOf(sinks.client), held);
  return { mirror: { ...document, known_peer: await knownPeer(sinks.client, state), plan } };
}
