/** What apps and tests use of quotas. */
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
