/** Quotas as the API shows them. */
import type { Draft, Quota as Shown } from '@kvstore/api';
import type { NodeStatus } from '@kvstore/cluster-client';
import { sizeText } from '@kvstore/std';
import { type Quota, usedPercent } from '../apply/quota.ts';

/** The alert `KVStoreQuotaNearlyFull` has the same threshold. */
const WARNING_PERCENT = 80;
/** Caps the percentage at the 32-bit limit of its API field. A tiny quota could otherwise overflow it. */
export const PERCENT_MAX = 2 ** 31 - 1;

/** Returns the quotas as reported by the most up-to-date storage. */
export function quotaStatus(nodes: readonly NodeStatus[]): readonly Draft<Shown>[] {
  const storages = nodes.flatMap(({ storage }) => storage ?? []);
  const [newest] = storages.sort((a, b) => b.appliedIndex - a.appliedIndex);
  return newest?.quotas?.map(quotaDocument) ?? [];
}

export function quotaDocument(quota: Quota): Draft<Shown> {
  const { namespace, limits, keys, bytes, uploadBytes, isCounting } = quota;
  return {
    namespace,
    keys: limits.keys,
    bytes: limits.bytes,
    used_keys: keys,
    used_bytes: bytes,
    upload_bytes: uploadBytes,
    used_percent: Math.min(usedPercent(quota), PERCENT_MAX),
    counting: isCounting,
    warning: warningOf(quota),
  };
}

function warningOf(quota: Quota): string | undefined {
  const { namespace, limits, keys, bytes, isCounting } = quota;
  if (isCounting) {
    return `The keys of the namespace ${namespace} are still being counted. Its quota is enforced once that is done.`;
  }
  const { keys: keysMax = Infinity, bytes: bytesMax = Infinity } = limits;
  const exceeded = [
    ...(keys > keysMax ? [`${keys} of ${keysMax} keys`] : []),
    ...(bytes > bytesMax ? [`${sizeText(bytes)} of ${sizeText(bytesMax)}`] : []),
  ];
  if (exceeded.length > 0) {
    return `The namespace ${namespace} is above its quota, with ${exceeded.join(' and ')}. Its data is kept and deletes still work, but writes that add to it are refused.`;
  }
  const percent = usedPercent(quota);
  if (percent < WARNING_PERCENT) return undefined;
  return `The namespace ${namespace} uses ${percent} % of its quota. Delete keys there, or raise the quota.`;
}
