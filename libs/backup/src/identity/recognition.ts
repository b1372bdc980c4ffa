/**
 * Checks that a target (a folder or bucket) really is the place where the cluster's earlier backups
 * went. The target's name does not prove that: the same path may be on a different disk on each
 * node, and the same address may reach a different server. So for each destination the cluster
 * remembers the id of the newest backup there (`known.backup`), and looks for that backup.
 *
 * The backup may be in any of the cluster's histories. A history is one sequence of backups with
 * their archived log. A new one, called a fork, starts when the previous one cannot be continued.
 *
 * `checkKeys` uses the same backup to check the configured encryption keys.
 */
import { join } from 'node:path';
import { BackupError, ignoreBackupError } from '../backup-error.ts';
import { type BackupKey, keyOf } from '../objects/backup-key.ts';
import { Forks } from '../repository/forks.ts';
import { Repository } from '../repository/repository.ts';
import type { BackupTarget } from '../target/backup-target.ts';
import type { KnownDestination } from './destination-registry.ts';

/**
 * Returns `same` if the target has the backup that the cluster remembers, or a newer one. An older
 * backup is enough if the calling backup service was the last to write to this destination.
 * `writer` identifies that service by its host and data directory.
 *
 * Failing that, returns `emptied` if backups may start over: either the directory is physically the
 * same, or the operator has created an empty folder for the cluster.
 *
 * Otherwise throws `BackupError` TARGET_INVALID.
 */
export async function recognizeDestination(
  target: BackupTarget,
  known: KnownDestination,
  writer?: string,
): Promise<'same' | 'emptied'> {
  const ids = await backupIdsIn(target, known.clusterId);
  const hasKnownOrNewer = ids.some((id) => !isOlder(id, known.backup));
  if (hasKnownOrNewer) return 'same';
  // Only older backups are left. Accept that from the service that wrote here last, so that it can
  // replace the lost backup.
  if (ids.length > 0 && writer !== undefined && writer === known.writer) return 'same';
  // A bucket has no `folderFacts`. `hasEmptyChild` says that the cluster's subfolder exists and is
  // empty.
  const folder = await target.folderFacts?.(known.clusterId);
  if (folder && (folder.hasEmptyChild || folder.identity === known.folder)) return 'emptied';
  const clusterFolder = join(target.name, known.clusterId);
  const writtenBy = known.writer === undefined ? '' : `, written by ${known.writer}`;
  throw new BackupError(
    'TARGET_INVALID',
    `${target.name} is not the destination that has this cluster's backups: it does not contain ${known.backup}${writtenBy}`,
    folder === undefined
      ? 'Check the endpoint and the credentials. If the backups are gone for good, set another prefix to start over.'
      : `Mount the same file system there on every node. To start over in this folder instead, create ${clusterFolder} as an empty directory.`,
  );
}

/** Lists the backup ids in all histories of a cluster. Needs no encryption key. Throws `BackupError`. */
export async function backupIdsIn(
  target: BackupTarget,
  clusterId: string,
): Promise<readonly string[]> {
  const ids: string[] = [];
  for (const { backups } of await historiesIn(target, clusterId))
    ids.push(...(await backups.ids()));
  return ids;
}

/**
 * Throws `BackupError`. The code is WRONG_KEY if none of `keys` opens the backup that the cluster
 * remembers.
 */
export async function checkKeys(
  target: BackupTarget,
  known: KnownDestination,
  keys: readonly BackupKey[],
): Promise<void> {
  for (const { backups } of await historiesIn(target, known.clusterId)) {
    // Errors are ignored: either the backup is in another history, or it is damaged, which the
    // service reports.
    const record = await backups.read(known.backup).catch(ignoreBackupError);
    // `keyOf` is called only because it throws if no key has this id.
    if (record?.keyId !== undefined) keyOf(`the backup ${record.id}`, record.keyId, keys);
  }
}

/** Returns a repository for each history. The first history has the cluster's id. */
async function historiesIn(target: BackupTarget, clusterId: string): Promise<Repository[]> {
  // No encryption keys are passed (`[]`), because the callers' reads need none.
  const forks = await new Forks(target, clusterId, []).list();
  return [clusterId, ...forks.map(({ id }) => id)].map((id) => new Repository(target, id, []));
}

/** Compares backup ids, which look like `20261223T020000Z-<revision>`: first by revision, then by time. */
function isOlder(id: string, other: string): boolean {
  const difference = Number(id.split('-')[1]) - Number(other.split('-')[1]);
  return difference === 0 ? id < other : difference < 0;
}
