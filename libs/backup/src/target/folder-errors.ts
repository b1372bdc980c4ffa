/** Maps file system errors of a backup folder to `BackupError`. */
import { systemCodeOf } from '@kvstore/std';
import { BackupError, type BackupErrorCode } from '../backup-error.ts';

type Diagnosis = readonly [code: BackupErrorCode, remedy: string];

const MISSING: Diagnosis = [
  'TARGET_INVALID',
  'Create the folder, or mount the file system that it is on. For a restore, specify the folder that contains the backups.',
];
const FULL: Diagnosis = ['TARGET_FULL', 'Free up space there, or keep fewer backups.'];
const DENIED: Diagnosis = [
  'TARGET_DENIED',
  'Give the user that runs kvstore read and write access to the folder.',
];
const READ_ONLY: Diagnosis = ['TARGET_DENIED', 'Mount the file system read-write.'];
const LINK: Diagnosis = [
  'TARGET_INVALID',
  'Put the files themselves there: kvstore does not follow symbolic links inside the folder.',
];
const NO_DESCRIPTORS: Diagnosis = ['TARGET_UNREACHABLE', 'Raise the limit of open files.'];

const DIAGNOSES: ReadonlyMap<string | undefined, Diagnosis> = new Map([
  ['ENOENT', MISSING],
  ['ENOTDIR', MISSING],
  ['ENOSPC', FULL],
  ['EDQUOT', FULL],
  ['EFBIG', FULL],
  ['EACCES', DENIED],
  ['EPERM', DENIED],
  ['EROFS', READ_ONLY],
  ['ELOOP', LINK],
  ['EMFILE', NO_DESCRIPTORS],
  ['ENFILE', NO_DESCRIPTORS],
]);

/** All other errors are retryable, because an unavailable network drive returns many codes, including EIO. */
const OTHER: Diagnosis = [
  'TARGET_UNREACHABLE',
  'Check the disk or the network drive that the folder is on.',
];

export function folderError(error: unknown, what: string): BackupError {
  const [code, remedy] = DIAGNOSES.get(systemCodeOf(error)) ?? OTHER;
  const reason = error instanceof Error ? error.message : String(error);
  return new BackupError(code, `${what}: ${reason}`, remedy, error);
}

export function linkError(path: string): BackupError {
  const [code, remedy] = LINK;
  return new BackupError(code, `${path} is not a real directory`, remedy);
}
