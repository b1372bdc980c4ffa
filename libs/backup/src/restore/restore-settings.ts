/**
 * Restores a backup's users, roles, limits and history retention, before the restore changes any
 * key. `planSettings` decides which of them to write. Users, roles and limits are stored in one
 * document, the access rules.
 *
 * Also words the warnings for keys that end up less protected than they were: without
 * authentication, or without encryption.
 */
import type { RestoredSettings, RestoreRequest } from '@kvstore/contract';
import { BackupError } from '../backup-error.ts';
import type { BackupRecord } from '../repository/backup-record.ts';
import type { DefinitionOutcomes } from './restore-definitions.ts';
import type { RestoreProgress } from './restore-progress.ts';
import type { RestoreTarget } from './restore-target.ts';
import { planSettings, type Settings } from './settings-plan.ts';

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
    progress.update({ settings: report, warnings: accessWarnings(report, request) });
    if (accessRules === undefined && retention === undefined) return;
    // Before the first write, record that the restore may have modified the cluster.
    await progress.save({ isChanging: true });
    if (accessRules) {
      const isWritten = await cluster.setAccess(accessRules, clusterSettings.access.revision);
      // If the cluster's rules have changed since they were read, plan again.
      if (!isWritten) continue;
    }
    if (retention) await cluster.setRetention(retention);
    return;
  }
  throw new BackupError(
    'CHANGED',
    'the access rules of the cluster keep changing',
    'Stop whatever is changing them, then restore again.',
  );
}

const UNPROTECTED_WARNING = 'every client that can connect may read and write them';

/**
 * Warns if keys are restored into a store without authentication. The store has no users in two
 * cases:
 *   - 'skipped': the backup has users, but they were not restored.
 *   - 'none': the backup has no users either. A token or a certificate may still have protected its
 *     keys, and backups do not record that.
 *
 * `isProtected` says whether the gateway requires credentials even without users. It is undefined
 * if the gateway is too old to report that.
 */
export function accessWarnings(
  { users }: RestoredSettings,
  { isProtected }: Pick<RestoreRequest, 'isProtected'>,
): readonly string[] {
  if (users === 'skipped' && isProtected !== true) {
    return [
      `These keys were protected by users, and this store has none: ${UNPROTECTED_WARNING}. Create users with \`kvstore user set\`, or restore everything.`,
    ];
  }
  if (users === 'none' && isProtected === false) {
    return [
      `These keys are in a store without users, a token or a required client certificate: ${UNPROTECTED_WARNING}. If they need protection, start the nodes with auth_token_file or tls.client_auth, which are not part of a backup, or create users.`,
    ];
  }
  return [];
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
