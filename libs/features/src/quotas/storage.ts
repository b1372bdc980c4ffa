/** The status and metrics that a storage reports about quotas. */
import type { Labels, MetricRegistry } from '@kvstore/metrics';
import type { Replica } from '@kvstore/replica';
import type { StorageFeature } from '../storage-feature.ts';
import { QuotaTable } from './apply/quota-table.ts';
import { type Quota, usedPercent } from './apply/quota.ts';

/** The status lists only the fullest quotas, so that it stays small. */
const REPORTED_MAX = 20;

export const quotaReports: StorageFeature = {
  observe: observeQuotas,
  status: (replica) => ({
    quotas: replica.table(QuotaTable).all.toSorted(fullestFirst).slice(0, REPORTED_MAX),
  }),
};

function fullestFirst(a: Quota, b: Quota): number {
  return usedPercent(b) - usedPercent(a) || (a.namespace < b.namespace ? -1 : 1);
}

/**
 * The label is `kv_namespace`, because in Kubernetes, Prometheus already gives every series a
 * `namespace` label.
 */
function observeQuotas(metrics: MetricRegistry, replica: Replica, labels: Labels): void {
  const observe = (name: string, help: string, read: (quota: Quota) => Quota['limits']): void => {
    const samplesOf = (quota: Quota) =>
      (['keys', 'bytes'] as const).flatMap((resource) => {
        const value = read(quota)[resource];
        if (value === undefined) return [];
        return { value, labels: { ...labels, kv_namespace: quota.namespace, resource } };
      });
    metrics.observe('gauge', `kvstore_storage_quota_${name}`, help, () =>
      replica.table(QuotaTable).all.flatMap(samplesOf),
    );
  };
  observe('limit', 'Keys or bytes that a namespace may hold.', ({ limits }) => limits);
  observe(
    'used',
    'Keys or bytes of a namespace that has a quota, including uploads in progress.',
    ({ keys, bytes, uploadBytes }) => ({ keys, bytes: bytes + uploadBytes }),
  );
}
