/**
 * A quota and its stored form. The limits are the body of a definition. The usage is a record of its
 * own, which exists only while the namespace has a quota.
 *
 * In the formats, `·` separates consecutive fields, and `[…]` is present only if the flag before it
 * is 1. While the namespace's existing keys are being counted, the cursor is the next key to count.
 * `u16+cursor` is that key preceded by its length.
 *
 *   limits  for keys, then for bytes: u8 is limited · [u64 limit]
 *   usage   u64 keys · u64 bytes · u64 bytes of uploads · u8 is counting · [u16+cursor]
 */
import type { DefinitionId } from '@kvstore/state-machine';
import { ByteReader, ByteWriter, DecodeError } from '@kvstore/std';

export const QUOTA_KIND = 'quota';

/** An undefined field means no limit. */
export interface QuotaLimits {
  readonly keys: number | undefined;
  /** Counts the bytes of keys and values. */
  readonly bytes: number | undefined;
}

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

/** A namespace has at most one quota, so the definition's name is empty. */
export function quotaId(namespace: string): DefinitionId {
  return { kind: QUOTA_KIND, namespace, name: '' };
}

export function encodeQuotaLimits({ keys, bytes }: QuotaLimits): Uint8Array {
  const writer = new ByteWriter(18);
  for (const limit of [keys, bytes]) {
    if (limit === undefined) writer.u8(0);
    else writer.u8(1).u64(limit);
  }
  return writer.finish();
}

/** Throws `DecodeError`. */
export function decodeQuotaLimits(body: Uint8Array): QuotaLimits {
  const reader = new ByteReader(body);
  const limit = (): number | undefined => (reader.flag() ? reader.u64() : undefined);
  const limits = { keys: limit(), bytes: limit() };
  reader.end();
  return limits;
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

export function decodeUsage(stored: Uint8Array): QuotaUsage {
  const reader = new ByteReader(stored);
  const counts = { keys: reader.u64(), bytes: reader.u64(), uploadBytes: reader.u64() };
  // Copy the cursor, because `bytes16` returns a view into the buffer of `stored`.
  const cursor = reader.flag() ? new Uint8Array(reader.bytes16()) : undefined;
  reader.end();
  return { ...counts, cursor };
}

export function quotaOf(namespace: string, limits: QuotaLimits, usage: QuotaUsage): Quota {
  const { keys, bytes, uploadBytes, cursor } = usage;
  return { namespace, limits, keys, bytes, uploadBytes, isCounting: cursor !== undefined };
}

export function encodeUsage({ keys, bytes, uploadBytes, cursor }: QuotaUsage): Uint8Array {
  const writer = new ByteWriter(32).u64(keys).u64(bytes).u64(uploadBytes);
  if (cursor === undefined) writer.u8(0);
  else writer.u8(1).bytes16(cursor);
  return writer.finish();
}
