/**
 * The quotas of namespaces. They are stored definitions, and the state machine enforces them. The
 * existing keys of a namespace are counted in the background after it gets a quota, so `QuotaSet`
 * waits a while for the usage.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Definitions } from '@kvstore/cluster-client';
import { failure, isFailure } from '@kvstore/contract';
import {
  checkedCount,
  type Handlers,
  validatedNamespace,
  type OperationContext,
  refuseField,
  TimeLeft,
} from '@kvstore/service';
import type { DefinitionId } from '@kvstore/state-machine';
import {
  decodeQuota,
  encodeQuotaLimits,
  QUOTA_KIND,
  quotaId,
  type QuotaLimits,
} from '../apply/quota.ts';
import { quotaDocument } from './quota-status.ts';

const COUNTING_POLL_MS = 50;

export const quotaHandlers: Pick<Handlers, `Quota${'List' | 'Get' | 'Set' | 'Delete'}`> = {
  QuotaList: async (_request, context) => {
    const found = await definitionsOf(context).list(QUOTA_KIND, context.timeoutMs);
    if (isFailure(found)) return found;
    return { quotas: found.map((each) => quotaDocument(decodeQuota(each))) };
  },

  QuotaGet: async (request, context) => {
    const namespace = validatedNamespace(request);
    const found = await definitionsOf(context).get(quotaId(namespace), context.timeoutMs);
    if (found === undefined) {
      return failure('KEY_NOT_FOUND', `The namespace ${namespace} has no quota.`);
    }
    return isFailure(found) ? found : { quota: quotaDocument(decodeQuota(found)) };
  },

  QuotaSet: async (request, context) => {
    const id = quotaId(validatedNamespace(request));
    const { keys, bytes } = request;
    if (keys === undefined && bytes === undefined) {
      refuseField('keys or bytes is required: to remove both limits, delete the quota');
    }
    // `checkedCount` refuses a number that is too large. An unset limit and a limit of 0 pass unchanged.
    const limits = {
      keys: keys && checkedCount(keys, 'keys'),
      bytes: bytes && checkedCount(bytes, 'bytes'),
    };
    const definitions = definitionsOf(context);
    const time = new TimeLeft(context.timeoutMs);
    // No expected version is passed, so any existing quota is replaced.
    const done = await definitions.set(id, encodeQuotaLimits(limits), undefined, context.timeoutMs);
    if (isFailure(done)) return done;
    return { quota: await countedQuota(id, limits, time, context) };
  },

  QuotaDelete: async (request, context) => {
    const id = quotaId(validatedNamespace(request));
    const done = await definitionsOf(context).delete(id, undefined, context.timeoutMs);
    return isFailure(done) ? done : { existed: done.existed };
  },
};

/** Reads a quota that was just set. Waits until its keys are counted, for up to half of the time limit. */
async function countedQuota(
  id: DefinitionId,
  limits: QuotaLimits,
  time: TimeLeft,
  context: OperationContext,
) {
  const definitions = definitionsOf(context);
  for (;;) {
    const found = await definitions.get(id, Math.max(time.ms, 1));
    if (found === undefined || isFailure(found)) {
      const why = found?.detail ?? 'Another request has since deleted it.';
      const warning = `The quota was set, but its usage cannot be read. ${why}`;
      return { namespace: id.namespace, ...limits, warning };
    }
    const quota = decodeQuota(found);
    const isLate = time.ms < context.timeoutMs / 2;
    if (!quota.isCounting || isLate) return quotaDocument(quota);
    await sleep(COUNTING_POLL_MS);
  }
}

function definitionsOf({ client, principal }: OperationContext): Definitions {
  return new Definitions(client, principal);
}
