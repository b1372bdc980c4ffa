/** Writes the changes of a plan, namespace by namespace, and reports the progress. */
import { BackupError } from '../backup-error.ts';
import { type StepFailure, writeChanges } from './changes/write-changes.ts';
import type { RestorePlan } from './restore-plan.ts';
import type { RestoreProgress } from './restore-progress.ts';
import type { RestoreTarget } from './restore-target.ts';

export interface RestoreKeysOptions {
  readonly cluster: RestoreTarget;
  readonly progress: RestoreProgress;
  readonly keepsCreation: boolean;
  readonly signal: AbortSignal;
}

/** Returns the error to end with if some keys were not restored. All others are restored even then. */
export async function restoreKeys(
  { comparison, counts, namespaces }: RestorePlan,
  { cluster, progress, keepsCreation, signal }: RestoreKeysOptions,
): Promise<BackupError | undefined> {
  const total = counts.writtenKeys + counts.deletedKeys;
  progress.beginPhase('copying', total);
  let { writtenKeys = 0, deletedKeys = 0 } = progress.checkpoint.state;
  progress.update({ writtenKeys, deletedKeys });
  let failedKeys = 0;
  let shown: (StepFailure & { readonly namespace: string }) | undefined;
  for (const { plan, isLimited } of namespaces) {
    await writeChanges(plan, {
      cluster,
      comparison,
      keepsCreation,
      replaces: progress.checkpoint.request.replace,
      isLimited,
      onWritten(writes) {
        const before = writtenKeys + deletedKeys;
        for (const { action } of writes) {
          if (action === 'put') writtenKeys += 1;
          else if (action === 'delete') deletedKeys += 1;
        }
        progress.advance(writtenKeys + deletedKeys - before, { writtenKeys, deletedKeys });
      },
      onFailed(failure) {
        failedKeys += failure.keys.length;
        if (shown === undefined || (failure.refusal !== undefined && shown.refusal === undefined))
          shown = { ...failure, namespace: plan.namespace };
      },
      onProgress() {
        signal.throwIfAborted();
        return progress.isSaveDue ? progress.save() : undefined;
      },
    });
  }
  if (shown === undefined) return undefined;
  const { namespace, keys, refusal } = shown;
  // The gateway adds the key to the message, for those users who may see it.
  progress.update({ changedKey: { namespace, key: Buffer.from(keys[0] ?? []).toString() } });
  const rest = `Everything was restored except ${failedKeys} of ${Math.max(total, failedKeys)} changes`;
  if (refusal !== undefined)
    return new BackupError('REFUSED', `${refusal.message}. ${rest}`, refusal.remedy);
  return new BackupError(
    'CHANGED',
    `clients wrote to keys during the restore, and their values were kept. ${rest}`,
    'If these writes are not wanted, stop the clients, and restore again with `replace`.',
  );
}
