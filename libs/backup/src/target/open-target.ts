/** Opens the configured target. Access is not checked until first use. */
import type { BackupTarget } from './backup-target.ts';
import { FolderTarget } from './folder-target.ts';
import type { MountGuardOptions } from './mount-guard.ts';
import type { S3Settings } from './s3-client.ts';
import { openS3Target } from './s3-target.ts';

export interface FolderSettings {
  readonly folder: string;
}

export type TargetSettings = FolderSettings | S3Settings;

/** Throws `BackupError` for invalid settings. The caller closes the target. */
export async function openTarget(
  settings: TargetSettings,
  mount?: MountGuardOptions,
): Promise<BackupTarget> {
  return 'folder' in settings ? new FolderTarget(settings.folder, mount) : openS3Target(settings);
}
