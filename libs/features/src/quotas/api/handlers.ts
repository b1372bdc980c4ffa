/**
 * The quotas of namespaces. They are stored definitions, and the state machine enforces them. The
 * existing keys of a namespace are counted in the background after it gets a quota, so `QuotaSet`
 * waits a while for the usage.
 */
import { failure, isFailure } from '@kvstore/contract';
import { type Handlers, validatedNamespace, TimeLeft } from '@kvstore/service';
import { decodeQuota, QUOTA_KIND, quotaId } from '../apply/quota.ts';
import { quotaDocument } from './quota-status.ts';
import { changeLimits, definitionsOf, DELETED_WARNING, readWhenCounted } from './setting.ts';

/** Usage is counted only while there is a quota. */
const NO_USAGE = { used_keys: 0, used_bytes: 0, upload_bytes: 0, used_percent: 0, counting: false };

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
      return failure(
        'KEY_NOT_FOUND',
        `The namespace ${namespace} has no quota. \`kvstore quota list --folders\` shows those for folders.`,
      );
    }
    return isFailure(found) ? found : { quota: quotaDocument(decodeQuota(found)) };
  },

  QuotaSet: async (request, context) => {
    const id = quotaId(validatedNamespace(request));
    const time = new TimeLeft(context.timeoutMs);
    const limits = await changeLimits(id, request, time, context);
    if (limits === undefined) {
      return { quota: { namespace: id.namespace, ...NO_USAGE, warning: DELETED_WARNING } };
    }
    if (isFailure(limits)) return limits;
    const found = await readWhenCounted(id, (each) => decodeQuota(each).isCounting, time, context);
    return typeof found === 'string'
      ? { quota: { namespace: id.namespace, ...limits, warning: found } }
      : { quota: quotaDocument(decodeQuota(found)) };
  },

  QuotaDelete: async (request, context) => {
    const id = quotaId(validatedNamespace(request));
    const done = await definitionsOf(context).delete(id, undefined, context.timeoutMs);
    return isFailure(done) ? done : { existed: done.existed };
  },
};
