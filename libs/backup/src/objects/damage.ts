/** Errors for damaged objects. */
import { BackupError } from '../backup-error.ts';

/** `fault` continues the sentence that begins with the object's path. */
export function damaged(path: string, fault: string, cause?: unknown): BackupError {
  return new BackupError(
    'DAMAGED',
    `${path} ${fault}`,
    'Restore from another backup. Move the damaged object away: the next backup uploads it again if needed.',
    cause,
  );
}

export function newerFormat(path: string, what: string): BackupError {
  return new BackupError(
    'NEWER_FORMAT',
    `${path} has ${what}, which this version of kvstore does not support`,
    'Use the version of kvstore that wrote it, or a later one.',
  );
}
