/**
 * The credentials of a command: a token, or a user name and password. They are read from files
 * named by the user or by the store's configuration. A password may also be in an environment
 * variable.
 */
import { readFile } from 'node:fs/promises';
import type { Arguments } from '@kvstore/config';
import { clientTokenIn, DecodeError, decodeLine } from '@kvstore/std';
import { CommandError } from '../command-error.ts';
import { ExitCode } from './exit-codes.ts';

/**
 * Token file variables in order of precedence. The second configures the server, so it is already
 * set on the server's machine.
 */
const VARIABLES = ['KVSTORE_TOKEN_FILE', 'KVSTORE_AUTH_TOKEN_FILE'];

/**
 * Returns a function that reads the token, or Basic credentials, which the client accepts in place
 * of a token. Returns undefined if there are no credentials. Command-line options take precedence
 * over environment variables.
 */
export function tokenSource(given: Pick<Arguments, 'text'>): (() => Promise<string>) | undefined {
  const path = given.text('token-file');
  const user =
    given.text('user') ?? (path === undefined ? readVariable('KVSTORE_USER') : undefined);
  if (user !== undefined) {
    const file = given.text('password-file') ?? readVariable('KVSTORE_PASSWORD_FILE');
    return async () => basicCredentials(user, await readPassword(file));
  }
  const tokenPath = path ?? VARIABLES.map(readVariable).find(Boolean);
  return tokenPath === undefined ? undefined : () => readToken(tokenPath);
}

function readVariable(name: string): string | undefined {
  return process.env[name] || undefined;
}

function basicCredentials(user: string, password: string): string {
  return `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`;
}

async function readPassword(path: string | undefined): Promise<string> {
  if (path !== undefined) return readText(path, 'the password', decodeLine);
  const password = readVariable('KVSTORE_PASSWORD');
  if (password !== undefined) return password;
  const remedy = 'name a file with --password-file, or set KVSTORE_PASSWORD';
  throw new CommandError(`the password of the user is missing: ${remedy}`, ExitCode.usage);
}

function readToken(path: string): Promise<string> {
  return readText(path, 'the token', clientTokenIn);
}

export async function readText(
  path: string,
  what: string,
  decode: (bytes: Uint8Array) => string,
): Promise<string> {
  try {
    return decode(await readFile(path));
  } catch (error) {
    const { code = 'unknown error' } = error as NodeJS.ErrnoException;
    const reason = code === 'ENOENT' ? 'there is no such file' : code;
    const why = error instanceof DecodeError ? error.message : reason;
    throw new CommandError(`cannot use ${what} in ${path}: ${why}`, ExitCode.usage);
  }
}
