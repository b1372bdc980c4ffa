/**
 * The quotas feature of the state machine: tracks the usage of namespaces and of folders, and
 * rejects growth beyond their limits.
 *
 * A namespace may already have keys when it gets a quota. `countUsage` counts those in the
 * background, in steps. Later changes arrive through `usageChanged`.
 */
import { type ApplyFeature, writeFolderUsage } from '@kvstore/state-machine';
import { countUsage } from './counting.ts';
import { mayDropCounters, stepFolderQuotas } from './folders/folder-counting.ts';
import { folderQuotaKind } from './folders/folder-quota-kind.ts';
import { FolderQuotaTable } from './folders/folder-quota-table.ts';
import { refusedByFolderQuotas } from './folders/folder-refusal.ts';
import { quotaKind } from './quota-kind.ts';
import { QuotaTable } from './quota-table.ts';
import { refusedByQuota } from './refusal.ts';

export const quotas: ApplyFeature = {
  definitionKinds: [quotaKind, folderQuotaKind],
  open(keyspace, store) {
    const table = new QuotaTable(store, keyspace.definitions);
    const folders = new FolderQuotaTable(store, keyspace);
    return {
      tables: [table, folders],
      queries: {
        'folder-usage': ({ namespace, prefix, folder }, { writer }) =>
          writeFolderUsage(writer, folders.usageOf(namespace, prefix, folder)),
      },
      beginEntry(hasCommands, pause) {
        countUsage(keyspace, table, hasCommands);
        stepFolderQuotas(keyspace, folders, hasCommands, pause);
      },
      flush: () => table.flush(),
      hasWork: (pause) =>
        (table.nextToCount ?? folders.nextToCount) !== undefined ||
        mayDropCounters(keyspace, folders, pause),
      isMetered: (namespace) => table.has(namespace),
      refuseGrowth(namespace, growth, chargedBytes) {
        const quota = table.find(namespace);
        return quota && refusedByQuota(quota, growth, chargedBytes, keyspace.revision);
      },
      usageChanged: (namespace, versionKey, keys, bytes) =>
        table.recordKeyChange(namespace, versionKey, keys, bytes),
      countersOfKey: (namespace, key) => folders.countersOfKey(namespace, key),
      refuseKeyGrowth: (namespace, growths, uploads) =>
        refusedByFolderQuotas(keyspace, folders, namespace, growths, uploads),
      keyUsageChanged: (namespace, growth) => folders.recordKeyChange(namespace, growth),
      uploadCharged(upload, bytes) {
        table.addUploadBytes(upload.namespace, bytes);
        folders.chargeUpload(upload, bytes);
      },
    };
  },
};
