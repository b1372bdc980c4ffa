/**
 * The quotas feature of the state machine: tracks each namespace's usage, and rejects growth beyond
 * its limits.
 *
 * A namespace may already have keys when it gets a quota. `countUsage` counts those in the
 * background, in steps. Later changes arrive through `usageChanged`.
 */
import type { ApplyFeature } from '@kvstore/state-machine';
import { countUsage } from './counting.ts';
import { quotaKind } from './quota-kind.ts';
import { QuotaTable } from './quota-table.ts';
import { refusedByQuota } from './refusal.ts';

export const quotas: ApplyFeature = {
  definitionKinds: [quotaKind],
  open(keyspace, store) {
    const table = new QuotaTable(store, keyspace.definitions);
    return {
      tables: [table],
      beginEntry: (hasCommands) => countUsage(keyspace, table, hasCommands),
      flush: () => table.flush(),
      hasWork: () => table.nextToCount !== undefined,
      isMetered: (namespace) => table.has(namespace),
      refuseGrowth(namespace, growth, chargedBytes) {
        const quota = table.find(namespace);
        return quota && refusedByQuota(quota, growth, chargedBytes, keyspace.revision);
      },
      usageChanged: (namespace, versionKey, keys, bytes) =>
        table.recordKeyChange(namespace, versionKey, keys, bytes),
      uploadCharged: (namespace, bytes) => table.addUploadBytes(namespace, bytes),
    };
  },
};
