/**
 * The handlers that list, add and remove active-active namespaces, which both regions write to. The
 * other region calls `read` to copy such a namespace.
 *
 * `client` acts with the caller's permissions. `gateway.client` checks none, so it is used only
 * after an explicit check.
 */
import { LINEARIZABLE } from '@kvstore/cluster-client';
import { conditionFailed, orThrow } from '@kvstore/contract';
import { type Handler, validatedNamespace, refuseField } from '@kvstore/service';
import { currentRevisionQuery, SinkRequest } from '../../feed/api/index.ts';
import { holdName, isHoldName } from '../../feed/apply/index.ts';
import { addActive, removeActive } from '../worker/active/admin.ts';
import { activeDocument } from '../worker/active/document.ts';
import { readActivePage } from '../worker/active/source.ts';
import { PageReservation } from '../worker/source/page-room.ts';
import { linkOf } from './mirror-handlers.ts';
import { regionOf } from './region-worker.ts';

const HAS_WITNESS = conditionFailed(
  'not-configured',
  'Nothing was changed: this gateway has failover.witness, so mirror.peer names a standby, and active-active needs a second primary. Restart the gateways of both regions without the options under failover, or use another pair of stores.',
);

export const list: Handler<'ActiveList'> = async (_request, context) => {
  const { client, timeoutMs } = context;
  const allNamespacesQuery = { kind: 'active', namespace: '', after: undefined } as const;
  const { states } = orThrow(
    await client.query(allNamespacesQuery, LINEARIZABLE, timeoutMs),
  ).result;
  const skewWarning = regionOf(context).mirror?.follower.activeExchange.skew.warning;
  return {
    namespaces: states.map((state) => activeDocument(state, client.logTimeMs, skewWarning)),
  };
};

export const add: Handler<'ActiveAdd'> = async (request, context) => {
  const { client, gateway, timeoutMs } = context;
  const namespace = validatedNamespace(request);
  orThrow(await client.refusalOfClusterWrite(timeoutMs));
  if (regionOf(context).failover !== undefined) return HAS_WITNESS;
  const state = await addActive(gateway.client, linkOf(context).peer, namespace, timeoutMs);
  return { active: activeDocument(state, client.logTimeMs) };
};

export const remove: Handler<'ActiveRemove'> = async (request, { client, gateway, timeoutMs }) => {
  const namespace = validatedNamespace(request);
  orThrow(await client.refusalOfClusterWrite(timeoutMs));
  const options = { discards: request.discard, timeoutMs };
  return { existed: await removeActive(gateway.client, namespace, options) };
};

export const read: Handler<'ActiveRead'> = async (request, context) => {
  const range = { namespace: validatedNamespace(request), prefix: '' };
  // Called for its access check: throws unless the caller may read the whole namespace.
  await new SinkRequest(context).authorizeAndReadRevision(range);
  // Validate the format of the cluster id by reusing the check for hold names, which embed such an
  // id. (A hold is a sink that retains history for another region.)
  if (!isHoldName(holdName(request.cluster))) refuseField('cluster', 'is not the id of a cluster');
  const pageMemory = new PageReservation(context.memory, context.timeoutMs);
  const page = await readActivePage(context.gateway.client, { ...request, ...range }, pageMemory);
  // Check access again: the read may have waited, and the access rules may have changed meanwhile.
  orThrow(await context.client.refusalOfQuery(currentRevisionQuery(range)));
  return page;
};
