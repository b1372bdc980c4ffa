/**
 * Finds a recovery or a restore that has not ended. No node may start beside one: the old data may be gone
 * from its place already, and the new data not be there yet, so the node would begin empty.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { RECOVERED, RESTORING, STANDALONE } from '@kvstore/config';
import { StartError } from '@kvstore/lifecycle';
import { shellWord } from '@kvstore/std';

/** `dataDir` is absolute. Undefined: there is none. */
export function unfinishedWorkIn(dataDir: string): StartError | undefined {
  if (existsSync(join(dataDir, RECOVERED))) {
    return new StartError(
      'DATA_DIR_DAMAGED',
      `a recovery of ${dataDir} was interrupted`,
      `Finish it: kvstore recover --data-dir ${shellWord(dataDir)} --yes.`,
    );
  }
  const unfinished = join(dataDir, RESTORING);
  if (!existsSync(unfinished) || existsSync(join(dataDir, STANDALONE))) return undefined;
  return new StartError(
    'DATA_DIR_DAMAGED',
    `a restore into ${dataDir} is running, or was interrupted`,
    `Wait for it, or run kvstore restore again. To start without data, remove ${shellWord(unfinished)}.`,
  );
}
