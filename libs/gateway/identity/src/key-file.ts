/** Reads an identity provider's public keys from a JWKS file. */
import { readFile } from 'node:fs/promises';
import { errorCode, type Shutdown, StartError } from '@kvstore/lifecycle';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { DecodeError } from '@kvstore/std';
import { type KeySet, parseKeySet } from './key-set.ts';

/**
 * The type of `reloadOnChange` from `@kvstore/process`, repeated here because that library is in a
 * higher layer and cannot be imported.
 *
 * The function checks a key file every `lookMs`, and reloads the file when it has changed. `first`
 * is the initial content, and `unusable` is the message that is logged if a reload fails.
 */
export type FollowKeyFile = (options: {
  readonly paths: readonly string[];
  readonly first: KeySet;
  readonly read: () => Promise<KeySet>;
  readonly isSame: (one: KeySet, other: KeySet) => boolean;
  readonly onChange: (keys: KeySet) => void;
  readonly unusable: string;
  readonly log: EventLog;
  readonly shutdown: Shutdown;
  readonly lookMs?: number | undefined;
}) => void;

/** Rejects with a `StartError`. */
export async function readKeySet(path: string): Promise<KeySet> {
  const what = `the file with the keys for tokens ${path}`;
  const bytes = await readFile(path).catch((error: unknown) => {
    throw unreadable(what, error);
  });
  try {
    return parseKeySet(bytes);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    const remedy = 'Save the response from the identity provider’s jwks_uri to this file.';
    const message = `${what} cannot be used: ${error.message}`;
    throw new StartError('CONFIGURATION', message, remedy, error);
  }
}

/** `what` is the subject of the error message, and includes the path. */
function unreadable(what: string, error: unknown): StartError {
  const code = errorCode(error) ?? 'unknown error';
  return code === 'ENOENT'
    ? new StartError('CONFIGURATION', `${what} does not exist`, 'Correct the path.', error)
    : new StartError(
        'CONFIGURATION',
        `${what} cannot be read (${code})`,
        'Give this process permission to read it.',
        error,
      );
}
