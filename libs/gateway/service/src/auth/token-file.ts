/** Reads the tokens from `auth_token_file`. */
import { readFile } from 'node:fs/promises';
import { errorCode, StartError } from '@kvstore/lifecycle';
import { DecodeError, tokensIn } from '@kvstore/std';

const REMEDY = 'Write a token into it, such as the output of `openssl rand -hex 32`.';

/** Rejects with a `StartError`, which never reveals the content of the file. */
export async function readTokens(path: string): Promise<readonly string[]> {
  try {
    return tokensIn(await readFile(path));
  } catch (error) {
    if (error instanceof DecodeError) throw configError(`${path}: ${error.message}`, REMEDY, error);
    const code = errorCode(error) ?? 'unknown error';
    if (code === 'ENOENT') throw configError(`there is no file ${path}`, REMEDY, error);
    throw configError(
      `cannot read ${path} (${code})`,
      'Make the file readable by the user that runs this process.',
      error,
    );
  }
}

function configError(message: string, remedy: string, cause: unknown): StartError {
  return new StartError('CONFIGURATION', `auth_token_file: ${message}`, remedy, cause);
}
