/**
 * The transaction of etcd's API: comparisons and deletes cover ranges, and an operation may be
 * another transaction. A transaction at any depth, including the outermost one, is a "branch", and
 * any other operation is a "leaf". All comparisons see the state before the outermost transaction,
 * and all changes share one revision.
 *
 * Outcomes must stay small, because every replica stores them. So they contain no range results.
 * Instead the outcome has the read point (revision and log time) just before the writes, and the
 * gateway reads the ranges at that point.
 *
 * The command is encoded as:
 *
 *   idempotency key · uploads (`uploaded-values.ts`) · branch (`branch-codec.ts`)
 */
import { invalidKey } from '../command-validity.ts';
import {
  requestDigest,
  keyWriteBytesMax,
  readIdempotencyKey,
  writeIdempotencyKey,
} from '../commands/wire-fields.ts';
import type { WriteType } from '../commands/write-type.ts';
import type { Write } from '../commands/write.ts';
import { NESTED_TRANSACTIONS_LEVEL } from '../feature-level.ts';
import {
  invalidUploads,
  levelOfUploads,
  UPLOADED_BYTES,
  UploadReader,
  writeUploadIds,
} from '../uploads/uploaded-values.ts';
import { readBranch, writeBranch } from './branch-codec.ts';
import {
  type Branch,
  type Leaf,
  NestedLimits,
  flattenBranch,
  type Span,
  uploadsOf,
} from './branch.ts';
import { NestedRun } from './nested-run.ts';

const COMMAND_NUMBER = 29;
/**
 * An upper bound for the encoded size of a comparison, an operation or its part of the outcome,
 * without keys and values.
 */
const PART_BYTES = 16;
const NO_KEY = new Uint8Array(0);

export interface NestedTransactionCommand extends Write, Branch {
  readonly kind: 'nested-transaction';
}

export const nestedTransaction: WriteType<NestedTransactionCommand> = {
  number: COMMAND_NUMBER,
  requiredLevel: (request) =>
    Math.max(NESTED_TRANSACTIONS_LEVEL, levelOfUploads(uploadsOf(flattenBranch(request).leaves))),
  bytesMax(request) {
    const { compares, leaves, nestedBranchCount } = flattenBranch(request);
    // The outermost transaction is a branch too.
    const branchCount = nestedBranchCount + 1;
    const partCount = branchCount + compares.length + leaves.length;
    let bytes = keyWriteBytesMax(NO_KEY, []) + PART_BYTES * partCount;
    for (const { key, end = NO_KEY, operand } of compares) {
      bytes += key.length + end.length + (typeof operand === 'object' ? operand.length : 0);
    }
    for (const leaf of leaves) {
      bytes += leaf.key.length;
      if (leaf.kind !== 'put') bytes += leaf.end?.length ?? 0;
      else bytes += leaf.value.length + (leaf.uploaded === undefined ? 0 : UPLOADED_BYTES);
    }
    return bytes;
  },
  encode(writer, request) {
    writeIdempotencyKey(writer, request.idempotencyKey);
    writeUploadIds(writer, uploadsOf(flattenBranch(request).leaves));
    writeBranch(writer, request);
  },
  decode(reader, { principal, namespace }, level) {
    const idempotencyKey = readIdempotencyKey(reader);
    const uploads = new UploadReader(reader, level);
    const start = reader.offset;
    const { compares, success, failure } = readBranch(reader, uploads);
    uploads.end();
    // The digest tells a retry from another request with the same idempotency key. It covers the
    // bytes from `start` on, and so leaves out the upload ids.
    const digest = requestDigest(reader, start, COMMAND_NUMBER, { namespace, idempotencyKey });
    const kind = 'nested-transaction';
    return { kind, namespace, principal, idempotencyKey, digest, compares, success, failure };
  },
  invalidReason: invalidBranch,
  apply(keyspace, command) {
    const run = new NestedRun(
      keyspace,
      command.namespace,
      uploadsOf(flattenBranch(command).leaves),
    );
    // Each lookup may remove an expired key. If those removals take too much work, the transaction
    // is interrupted before its first write, and deferred.
    return keyspace.work.runInterruptibly(() => run.apply(command));
  },
};

/**
 * Returns the rule that the transaction violates, however its comparisons turn out. Returns
 * undefined if it is valid.
 */
export function invalidBranch(root: Branch): string | undefined {
  const { compares, leaves, nestedBranchCount, depth } = flattenBranch(root);
  const { operationsMax, depthMax } = NestedLimits;
  if (Math.max(leaves.length + nestedBranchCount, compares.length) > operationsMax) {
    return `a transaction has at most ${operationsMax} operations and as many compares`;
  }
  if (depth > depthMax) return `a transaction is nested at most ${depthMax} deep`;
  let reason: string | undefined;
  for (const compare of compares) reason ??= invalidSpan(compare);
  for (const leaf of leaves) reason ??= invalidLeaf(leaf);
  const uploads = uploadsOf(leaves);
  return reason ?? (uploads.length === 0 ? undefined : invalidUploads(uploads));
}

export function invalidSpan({ key, end = NO_KEY }: Span): string | undefined {
  const { boundBytesMax: max } = NestedLimits;
  return Math.max(key.length, end.length) > max ? `a bound has at most ${max} bytes` : undefined;
}

function invalidLeaf(leaf: Leaf): string | undefined {
  if (leaf.kind !== 'put') return invalidSpan(leaf);
  const valueSourceCount =
    Number(leaf.keepsValue) + Number(leaf.value.length > 0) + Number(leaf.uploaded !== undefined);
  if (valueSourceCount > 1) return 'a put has a value, names an upload, or keeps the value';
  if (leaf.keepsLease && leaf.lease !== 0n) return 'a put has a lease, or keeps the lease';
  return invalidKey(leaf.key);
}
