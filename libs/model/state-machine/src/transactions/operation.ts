/**
 * The operations of a flat transaction, as used by KVStore's own API. etcd's API uses nested
 * transactions instead.
 */
import type { Content } from '../commands/content.ts';
import type { Compare } from '../keys/compare.ts';
import type { UploadReference } from '../uploads/uploaded-values.ts';
import type { RangeCondition } from './range-condition.ts';
import type { RangeScan } from './range-scan.ts';

export interface FlatTransaction {
  /** These count as comparisons, and have the first places among them in the outcome. */
  readonly ranges?: readonly RangeCondition[] | undefined;
  /** What the gateway has found in `ranges`. A retry has another scan, so the digest leaves it out. */
  readonly scan?: RangeScan | undefined;
  /** If all comparisons hold, `success` is carried out, otherwise `failure`. */
  readonly compares: readonly Compare[];
  /** A list writes each key at most once. */
  readonly success: readonly Operation[];
  readonly failure: readonly Operation[];
}

export type Operation =
  /**
   * With `isStamped`, the state machine replaces the tags with one that records when the put was
   * applied (`stamps.ts`). `uploaded` refers to a value that was sent ahead in chunks. A put never
   * has both.
   */
  | ({
      readonly kind: 'put';
      readonly key: Uint8Array;
      readonly isStamped?: true;
      readonly uploaded?: UploadReference;
    } & Content)
  | { readonly kind: 'delete'; readonly key: Uint8Array }
  /** Sees the effects of the operations before it. */
  | { readonly kind: 'get'; readonly key: Uint8Array }
  /**
   * Adds to a decimal integer in the value. A missing key counts as 0. Other attributes of the key
   * stay. `ttlMs` applies only if the addition creates the key.
   */
  | {
      readonly kind: 'add';
      readonly key: Uint8Array;
      readonly by: number;
      readonly ttlMs?: number | undefined;
    };

/** For speed, all puts have the same V8 object shape and are built without a spread. */
export function putOperation(key: Uint8Array, content: Content): Operation {
  const { value, contentType, tags, ttlMs, contentEncoding, lease } = content;
  return { kind: 'put', key, value, contentType, tags, ttlMs, contentEncoding, lease };
}

export function isUploaded(
  operation: Operation,
): operation is Operation & Content & { readonly uploaded: UploadReference } {
  return operation.kind === 'put' && operation.uploaded !== undefined;
}

export function isExpiringAdd(operation: Operation): boolean {
  return operation.kind === 'add' && operation.ttlMs !== undefined;
}

/** Returns undefined if no operation names an upload. */
export function uploadsOf(
  success: readonly Operation[],
  failure: readonly Operation[],
): readonly UploadReference[] | undefined {
  if (!success.some(isUploaded) && !failure.some(isUploaded)) return undefined;
  return [...success, ...failure].filter(isUploaded).map(({ uploaded }) => uploaded);
}
