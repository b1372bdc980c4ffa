/** The quotas of namespaces. They are stored definitions, and the state machine enforces them. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Definitions } from '@kvstore/cluster-client';
import { failure } from '@kvstore/contract';
import { decodeQuota, encodeQuotaLimits, QUOTA_KIND, quotaId } from '@kvstore/state-machine';
import { quotaDocument } from './quota-status.ts';
import { count, knownNamespace, refuseField } from '../../../../service/src/operations/fields.ts';
import type { Handlers, OperationContext } from '../../../../service/src/operations/operation.ts';
import { TimeLeft } from '../../../../service/src/operations/time-left.ts';

const COUNTING_POLL_MS = 50;

export const quotaHandlers: Pick<Handlers, `Quota${'List' | 'Get' | 'Set' | 'Delete'}`> = {
  QuotaList: async (_request, context) => {
    const found = await definitionsOf(context).list(QUOTA_KIND, context.timeoutMs);
    if ('code' in found) return found;
    return { quotas: found.map((each) => quotaDocument(decodeQuota(each))) };
  },

  QuotaGet: async (request, context) => {
    const namespace = knownNamespace(request);
    const found = await definitionsOf(context).get(quotaId(namespace), context.timeoutMs);
    if (found === undefined) {
      return failure('KEY_NOT_FOUND', `The namespace ${namespace} has no quota.`);
    }
    return 'code' in found ? found : { quota: quotaDocument(decodeQuota(found)) };
  },

  QuotaSet: async (request, context) => {
    const id = quotaId(knownNamespace(request));
    const { keys, bytes } = request;
    if (keys === undefined && bytes === undefined) {
      refuseField('keys or bytes is needed: to lift both limits, delete the quota');
    }
    const limits = { keys: keys && count(keys, 'keys'), bytes: bytes && count(bytes, 'bytes') };
    const definitions = definitionsOf(context);
    const time = new TimeLeft(context.timeoutMs);
    const done = await definitions.set(id, encodeQuotaLimits(limits), undefined, context.timeoutMs);
    if (done.kind === 'failure') return done;
    for (;;) {
      const found = await definitions.get(id, Math.max(time.ms, 1));
      if (found === undefined || 'code' in found) {
        const why = found?.detail ?? 'Another request has deleted it since.';
        const warning = `The quota was set, but its usage cannot be read. ${why}`;
        return { quota: { namespace: id.namespace, ...limits, warning } };
      }
      const quota = decodeQuota(found);
      const isLate = time.ms < context.timeoutMs / 2;
      if (!quota.isCounting || isLate) return { quota: quotaDocument(quota) };
      await sleep(COUNTING_POLL_MS);
    }
  },

  QuotaDelete: async (request, context) => {
    const id = quotaId(knownNamespace(request));
    const done = await definitionsOf(context).delete(id, undefined, context.timeoutMs);
    return done.kind === 'failure' ? done : { existed: done.existed };
  },
};

function definitionsOf({ client, principal }: OperationContext): Definitions {
  return new Definitions(client, principal);
}
