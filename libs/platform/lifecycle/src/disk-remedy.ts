/**
 * Remedies for disk errors that prevent a start. There is one per system error code, because
 * missing permissions, a full disk and a missing path all make the same call fail.
 */
import { type DiskError, systemCodeOf } from '@kvstore/std';

export interface DiskRemedy {
  readonly code: 'DISK_FULL' | 'DATA_DIR_NOT_WRITABLE' | 'CANNOT_START';
  readonly remedy: string;
}

const BY_SYSTEM_CODE: ReadonlyMap<string, DiskRemedy> = new Map([
  ['ENOSPC', full('Free space on the disk of data_dir.')],
  ['EDQUOT', full('Free space, or raise the disk quota of this user.')],
  ['EACCES', unusable('Give this user write permission on the data directory')],
  ['EPERM', unusable('Make this user the owner of the data directory')],
  ['EROFS', unusable('Mount the file system of data_dir read-write')],
  ['ENOTDIR', unusable('Remove the file that is in place of a directory in the data_dir path')],
  ['ELOOP', unusable('Remove the symbolic link loop in the data_dir path')],
  ['ENAMETOOLONG', unusable('Move the data directory to a shorter path')],
  ['EMFILE', other('Raise the limit of open files, e.g. with ulimit -n 4096.')],
  ['ENFILE', other('Raise the limit of open files of this machine (fs.file-max).')],
  ['ENOMEM', other('Give this process more memory.')],
]);

const BY_DISK_ERROR_CODE: Readonly<Record<DiskError['code'], DiskRemedy>> = {
  DISK_FULL: full('Free space on the disk of data_dir.'),
  NOT_WRITABLE: unusable('Give this user write permission on the data directory'),
  NO_RESOURCES: other(
    'Check whether another program has its files open, and whether this machine has memory and file descriptors left.',
  ),
  NOT_FOUND: other('Check the disk of data_dir.'),
  EXISTS: other('Check the disk of data_dir.'),
  IO: other('Check the disk of data_dir: it cannot read or write.'),
  OTHER: other('Check the disk of data_dir.'),
};

export function diskRemedy(error: DiskError): DiskRemedy {
  return BY_SYSTEM_CODE.get(systemCodeOf(error) ?? '') ?? BY_DISK_ERROR_CODE[error.code];
}

function full(remedy: string): DiskRemedy {
  return { code: 'DISK_FULL', remedy };
}

function unusable(remedy: string): DiskRemedy {
  return {
    code: 'DATA_DIR_NOT_WRITABLE',
    remedy: `${remedy}, or set data_dir to another directory.`,
  };
}

function other(remedy: string): DiskRemedy {
  return { code: 'CANNOT_START', remedy };
}
