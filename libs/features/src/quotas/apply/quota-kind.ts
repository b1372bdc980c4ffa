/** How the store treats the definitions of quotas. */
import { type DefinitionKind, DEFINITIONS_LEVEL, RejectCode } from '@kvstore/state-machine';
import { equalBytes } from '@kvstore/std';
import { setQuota } from './counting.ts';
import { QuotaTable } from './quota-table.ts';
import { decodeQuotaLimits, invalidQuota, QUOTA_KIND } from './quota.ts';
import { checkFitsQuota } from './restore-check.ts';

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
    pause: undefined,
    setting: 'quotas',
    isEquivalent: equalBytes,
    check: checkFitsQuota,
    remedies: {
      [RejectCode.quotaExceeded]:
        'Raise the quota with `kvstore quota set`, or delete it, and restore again with `replace`.',
    },
  },
  mirror: {
    isCopied: () => true,
    isWritableWhenDemoted: false,
    phase: undefined,
    unsupportedIfActive: undefined,
  },
  permissions: { read: 'read', change: 'write' },
  audit: { textFields: ['namespace'] },
  status: (keyspace, { namespace }) => keyspace.table(QuotaTable).storedUsage(namespace),
};
