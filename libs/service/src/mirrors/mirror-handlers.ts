/** Shows and changes the role of the store, and serves its mirrors. `libs/mirrors` does the work. */
import type { Failure } from '@kvstore/contract';
import {
  demote,
  follow,
  heldCursor,
  mirrorDocument,
  type MirrorLink,
  mirrorState,
  promote,
  readPage,
  switchOver,
} from '@kvstore/mirrors';
import { clusterOf } from '@kvstore/sinks';
import { holdName, isHoldName, type MirrorState } from '@kvstore/state-machine';
import { refuseField } from '../operations/fields.ts';
import type { Handler, OperationContext } from '../operations/operation.ts';
import { ownerOf, presentQuery } from '../sinks/feed-access.ts';
import { fail, must, rangeOf, SinkRequest } from '../sinks/sink-request.ts';

export const status: Handler<'MirrorStatus'> = async (_request, context) =>
  answer(await mirrorState(context.client, context.timeoutMs), context);

export const followPeer: Handler<'MirrorFollow'> = async ({ discard: discards }, context) => {
  const { client, sinks, restoreAccess, timeoutMs } = context;
  must(await client.refusalOfSinks(timeoutMs));
  // It replaces all users.
  must(await client.refusalOfQuery({ kind: 'access' }));
  const options = { discards, isProtected: restoreAccess.isProtected, timeoutMs };
  return answer(await follow(sinks.client, linkOf(context), options), context);
};

export const promoteStore: Handler<'MirrorPromote'> = async ({ force, incomplete }, context) => {
  const { client, sinks, timeoutMs } = context;
  must(await client.refusalOfSinks(timeoutMs));
  if (incomplete && !force) refuseField('incomplete needs force');
  const done = force
    ? promote(sinks.client, { kind: incomplete ? 'incomplete' : 'forced' }, timeoutMs)
    : switchOver(sinks.client, linkOf(context).peer, timeoutMs);
  return answer(await done, context);
};

export const demoteStore: Handler<'MirrorDemote'> = async ({ if_cluster: meant }, context) => {
  const { client, sinks, timeoutMs } = context;
  must(await client.refusalOfSinks(timeoutMs));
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
  must(await refusal());
  if (!isHoldName(holdName(request.mirror))) refuseField('mirror is not the id of a cluster');
  const page = await readPage(sinks.client, request, range, ownerOf(client));
  must(await refusal());
  return { ...page, needs_protection: restoreAccess.isProtected && !restoreAccess.hasUsers };
};

export function linkOf({ identity }: OperationContext): MirrorLink {
  const detail = 'This gateway knows no other region: set mirror.peer in its configuration.';
  return identity.mirror?.link ?? fail('CONDITION_FAILED', detail);
}

async function answer(found: MirrorState | Failure, { sinks, identity }: OperationContext) {
  const state = must(found);
  const held = state.role === 'demoted' ? await heldCursor(sinks.client) : undefined;
  const shown = identity.mirror?.follower.withProblem(state) ?? state;
  return { mirror: mirrorDocument(shown, clusterOf(sinks.client), held) };
}
