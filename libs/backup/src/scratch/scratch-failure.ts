/**
 * Converts failures of a restore's local working folder (the scratch folder) to `BackupError`. A
 * failing flush throws nothing by itself, so `awaitUnlessFlushesFail` turns it into an error.
 */
import { KeyServiceError, KeyUnavailableError } from '@kvstore/encryption';
import { ManifestError, SegmentError } from '@kvstore/lsm';
import { DirectoryInUseError } from '@kvstore/sqlite';
import { FeatureLevelError } from '@kvstore/state-machine';
import { DecodeError, DiskError, lacksDescriptors } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';

/**
 * How long flushes may keep failing before the restore is aborted. The storage engine itself
 * retries forever.
 */
const FAILING_MS_MAX = 30_000;
const POLL_MS = 1_000;

/** Converts `error` for an operator. Errors unrelated to the folder are returned unchanged. */
export function scratchFailure(folder: string, error: unknown): unknown {
  if (error instanceof FeatureLevelError) {
    const remedy = 'Restore with the version of kvstore that made the backup, or a later one.';
    return new BackupError('NEWER_FORMAT', error.message, remedy, error);
  }
  if (error instanceof DirectoryInUseError) {
    return scratchError(
      `${folder} is in use`,
      'Wait for the other restore, or use another folder.',
      error,
    );
  }
  if (error instanceof KeyUnavailableError) {
    if (error instanceof KeyServiceError || error.cause instanceof KeyServiceError)
      return new BackupError('KEY_UNAVAILABLE', error.message, error.remedy, error);
    const what = `the scratch store in ${folder} cannot be decrypted: ${error.message}`;
    const remedy = 'Set backup_key or backup_key_also to that key, or remove the folder.';
    return new BackupError('WRONG_KEY', what, remedy, error);
  }
  if (lacksDescriptors(String(error)))
    return scratchError((error as Error).message, 'Raise the limit of open files.', error);
  if (error instanceof DiskError) {
    return scratchError(
      error.message,
      `Make sure that ${folder} is writable and has free space, then restore again.`,
      error,
    );
  }
  const isDamage =
    error instanceof SegmentError || error instanceof ManifestError || error instanceof DecodeError;
  return isDamage ? scratchDamaged(folder, error) : error;
}

export function scratchDamaged(folder: string, error: Error): BackupError {
  const what = `the scratch store in ${folder} cannot be used any more: ${error.message}`;
  return scratchError(what, 'Remove the folder, and restore again.', error);
}

function scratchError(message: string, remedy: string, cause: unknown): BackupError {
  return new BackupError('SCRATCH_FAILED', message, remedy, cause);
}

/**
 * Awaits `step`, an operation that blocks until the engine has flushed. Rejects with `DiskError`
 * once flushes have been failing for half a minute. `failure` returns the last flush error.
 */
export async function awaitUnlessFlushesFail(
  step: Promise<void>,
  failure: () => string | undefined,
): Promise<void> {
  let failingMs = 0;
  let timer: NodeJS.Timeout | undefined;
  const timedOut = new Promise<never>((_, reject) => {
    // A native timer keeps the process alive between flush attempts, when nothing else is pending.
    // The `Timers` port would not.
    timer = setInterval(() => {
      const why = failure();
      failingMs = why === undefined ? 0 : failingMs + POLL_MS;
      if (failingMs >= FAILING_MS_MAX) reject(new DiskError('OTHER', String(why)));
    }, POLL_MS);
  });
  try {
    await Promise.race([step, timedOut]);
  } finally {
    clearInterval(timer);
  }
}
