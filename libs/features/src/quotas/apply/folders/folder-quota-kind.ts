/** How the store treats the definitions of quotas for folders. */
import { type DefinitionKind, FOLDER_QUOTAS_LEVEL, RejectCode } from '@kvstore/state-machine';
import { quotaKind } from '../quota-kind.ts';
import { setFolderQuota } from './folder-counting.ts';
import { FolderQuotaTable } from './folder-quota-table.ts';
import {
  FOLDER_QUOTA_KIND,
  FOLDER_QUOTAS_PER_NAMESPACE_MAX,
  whyFolderQuotaIsInvalid,
} from './folder-quota.ts';
import { checkFitsFolderQuota } from './folder-restore-check.ts';

export const folderQuotaKind: DefinitionKind = {
  name: FOLDER_QUOTA_KIND,
  requiredLevel: () => FOLDER_QUOTAS_LEVEL,
  invalidReason: whyFolderQuotaIsInvalid,
  describe: ({ name }) => `the quota for each folder below ${name}`,
  effects: {
    fullReason(keyspace, { namespace }) {
      const { length } = keyspace.featureTable(FolderQuotaTable).inNamespace(namespace);
      if (length < FOLDER_QUOTAS_PER_NAMESPACE_MAX) return undefined;
      return `a namespace has at most ${FOLDER_QUOTAS_PER_NAMESPACE_MAX} quotas for folders`;
    },
    set: setFolderQuota,
    delete: (keyspace, id) => keyspace.featureTable(FolderQuotaTable).delete(id),
  },
  restore: {
    ...quotaKind.restore,
    findObstacle: checkFitsFolderQuota,
    remedies: {
      [RejectCode.folderQuotaExceeded]:
        'Raise the quota with `kvstore quota set --each`, or delete it, and restore again with `replace`.',
    },
  },
  mirror: quotaKind.mirror,
  permissions: quotaKind.permissions,
  audit: { textFields: ['namespace', 'prefix'] },
  encodeStatus: (keyspace, id) => keyspace.featureTable(FolderQuotaTable).storedState(id),
};
