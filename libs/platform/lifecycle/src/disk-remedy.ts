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
  ['ENOSPC', diskFullRemedy('Free space on the disk of data_dir.')],
  ['EDQUOT', diskFullRemedy('Free space, or raise the disk quota of this user.')],
  ['EACCES', notWritableRemedy('Give this user write permission on the data directory')],
  ['EPERM', notWritableRemedy('Make this user the owner of the data directory')],
  ['EROFS', notWritableRemedy('Mount the file system of data_dir read-write')],
  [
    'ENOTDIR',
    notWritableRemedy('Remove the file that is in place of a directory in the data_dir path'),
  ],
  ['ELOOP', notWritableRemedy('Remove the symbolic link loop in the data_dir path')],
  ['ENAMETOOLONG', notWritableRemedy('Move the data directory to a shorter path')],
  ['EMFILE', cannotStartRemedy('Raise the limit of open files, e.g. with ulimit -n 4096.')],
  ['ENFILE', cannotStartRemedy('Raise the limit of open files of this machine (fs.file-max).')],
  ['ENOMEM', cannotStartRemedy('Give this process more memory.')],
]);

const BY_DISK_ERROR_CODE: Readonly<Record<DiskError['code'], DiskRemedy>> = {
  DISK_FULL: diskFullRemedy('Free space on the disk of data_dir.'),
  NOT_WRITABLE: notWritableRemedy('Give this user write permission on the data directory'),
  NO_RESOURCES: cannotStartRemedy(
    'Check whether another program has its files open, and whether this machine has memory and file descriptors left.',
  ),
  NOT_FOUND: cannotStartRemedy('Check the disk of data_dir.'),
  EXISTS: cannotStartRemedy('Check the disk of data_dir.'),
  IO: cannotStartRemedy('Check the disk of data_dir: it cannot read or write.'),
  OTHER: cannotStartRemedy('Check the disk of data_dir.'),
};

export function diskRemedy(error: DiskError): DiskRemedy {
  return BY_SYSTEM_CODE.get(systemCodeOf(error) ?? '') ?? BY_DISK_ERROR_CODE[error.code];
}

function diskFullRemedy(remedy: string): DiskRemedy {
  return { code: 'DISK_FULL', remedy };
}

function notWritableRemedy(remedy: string): DiskRemedy {
  return {
    code: 'DATA_DIR_NOT_WRITABLE',
    remedy: `${remedy}, or set data_dir to another directory.`,
  };
}

function cannotStartRemedy(remedy: string): DiskRemedy {
  return { code: 'CANNOT_START', remedy };
}
