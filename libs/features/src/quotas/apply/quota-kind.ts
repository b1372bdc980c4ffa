/**
 * A quota limits the keys and bytes of a namespace, and is stored as a definition. The code that
 * applies, restores, mirrors, authorizes and audits definitions is shared by all features. This
 * object gives that code the rules for quotas. `DefinitionKind` documents each field.
 */
import { type DefinitionKind, DEFINITIONS_LEVEL, RejectCode } from '@kvstore/state-machine';
import { equalBytes } from '@kvstore/std';
import { setQuota } from './counting.ts';
import { QuotaTable } from './quota-table.ts';
import { decodeQuotaLimits, whyQuotaIsInvalid, QUOTA_KIND } from './quota.ts';
import { checkFitsQuota } from './restore-check.ts';

export const quotaKind: DefinitionKind = {
  name: QUOTA_KIND,
  requiredLevel: () => DEFINITIONS_LEVEL,
  invalidReason: whyQuotaIsInvalid,
  describe: () => 'the quota',
  effects: {
    set: (keyspace, { namespace }, body) => setQuota(keyspace, namespace, decodeQuotaLimits(body)),
    delete: (keyspace, { namespace }) => keyspace.featureTable(QuotaTable).delete(namespace),
  },
  restore: {
    pause: undefined,
    reportField: 'quotas',
    isEquivalent: equalBytes,
    findObstacle: checkFitsQuota,
    limitsUsage: true,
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
  encodeStatus: (keyspace, { namespace }) =>
    keyspace.featureTable(QuotaTable).storedUsage(namespace),
};
