/**
 * Commits a transaction, flat or nested, once its operations are chosen and their keys are looked
 * up. An upload is a value that was sent ahead of the transaction, and is staged until a write
 * consumes it.
 *
 * Invariants
 *   1. All checks come before the first write. So if one operation is refused, none has an effect.
 *   2. A refused transaction leaves its uploads staged. A committed one consumes or discards the
 *      uploads of both branches.
 *   3. All writes share one revision.
 */
import type { KeyWrite } from '../keys/key-change.ts';
import type { Keyspace } from '../keys/keyspace.ts';
import type { Outcome } from '../outcomes/outcome.ts';
import type { UploadedValues } from '../uploads/uploaded-values.ts';
import { refusedByChecks, type WritePlan } from '../keys/write-checks.ts';

interface TransactionPlan extends WritePlan {
  readonly uploads: UploadedValues | undefined;
  /** Carries out the operations. It must not refuse any of them. */
  readonly write: () => Outcome;
}

export function commitTransaction(
  keyspace: Keyspace,
  namespace: string,
  writes: readonly KeyWrite[],
  plan: TransactionPlan,
): Outcome {
  const refusal = refusedByChecks(keyspace, namespace, writes, plan);
  if (refusal !== undefined) return refusal;
  // Consume or discard the uploads (invariant 2).
  plan.uploads?.completeOrDiscard();
  // `inOneRevision` gives all writes the same revision (invariant 3).
  return keyspace.inOneRevision(plan.write);
}
