/**
 * Restores a backup's users, roles, limits and history retention, before the restore changes any
 * key. `planSettings` decides which of them to write. Users, roles and limits are stored in one
 * document, the access rules.
 *
 * Keys that needed credentials still need them afterwards: a full restore ends with the mark that
 * says so, and a partial one is refused by a store that serves everybody.
 */
import type { RestoreRequest } from '@kvstore/contract';
import { BackupError } from '../backup-error.ts';
import type { BackupRecord } from '../repository/backup-record.ts';
import type { DefinitionOutcomes } from './restore-definitions.ts';
import type { RestoreProgress } from './restore-progress.ts';
import type { RestoreTarget } from './restore-target.ts';
import { markedRules, planSettings, protectionOf, type Settings } from './settings-plan.ts';

/**
 * The maximum number of attempts to write the access rules. Concurrent changes are made by hand, so
 * a few attempts are enough.
 */
const TRIES_MAX = 10;

/** `definitionOutcomes` is only added to the progress report. Throws `BackupError`. */
export async function restoreSettings(
  backup: Settings,
  cluster: Pick<RestoreTarget, 'settings' | 'setAccess' | 'setRetention'>,
  progress: RestoreProgress,
  definitionOutcomes: DefinitionOutcomes,
): Promise<void> {
  const { request, state } = progress.checkpoint;
  const isFullRestore = request.namespace === undefined;
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const clusterSettings = await cluster.settings();
    // `accessRules` and `retention` are undefined if they need no change.
    const plan = planSettings(backup, clusterSettings, isFullRestore);
    const { outcome, document: accessRules, retention } = plan;
    // A resumed restore keeps the report from its checkpoint. Its first run may have written the
    // settings already, and the new plan would report them as settings that the cluster had before.
    const report = state.settings ?? { ...outcome, ...definitionOutcomes };
    progress.update({ settings: report, warnings: [] });
    if (accessRules === undefined && retention === undefined) return;
    // The report must be saved before the first write.
    await progress.save();
    if (accessRules) {
      const isWritten = await cluster.setAccess(accessRules, clusterSettings.access.revision);
      // If the cluster's rules have changed since they were read, plan again.
      if (!isWritten) continue;
    }
    if (retention) await cluster.setRetention(retention);
    return;
  }
  throw rulesKeepChanging();
}

/** Throws `BackupError` if a partial restore would give protected keys to everybody. */
export async function expectProtected(
  backup: Settings,
  cluster: Pick<RestoreTarget, 'settings'>,
  { isProtected, hasOpenAccess }: RestoreRequest,
): Promise<void> {
  const source = protectionOf(backup, 'backup');
  if (isProtected === true || hasOpenAccess === true) return;
  if (!source.hasUsers && !source.isMarked) return;
  if (protectionOf(await cluster.settings(), 'cluster').hasUsers) return;
  throw new BackupError(
    'REFUSED',
    'the keys of this backup needed credentials, and this store serves everybody',
    'Start it with auth_token_file, or create users. To give these keys to everybody, start it with KVSTORE_OPEN_ACCESS=true.',
  );
}

/**
 * Marks the cluster as needing credentials, if the backup has that mark. It closes gateways that
 * have none, so it is the last change of a restore.
 */
export async function restoreMark(
  backup: Settings,
  cluster: Pick<RestoreTarget, 'settings' | 'setAccess'>,
): Promise<void> {
  if (!protectionOf(backup, 'backup').isMarked) return;
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const settings = await cluster.settings();
    const rules = markedRules(settings);
    if (rules === undefined || (await cluster.setAccess(rules, settings.access.revision))) return;
  }
  throw rulesKeepChanging();
}

function rulesKeepChanging(): BackupError {
  return new BackupError(
    'CHANGED',
    'the access rules of the cluster keep changing',
    'Stop whatever is changing them, then restore again.',
  );
}

export function encryptionWarnings(
  { keyId }: BackupRecord,
  isEncrypted: boolean,
): readonly string[] {
  if (keyId === undefined || isEncrypted) return [];
  return [
    'The backup is encrypted, and this store is not: the restored keys are in plain text on its disks. To encrypt them, set a master key (encryption.key_file), and run `kvstore encryption reseal`.',
  ];
}
