/**
 * `kvstore env`: loads the variables, and runs the program with them.
 *
 * One prefix that is read once needs only a listing. Everything else is a `kv.config`, which reads
 * several prefixes at one revision, keeps the cache file, and holds on to the last valid state.
 */
import { statSync } from 'node:fs';
import { type Config, type KvClient, KvError } from '@kvstore/client';
import { folderPrefix } from '@kvstore/client/folders';
import { UsageError } from '@kvstore/config';
import { CommandError } from '../../command-error.ts';
import { notice } from '../../terminal.ts';
import { runProgram } from '../programs/run-program.ts';
import type { Session } from '../session.ts';
import { environmentOf, type Requirements } from './environment.ts';
import { runWithRestarts } from './restarts.ts';
import type { Variables } from './variables.ts';

export interface EnvRequest extends Requirements {
  /** As the user typed them. */
  readonly prefixes: readonly string[];
  readonly cacheFile: string | undefined;
  /** Undefined if the program runs once. */
  readonly restart: { readonly graceMs: number } | undefined;
}

/** Returns the exit code of the program. */
export async function runEnv(session: Session, request: EnvRequest): Promise<number> {
  const { program, restart } = request;
  checkRequest(request);
  if (restart === undefined)
    return (await runProgram(program, { env: await readOnce(session, request) })).exitCode;
  await using config = await openConfig(session, request);
  return await runWithRestarts(program, config, restart.graceMs);
}

function checkRequest({ prefixes, cacheFile }: EnvRequest): void {
  const repeated = prefixes.map(folderPrefix).find((prefix, i, all) => all.indexOf(prefix) !== i);
  if (repeated !== undefined)
    throw new UsageError(`the prefix ${JSON.stringify(repeated)} is given twice`);
  if (cacheFile !== undefined && isOtherThanFile(cacheFile))
    throw new UsageError(`--cache ${cacheFile} is not a regular file: name a file of its own`);
}

function isOtherThanFile(path: string): boolean {
  try {
    return !statSync(path).isFile();
  } catch {
    // A missing file is created, and `kv.config` reports any other fault.
    return false;
  }
}

async function readOnce(session: Session, request: EnvRequest): Promise<Variables> {
  if (request.prefixes.length > 1 || request.cacheFile !== undefined) {
    await using config = await openConfig(session, request);
    return config.value;
  }
  const [typedPrefix = ''] = request.prefixes;
  const prefix = folderPrefix(typedPrefix);
  const entries = await Array.fromAsync(session.kv.list(prefix, { omitLarge: true }));
  if (entries.length === 0 && prefix !== typedPrefix && !request.mayBeEmpty)
    await refuseOtherSeparator(session.kv, typedPrefix);
  return environmentOf([{ prefix, entries }], request);
}

async function openConfig(session: Session, request: EnvRequest): Promise<Config<Variables>> {
  const { kv } = session;
  const { cacheFile } = request;
  const prefixes = request.prefixes.map(folderPrefix);
  await checkAccess(session, prefixes[0] ?? '', cacheFile !== undefined);
  let hasStarted = false;
  try {
    const config = await kv.config(prefixes, {
      parse: (layers) => environmentOf(layers, request),
      // `environmentOf` refuses an empty state, and names the flag.
      allowEmpty: true,
      ...(cacheFile !== undefined && { cacheFile }),
      onError(error) {
        const holdsBackChanges =
          hasStarted && !(KvError.is(error) && error.reason === 'cache-file');
        notice(
          (error as Error).message +
            (holdsBackChanges ? '; the program keeps running with the last valid variables' : ''),
        );
      },
    });
    hasStarted = true;
    return config;
  } catch (error) {
    // Invalid variables have the same exit code as after a listing.
    if (!KvError.is(error) || !(error.cause instanceof CommandError)) throw error;
    throw new CommandError(error.message, error.cause.exitCode, error.cause.code);
  }
}

/**
 * Sends one HTTP request, because a WebSocket that fails does not say why. With a cache, only a
 * refusal is an error, and `kv.config` does the waiting.
 */
async function checkAccess(session: Session, prefix: string, hasCache: boolean): Promise<void> {
  const request = { prefix, limit: 1, keys_only: true };
  if (!hasCache) return void (await session.kv.call('List', request));
  session.rejectsIfUnreachable.catch(({ message }: Error) => notice(message));
  try {
    await session.kv.call('List', request, { retry: false, timeout: '1s' });
  } catch (error) {
    if (KvError.is(error, 'UNAUTHENTICATED', 'PERMISSION_DENIED')) throw error;
  }
}

/**
 * Throws if the folder is empty, but other keys begin with its name, as `app.url` does for `app`.
 * The program would otherwise start without the variables that were meant.
 */
async function refuseOtherSeparator(kv: KvClient, folder: string): Promise<void> {
  try {
    for await (const key of kv.keys(folder)) {
      if (key === folder) continue;
      throw new CommandError(
        `there are no keys in the folder ${folder}/. If keys such as ${key} are meant, end the prefix with their separator, as in ${folder}. or ${folder}_. If the folder may be empty, add --allow-empty`,
      );
    }
  } catch (error) {
    // A user may have the right to list only the folder.
    if (!KvError.is(error, 'PERMISSION_DENIED')) throw error;
  }
}
