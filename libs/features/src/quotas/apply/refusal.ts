/**
 * Rejects a write whose net growth would exceed a quota. Only a resource that grows is checked, so
 * a namespace above its quota can always shrink.
 */
import { type Growth, RejectCode, rejected, type Rejected } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import type { Quota } from './quota.ts';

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
  for (const resource of ['keys', 'bytes'] as const) {
    const limit = quota.limits[resource] ?? Infinity;
    const added = growth[resource];
    if (added <= 0 || used[resource] + added <= limit) continue;
    const detail = `the namespace ${quota.namespace} uses ${used[resource]} of the ${limit} ${resource} of its quota, and the write needs ${added} more`;
    return rejected(RejectCode.quotaExceeded, revision, detail);
  }
  return undefined;
}
