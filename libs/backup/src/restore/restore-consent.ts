/** Checks, before the first change, that a restore does what its user has meant. */
import type { RestoreRequest } from '@kvstore/contract';
import { plural } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import type { RestorePlan } from './restore-plan.ts';

type Found = Pick<RestorePlan, 'counts' | 'digest'>;

/** Throws `BackupError` if the request confirms another plan. */
export function expectConfirmed({ counts, digest }: Found, { expectedPlan }: RestoreRequest): void {
  if (expectedPlan === undefined || expectedPlan === digest) return;
  throw new BackupError(
    'PLAN_CHANGED',
    `the restore would make other changes than its dry run found: it would now write ${plural(counts.writtenKeys, 'key')} and delete ${plural(counts.deletedKeys, 'key')}`,
    'Make a new dry run, and confirm that. If the changes keep differing, stop the clients that write there.',
  );
}

/**
 * A range that is empty in the backup usually has a mistake in its name, or in the point. Throws
 * `BackupError` if the cluster has no keys there either, or would lose them without a confirmation.
 */
export function checkEmptySource(
  { counts, digest }: Found,
  { kind, namespace, expectedPlan }: RestoreRequest,
): void {
  const { equalKeys, writtenKeys, blockedKeys, expiredKeys, leasedKeys } = counts;
  if (equalKeys + writtenKeys + blockedKeys + expiredKeys + leasedKeys > 0) return;
  const { deletedKeys, keptKeys } = counts;
  // A restore of everything also brings back settings.
  if (deletedKeys + keptKeys === 0 && namespace !== undefined) {
    throw new BackupError(
      'NO_KEYS',
      'neither the store nor that state of the backup has keys there',
      'Check the prefix, which is literal text, and the namespace, or choose an earlier state.',
    );
  }
  if (deletedKeys === 0 || kind === 'restore-preview' || expectedPlan !== undefined) return;
  throw new BackupError(
    'EMPTY_SOURCE',
    `that state of the backup has no keys there, so the restore would only delete ${plural(deletedKeys, 'key')}`,
    `Choose another state. If you mean that, give \`--plan ${digest}\` on the command line, or \`expected_plan\` in a request.`,
  );
}
