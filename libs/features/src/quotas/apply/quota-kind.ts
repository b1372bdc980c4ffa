/** How the store treats the definitions of quotas. */
import { type DefinitionKind, DEFINITIONS_LEVEL } from '@kvstore/state-machine';
import { equalBytes } from '@kvstore/std';
import { setQuota } from './counting.ts';
import { QuotaTable } from './quota-table.ts';
import { decodeQuotaLimits, invalidQuota, QUOTA_KIND } from './quota.ts';
import { checkRoom } from './restore-check.ts';

export const quotaKind: DefinitionKind = {
  name: QUOTA_KIND,
  level: () => DEFINITIONS_LEVEL,
  invalidReason: invalidQuota,
  describe: () => 'the quota',
  effects: {
    set: (keyspace, { namespace }, body) => setQuota(keyspace, namespace, decodeQuotaLimits(body)),
    delete: (keyspace, { namespace }) => keyspace.table(QuotaTable).delete(namespace),
  },
  restore: {
    convert: undefined,
    report: { setting: 'quotas', isEquivalent: equalBytes },
    check: checkRoom,
  },
  mirror: { isCopied: () => true, isWritableWhenDemoted: false, unsupportedIfActive: undefined },
  permissions: { read: 'read', change: 'write' },
  audit: { textFields: ['namespace'] },
  status: (keyspace, { namespace }) => keyspace.table(QuotaTable).storedUsage(namespace),
};
