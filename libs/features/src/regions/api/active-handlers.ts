/** Shows and changes the active-active namespaces, and serves the other region. `libs/mirrors` does the work. */
import { LINEARIZABLE } from '@kvstore/cluster-client';
import { failure, orThrow } from '@kvstore/contract';
import { activeDocument, addActive, readActivePage, removeActive } from '@kvstore/mirrors';
import { holdName, isHoldName } from '@kvstore/state-machine';
import { knownNamespace, refuseField } from '../../../../service/src/operations/fields.ts';
import type { Handler } from '../../../../service/src/operations/operation.ts';
import { presentQuery } from '../../sinks/api/feed-access.ts';
import { SinkRequest } from '../../sinks/api/sink-request.ts';
import { linkOf } from './mirror-handlers.ts';

const HAS_WITNESS = failure(
  'CONDITION_FAILED',
  'Nothing was changed: this gateway has failover.witness, so mirror.peer names a standby, and active-active needs a second primary. Restart the gateways of both regions without the options under failover, or use another pair of stores.',
);

export const list: Handler<'ActiveList'> = async (_request, { client, identity, timeoutMs }) => {
  const all = { kind: 'active', namespace: '', after: undefined } as const;
  const { states } = orThrow(await client.query(all, LINEARIZABLE, timeoutMs)).result;
  const warning = identity.mirror?.follower.active.skew.warning;
  return { namespaces: states.map((state) => activeDocument(state, warning)) };
};

export const add: Handler<'ActiveAdd'> = async (request, context) => {
  const { client, sinks, timeoutMs } = context;
  const namespace = knownNamespace(request);
  orThrow(await client.refusalOfSinks(timeoutMs));
  if (context.identity.failover !== undefined) return HAS_WITNESS;
  const state = await addActive(sinks.client, linkOf(context).peer, namespace, timeoutMs);
  return { active: activeDocument(state) };
};

export const remove: Handler<'ActiveRemove'> = async (request, { client, sinks, timeoutMs }) => {
  const namespace = knownNamespace(request);
  orThrow(await client.refusalOfSinks(timeoutMs));
  return { existed: await removeActive(sinks.client, namespace) };
};

export const read: Handler<'ActiveRead'> = async (request, context) => {
  const range = { namespace: knownNamespace(request), prefix: '' };
  await new SinkRequest(context).present(range);
  if (!isHoldName(holdName(request.cluster))) refuseField('cluster is not the id of a cluster');
  const page = await readActivePage(context.sinks.client, { ...request, ...range });
  // The page may have waited, and the rules may have changed meanwhile.
  orThrow(await context.client.refusalOfQuery(presentQuery(range)));
  return page;
};
