/**
 * Rejects a write whose net growth would exceed a quota. Only a resource that grows is checked, so
 * a namespace above its quota can always shrink.
 */
import { type Growth, RejectCode, rejected, type Rejected } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import type { Quota, QuotaLimits } from './quota.ts';

const RESOURCES = ['keys', 'bytes'] as const;

/**
 * `chargedBytes` is the part of the write that was already charged as an upload, and must not count
 * twice. A quota is not enforced while the existing keys are still being counted.
 */
export function refusedByQuota(
  quota: Quota,
  growth: Growth,
  chargedBytes: number,
  revision: Revision,
): Rejected | undefined {
  if (quota.isCounting) return undefined;
  const used = { keys: quota.keys, bytes: quota.bytes + quota.uploadBytes - chargedBytes };
  const resource = exceededResource(quota.limits, used, growth);
  if (resource === undefined) return undefined;
  const detail = `the namespace ${quota.namespace} uses ${used[resource]} of the ${quota.limits[resource]} ${resource} of its quota, and the write needs ${growth[resource]} more`;
  return rejected(RejectCode.quotaExceeded, revision, detail);
}

/** The first resource that grows, and would then be above its limit. */
export function exceededResource(
  limits: QuotaLimits,
  used: Growth,
  growth: Growth,
): keyof Growth | undefined {
  return RESOURCES.find(
    (each) => growth[each] > 0 && used[each] + growth[each] > (limits[each] ?? Infinity),
  );
}
