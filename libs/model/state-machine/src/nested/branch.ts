/**
 * The parts of a nested transaction, and their limits. As in etcd's Txn, a `Branch` is a whole
 * if-then-else, and its operations may be further branches.
 */
import type { Relation } from '../keys/compare.ts';
import type { UploadReference } from '../uploads/uploaded-values.ts';

export const NestedLimits = {
  /**
   * The limit on the operations in all `success` and `failure` lists together. The same limit
   * applies separately to comparisons.
   */
  operationsMax: 4_096,
  depthMax: 128,
  /**
   * The maximum length of a range's start or end: one more than that of a key. Truncating a longer
   * bound to this length does not change which keys it selects.
   */
  boundBytesMax: 1_025,
  deletedKeysMax: 100_000,
  /**
   * The number of keys that range comparisons and range deletes may scan. Below `LIVE_SCANS_LEVEL`,
   * that includes deleted keys that are still in history.
   */
  scannedKeysMax: 500_000,
} as const;

/** One key, or a range of keys. */
export interface Span {
  readonly key: Uint8Array;
  /**
   * The exclusive end of the range. Undefined selects only `key`, and an empty array selects all
   * keys from `key` on. A range that contains no keys is valid.
   */
  readonly end: Uint8Array | undefined;
}

/**
 * A comparison that must hold for every key of the span. A span without keys counts as one missing
 * key.
 */
export type SpanCompare = Span & { readonly relation: Relation } & (
    | {
        readonly target: 'version' | 'create-revision' | 'mod-revision';
        /** The operand may be negative. */
        readonly operand: number;
      }
    | { readonly target: 'lease'; readonly operand: bigint }
    | { readonly target: 'value'; readonly operand: Uint8Array }
  );

export interface NestedPut {
  readonly kind: 'put';
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** The lease's signed 64-bit id, as etcd's API shows it (`wide-ids.ts`), or 0n for no lease. */
  readonly lease: bigint;
  /** If true, the key must already exist, and keeps its current value with all attributes. */
  readonly keepsValue: boolean;
  /** If true, the key must already exist, and keeps its current lease or time to live. */
  readonly keepsLease: boolean;
  /**
   * Whether the gateway will read the previous value. `withPrevious` and `withValues`, here and
   * below, affect only the permissions that the request needs.
   */
  readonly withPrevious: boolean;
  /** Set if the value was uploaded beforehand. `value` is then empty. */
  readonly uploaded?: UploadReference;
}

export interface NestedDelete extends Span {
  readonly kind: 'delete';
  readonly withPrevious: boolean;
}

/**
 * A range that the gateway reads after the transaction. The state machine only checks that its
 * revision can be read.
 */
export interface NestedRange extends Span {
  readonly kind: 'range';
  /** 0 means the current revision. */
  readonly revision: number;
  readonly withValues: boolean;
}

export type Leaf = NestedPut | NestedDelete | NestedRange;
export type NestedOperation = Leaf | ({ readonly kind: 'branch' } & Branch);

export interface Branch {
  /** If all comparisons hold, `success` is carried out, otherwise `failure`. */
  readonly compares: readonly SpanCompare[];
  readonly success: readonly NestedOperation[];
  readonly failure: readonly NestedOperation[];
}

/**
 * All comparisons and operations of a transaction, whichever branches are taken, in the order of
 * its encoding.
 */
export interface Parts {
  readonly compares: readonly SpanCompare[];
  readonly leaves: readonly Leaf[];
  /** The number of branches, excluding the root. */
  readonly nestedBranchCount: number;
  readonly depth: number;
}

export function flattenBranch(root: Branch): Parts {
  const parts = {
    compares: [] as SpanCompare[],
    leaves: [] as Leaf[],
    nestedBranchCount: 0,
    depth: 0,
  };
  const visit = ({ compares, success, failure }: Branch, depth: number): void => {
    if (depth > 1) parts.nestedBranchCount += 1;
    parts.depth = Math.max(parts.depth, depth);
    for (const compare of compares) parts.compares.push(compare);
    for (const list of [success, failure]) {
      for (const operation of list) {
        if (operation.kind === 'branch') visit(operation, depth + 1);
        else parts.leaves.push(operation);
      }
    }
  };
  visit(root, 1);
  return parts;
}

export function uploadsOf(leaves: readonly Leaf[]): readonly UploadReference[] {
  const all: UploadReference[] = [];
  for (const leaf of leaves) if (leaf.kind === 'put' && leaf.uploaded) all.push(leaf.uploaded);
  return all;
}
