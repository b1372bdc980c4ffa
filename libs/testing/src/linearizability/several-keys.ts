/**
 * Operations on several keys in a history: transactions, reads of ranges (all pages of one revision
 * are one operation), and deletes of ranges that needed a single command.
 *
 * The invariants of `history.ts` apply, except that values need not be unique. A listed key that
 * the history does not know is a violation. So a range must not contain keys that others write.
 */
import type { NotApplied, Operation, Unknown } from './history.ts';

type Common = Pick<Operation, 'client' | 'protocol' | 'gateway' | 'call' | 'return' | 'attempts'>;

/** For a missing key, numbers are 0, and a comparison of its value is always false. */
export type Compare = {
  readonly key: string;
} & (
  | {
      readonly target: 'version' | 'create-revision' | 'mod-revision' | 'exists';
      readonly relation: 'equal' | 'not-equal' | 'less' | 'greater';
      readonly operand: number;
    }
  | { readonly target: 'decimal'; readonly relation: 'less' | 'greater'; readonly operand: number }
  | { readonly target: 'value'; readonly relation: 'equal' | 'not-equal'; readonly operand: string }
);

export type TransactionStep =
  | { readonly kind: 'put'; readonly key: string; readonly value: string }
  | { readonly kind: 'delete'; readonly key: string }
  | { readonly kind: 'get'; readonly key: string }
  | { readonly kind: 'add'; readonly key: string; readonly by: number };

export interface TransactionOperation extends Common {
  readonly kind: 'transaction';
  readonly compares: readonly Compare[];
  readonly success: readonly TransactionStep[];
  readonly failure: readonly TransactionStep[];
  /** An addition to a value that is not an integer is 'not-applied'. */
  readonly result: CarriedOut | NotApplied | Unknown;
}

export interface CarriedOut {
  readonly kind: 'carried-out';
  /** Revision of its changes. If it changed nothing, that of the store. */
  readonly revision: number;
  /** True if `success` was carried out, false if `failure` was. */
  readonly succeeded: boolean;
  /** The failed comparisons by position. Undefined if the protocol does not report them. */
  readonly failed?:
    | readonly {
        readonly place: number;
        readonly version: number;
        readonly modRevision: number;
      }[]
    | undefined;
  readonly results: readonly StepResult[];
}

/** Undefined fields were not in the response. */
export type StepResult =
  | { readonly kind: 'put'; readonly version: number; readonly createRevision?: number | undefined }
  | {
      readonly kind: 'added';
      readonly value: number;
      readonly version: number;
      readonly createRevision?: number | undefined;
    }
  | { readonly kind: 'deleted'; readonly existed: boolean }
  | ({ readonly kind: 'got' } & Seen);

/** What a read returns for a key. Mod revision 0: the key does not exist. */
export interface Seen {
  readonly modRevision: number;
  readonly value?: string | undefined;
  readonly version?: number | undefined;
  readonly createRevision?: number | undefined;
}

interface Range {
  /** Inclusive lower bound. */
  readonly from: string;
  /** Exclusive upper bound. */
  readonly to: string;
}

export interface RangeOperation extends Common, Range {
  readonly kind: 'range';
  readonly result: Listed | NotApplied;
}

export interface Listed {
  readonly kind: 'listed';
  readonly revision: number;
  readonly entries: readonly (Seen & { readonly key: string })[];
}

export interface DeleteRangeOperation extends Common, Range {
  readonly kind: 'delete-range';
  readonly result: RangeDeleted | NotApplied | Unknown;
}

export interface RangeDeleted {
  readonly kind: 'range-deleted';
  readonly revision: number;
  readonly deleted: number;
}

export type AnyOperation = Operation | TransactionOperation | RangeOperation | DeleteRangeOperation;
