/** Maps errors in a node's files to one line with a remedy. */
import { StartError } from '@kvstore/lifecycle';
import { ManifestError, SegmentError } from '@kvstore/lsm';
import { DivergedError } from '@kvstore/replica';
import { LogError } from '@kvstore/sequencer';
import { DirectoryInUseError } from '@kvstore/sqlite';
import { FeatureLevelError } from '@kvstore/state-machine';
import { asDiskError, systemCodeOf } from '@kvstore/std';

/** Unrecognized errors are returned unchanged. `folder` has the data of the node. */
export function explainError(error: unknown, folder: string): unknown {
  if (error instanceof StartError) return error;
  if (error instanceof DirectoryInUseError) {
    return new StartError('DATA_DIR_IN_USE', error.message, 'Stop that process first.', error);
  }
  const isStorage = error instanceof ManifestError || error instanceof SegmentError;
  if (error instanceof FeatureLevelError || (isStorage && error.code === 'UNKNOWN_FORMAT')) {
    return new StartError(
      'DATA_DIR_OF_NEWER_VERSION',
      `${folder} holds data that only a newer version of kvstore can read`,
      'Use that version to run kvstore recover.',
      error,
    );
  }
  if (isStorage) {
    return new StartError(
      'DATA_DIR_DAMAGED',
      `the storage in ${folder} is damaged: ${error.message}`,
      'Restore the file from a copy, or use the data of another node.',
      error,
    );
  }
  if (error instanceof LogError || error instanceof DivergedError) {
    return new StartError(
      'DATA_DIR_DAMAGED',
      `the log in ${folder} cannot be used: ${error.message}`,
      'Use the data of another node, or --without-log, which keeps what storage has and reports how recent that is.',
      error,
    );
  }
  return systemCodeOf(error) === undefined ? error : asDiskError(error, `copying ${folder}`);
}
