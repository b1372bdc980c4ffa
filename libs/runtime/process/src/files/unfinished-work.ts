/**
 * Detects an unfinished recovery or restore. No node may start while there is one: the old data may
 * already be moved away and the new data still missing, so the node would start empty.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { RECOVERED_FOLDER, RESTORING_FOLDER, STANDALONE_FOLDER } from '@kvstore/config';
import { StartError } from '@kvstore/lifecycle';
import { shellWord } from '@kvstore/std';

/**
 * Returns the error that refuses the start, or undefined if there is no unfinished work. `dataDir`
 * is absolute. `RECOVERED_FOLDER` and `RESTORING_FOLDER` are the temporary folders in which a recovery and a
 * restore build the new data. `STANDALONE_FOLDER` is the data folder of a single node.
 */
export function unfinishedWorkIn(dataDir: string): StartError | undefined {
  if (existsSync(join(dataDir, RECOVERED_FOLDER))) {
    return new StartError(
      'DATA_DIR_DAMAGED',
      `a recovery of ${dataDir} was interrupted`,
      `Finish it: kvstore recover --data-dir ${shellWord(dataDir)} --yes`,
    );
  }
  const unfinished = join(dataDir, RESTORING_FOLDER);
  // A restore ends by moving the new data to `STANDALONE_FOLDER`. If that folder exists, the node has its
  // data, and `RESTORING_FOLDER` is only a leftover.
  if (!existsSync(unfinished) || existsSync(join(dataDir, STANDALONE_FOLDER))) return undefined;
  return new StartError(
    'DATA_DIR_DAMAGED',
    `a restore into ${dataDir} is running, or was interrupted`,
    `Wait for it, or run kvstore restore again. To start without data, remove ${shellWord(unfinished)}.`,
  );
}
