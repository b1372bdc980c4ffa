/** The exports of the quotas feature for apps and tests. */
export { folderQuotaId } from './folders/folder-quota.ts';
export { QuotaTable } from './quota-table.ts';
export {
  decodeQuota,
  encodeQuotaLimits,
  type Quota,
  QUOTA_KIND,
  quotaId,
  type QuotaLimits,
  usedPercent,
} from './quota.ts';
