/** Checks that the file of a master key still holds that key, because the next start depends on it. */
import { FileMasterKey, KeyUnavailableError } from '@kvstore/encryption';
import { timelyReader, whyUnreadable } from './timely-reader.ts';

const SAVE_DATA = 'If it is lost, make a backup or run `kvstore export` before any restart.';

/** The returned check rejects with `KeyUnavailableError`. `name` is the name of the key in memory. */
export function keyFileCheck(path: string, name: string): () => Promise<void> {
  const read = timelyReader(path);
  return async () => {
    let found: string;
    try {
      found = new FileMasterKey(await read()).prefix;
    } catch (error) {
      throw new KeyUnavailableError(
        name,
        `${path} ${whyUnreadable(error)}, so a restart would not find the master key ${name}`,
        `Put the same key back, and do not make a new one. ${SAVE_DATA}`,
      );
    }
    if (found === name) return;
    throw new KeyUnavailableError(
      name,
      `${path} now holds the master key ${found}, and the data is encrypted with ${name}`,
      `Put the old key back, or restart with it in encryption.previous. ${SAVE_DATA}`,
    );
  };
}
