/**
 * A quota and its stored form. The limits are the body of a definition. The usage is a record of its
 * own, which exists only while the namespace has a quota.
 */
import type { DefinitionId } from '@kvstore/state-machine';
import {
  copied,
  DecodeError,
  Field,
  type Layout,
  optional,
  struct,
  type ValueOf,
} from '@kvstore/std';

export const QUOTA_KIND = 'quota';

/** An undefined field means no limit. */
export type QuotaLimits = ValueOf<typeof LIMITS>;
const LIMITS = struct({
  keys: optional(Field.u64),
  /** Counts the bytes of keys and values. */
  bytes: optional(Field.u64),
});

export interface Quota {
  readonly namespace: string;
  readonly limits: QuotaLimits;
  readonly keys: number;
  readonly bytes: number;
  /** The bytes that uploads in progress will add. */
  readonly uploadBytes: number;
  /** True while existing keys are being counted. The quota is not enforced meanwhile. */
  readonly isCounting: boolean;
}

export interface QuotaUsage {
  keys: number;
  bytes: number;
  uploadBytes: number;
  /** The first key that is not counted yet, or undefined once all are counted. */
  cursor: Uint8Array | undefined;
}

const USAGE: Layout<QuotaUsage> = struct({
  keys: Field.u64,
  bytes: Field.u64,
  uploadBytes: Field.u64,
  cursor: optional(copied(Field.bytes16)),
});

export const { encode: encodeQuotaLimits, decode: decodeQuotaLimits } = LIMITS;
export const { encode: encodeUsage, decode: decodeUsage } = USAGE;

/** A namespace has at most one quota, so the definition's name is empty. */
export function quotaId(namespace: string): DefinitionId {
  return { kind: QUOTA_KIND, namespace, name: '' };
}

/**
 * Returns the rule that the quota definition violates, or the decoding error of its limits. Returns
 * undefined if the definition is valid.
 */
export function whyQuotaIsInvalid(id: DefinitionId, body: Uint8Array): string | undefined {
  if (id.namespace === '' || id.name !== '') return 'a quota has a namespace and no name';
  return whyLimitsAreInvalid(body);
}

export function whyLimitsAreInvalid(body: Uint8Array): string | undefined {
  try {
    decodeQuotaLimits(body);
    return undefined;
  } catch (error) {
    if (error instanceof DecodeError) return `the limits of a quota: ${error.message}`;
    throw error;
  }
}

/**
 * Decodes a quota from the result of a query for definitions, in which `body` has the limits and
 * `state` the usage. Throws `DecodeError`.
 */
export function decodeQuota(found: {
  readonly id: DefinitionId;
  readonly body: Uint8Array;
  readonly state: Uint8Array;
}): Quota {
  return quotaOf(found.id.namespace, decodeQuotaLimits(found.body), decodeUsage(found.state));
}

/** How much of the tighter limit is used, rounded down. Above 100 if the quota is below the usage. */
export function usedPercent({
  limits,
  keys,
  bytes,
  uploadBytes,
}: Omit<Quota, 'namespace' | 'isCounting'>): number {
  const percent = (used: number, limit = Infinity): number =>
    limit === 0 ? 100 : Math.floor((100 * used) / limit);
  return Math.max(percent(keys, limits.keys), percent(bytes + uploadBytes, limits.bytes));
}

export function quotaOf(namespace: string, limits: QuotaLimits, usage: QuotaUsage): Quota {
  const { keys, bytes, uploadBytes, cursor } = usage;
  return { namespace, limits, keys, bytes, uploadBytes, isCounting: cursor !== undefined };
}
