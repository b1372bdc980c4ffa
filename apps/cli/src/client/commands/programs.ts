/** Commands that start a program: with keys as variables, or while holding a lock. */
import { type Arguments, type Options, UsageError } from '@kvstore/config';
import { CommandError } from '../../command-error.ts';
import { type Entry, type KvClient, KvError, millisecondsOf } from '@kvstore/client';
import { isLinux } from '@kvstore/system';
import type { ClientCommand } from '../client-command.ts';
import { ExitCode } from '../exit-codes.ts';
import type { ProgramExit, RunOptions } from '../programs/run-program.ts';
import { CONSISTENCY_OPTION, durationOf, secondsOf } from '../session.ts';
import { decompressedBytes } from '../values.ts';

/**
 * Imports `run-program.ts` lazily: most commands start no program, and loading that module takes as
 * long as a whole command.
 */
export async function runProgram(
  program: readonly string[],
  options: RunOptions,
): Promise<ProgramExit> {
  return (await import('../programs/run-program.ts')).runProgram(program, options);
}

const env: ClientCommand = {
  name: 'env',
  usage: 'PREFIX -- COMMAND',
  operations: [],
  summary: 'Starts a program with keys as its environment variables',
  details:
    "A PREFIX that ends with a letter or digit is a folder: app means app/. The name of a variable is the part of the key after PREFIX, in capitals; characters other than letters, digits and _ become _. Below app/, the key app/db/url is DB_URL. A JSON string is given without its quotes. Two keys that map to the same name are an error. The key PREFIX itself is left out. Signals are forwarded to the program, and the command exits with the program's exit code.",
  wordsAllowedEmpty: () => ['PREFIX'],
  options: {
    'allow-empty': { text: 'start the program even if PREFIX has no keys' },
    ...CONSISTENCY_OPTION,
  },
  async run({ kv }, given) {
    const {
      words: [typedPrefix = ''],
      program,
    } = given;
    const prefix = /[\p{L}\p{M}\p{N}]$/u.test(typedPrefix) ? `${typedPrefix}/` : typedPrefix;
    const entries = await Array.fromAsync(kv.list(prefix, { omitLarge: true }));
    const mayBeEmpty = given.has('allow-empty');
    if (entries.length === 0 && prefix !== typedPrefix && !mayBeEmpty)
      await refuseOtherSeparator(kv, typedPrefix);
    const variables = await variablesOf(prefix, entries);
    if (Object.keys(variables).length === 0 && !mayBeEmpty) {
      throw new CommandError(
        `there are no keys below ${JSON.stringify(prefix)}, so the program was not started. Check the prefix and the namespace, or add --allow-empty`,
      );
    }
    try {
      process.exitCode = (await runProgram(program, { env: variables })).exitCode;
    } catch (error) {
      // If the program was not found, the cause may be a key that has replaced PATH. That cannot be
      // the cause for a program name with a slash, which is not looked up in PATH.
      const pathEntry = entries.find(
        ({ key }) => variableNameOf(key.slice(prefix.length)) === 'PATH',
      );
      const isMissing = error instanceof CommandError && error.exitCode === ExitCode.noProgram;
      if (!isMissing || pathEntry === undefined || program[0]?.includes('/')) throw error;
      throw new CommandError(
        `${error.message} in PATH, which the key ${pathEntry.key} has replaced: rename the key, or give the full path of the program`,
        ExitCode.noProgram,
      );
    }
  },
};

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

/** The Linux limit for `NAME=value`, including the terminating NUL. */
const VARIABLE_BYTES_MAX = isLinux() ? 131_072 : Infinity;
const JSON_TYPE = /^application\/(?:[^;]+\+)?json\s*(?:;|$)/i;

export async function variablesOf(
  prefix: string,
  entries: readonly Entry[],
): Promise<Record<string, string>> {
  const keyByVariable = new Map<string, string>();
  const variables: Record<string, string> = {};
  for (const entry of entries) {
    const name = variableNameOf(entry.key.slice(prefix.length));
    if (entry.key === prefix) continue;
    if (name === '')
      throw new CommandError(`${entry.key} gives no name for a variable: rename or delete the key`);
    const otherKey = keyByVariable.get(name);
    if (otherKey !== undefined) {
      throw new CommandError(`${otherKey} and ${entry.key} would both be the variable ${name}`);
    }
    keyByVariable.set(name, entry.key);
    if (!entry.hasValue) {
      throw new CommandError(`${entry.key} has ${entry.size} bytes, which no variable can hold`);
    }
    const text = await variableValueOf(entry);
    if (text === undefined)
      throw new CommandError(`${entry.key} is binary, and a variable has to be text`);
    // Two bytes go to the `=` and the terminating NUL.
    const [bytes, bytesMax] = [Buffer.byteLength(text), VARIABLE_BYTES_MAX - name.length - 2];
    if (bytes > bytesMax) {
      throw new CommandError(
        `${entry.key} has ${bytes} bytes, and the variable ${name} can hold ${bytesMax}: move the key out of the prefix, and read it with kvstore get`,
      );
    }
    variables[name] = text;
  }
  return variables;
}

/** A JSON string gives its text, as it does in the clients. Text under a schema is stored as one. */
async function variableValueOf(entry: Entry): Promise<string | undefined> {
  const text = toVariableText(await decompressedBytes(entry));
  if (text === undefined || !JSON_TYPE.test(entry.contentType)) return text;
  let value: unknown;
  try {
    // `trimStart` also removes a byte-order mark.
    value = JSON.parse(text.trimStart());
  } catch {
    // Without a schema, the store does not check that a value fits its type.
    return text;
  }
  if (typeof value !== 'string') return text;
  return value.isWellFormed() && !value.includes('\0') ? value : undefined;
}

function variableNameOf(suffix: string): string {
  const name = suffix
    .replace(/^[^\p{L}\p{N}_]+/u, '')
    .toUpperCase()
    .replaceAll(/[^A-Z0-9_]/g, '_');
  return /^\d/.test(name) ? `_${name}` : name;
}

/** Returns undefined if an environment variable cannot hold the value. */
export function toVariableText(bytes: Uint8Array): string | undefined {
  if (bytes.includes(0)) return undefined;
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

const DEFAULT_LOCK_TTL = '15s';
const DEFAULT_GRACE_MS = 5_000;

const LOCK_OPTIONS: Options = {
  wait: {
    value: 'DURATION',
    text: 'how long to wait for the lock; 0: do not wait; default: until it is free',
  },
  ttl: {
    value: 'DURATION',
    text: `how long the lock stays held if this command is killed, ${DEFAULT_LOCK_TTL} by default`,
  },
  grace: {
    value: 'DURATION',
    text: 'delay between SIGTERM and SIGKILL; by default 5s, or a third of a --ttl below 10s',
  },
  value: {
    value: 'TEXT',
    text: 'description of the holder that others can read; empty by default',
    mayBeEmpty: true,
  },
};

const lock: ClientCommand = {
  name: 'lock',
  usage: 'NAME -- COMMAND',
  operations: [],
  summary: 'Runs a program while holding a lock',
  details: `One program at a time holds the lock, across all machines. When the lock is lost, for example because the store is unreachable for too long or the lock key is deleted, the program and its descendants get SIGTERM, then SIGKILL, and the exit code is ${ExitCode.lockLost}; otherwise it is the exit code of the program. After a signal, the lock is held until all descendants have exited. KVSTORE_LOCK is the fencing revision, which grows with each holder: the guarded resource can refuse earlier holders.`,
  options: LOCK_OPTIONS,
  async run({ kv }, args) {
    const { words, program } = args;
    const [name = ''] = words;
    const [wait, value] = [args.text('wait'), args.text('value')];
    const ttl = secondsOf(args.text('ttl') ?? DEFAULT_LOCK_TTL, '--ttl');
    const graceMs = graceMsOf(args, ttl);
    const waitMs = wait === undefined ? undefined : millisecondsOf(durationOf(wait));
    const notALockMessage = `${name} is an ordinary key, not a lock: delete it, or choose another name`;
    const heldLock = await kv
      .lock(name, {
        ttl,
        // Treat the lock as lost one grace period before its lease can expire, so that the program
        // has exited before another process acquires the lock.
        margin: graceMs / 1_000,
        ...(waitMs !== undefined && { wait: waitMs / 1_000 }),
        ...(value !== undefined && { value }),
      })
      .catch((error: unknown) => {
        const reason = KvError.is(error) ? error.reason : undefined;
        if (reason !== 'lock-held' && reason !== 'not-a-lock') throw error;
        throw new CommandError(
          reason === 'not-a-lock' ? notALockMessage : `another client holds the lock ${name}`,
          ExitCode.unmet,
          'CONDITION_FAILED',
        );
      });
    const env = { KVSTORE_LOCK: String(heldLock.revision) };
    try {
      const { exitCode } = await runProgram(program, {
        env,
        guard: { lost: heldLock.signal, graceMs },
      });
      if (heldLock.signal.aborted) {
        const { message } = heldLock.signal.reason as Error;
        throw new CommandError(
          `the lock ${name} was lost: ${message}`,
          ExitCode.lockLost,
          'LEASE_NOT_FOUND',
        );
      }
      process.exitCode = exitCode;
    } finally {
      // If the release fails, the lease expires anyway.
      await heldLock.lease.release({ timeout: '2s' }).catch(() => undefined);
    }
  },
};

/**
 * Returns the delay between SIGTERM and SIGKILL in milliseconds. The delay may be at most half of
 * the lock's time to live, which leaves the other half for renewing the lease.
 */
function graceMsOf(args: Arguments, ttlSeconds: number): number {
  const ttlMs = ttlSeconds * 1_000;
  const grace = args.text('grace');
  if (grace === undefined)
    return DEFAULT_GRACE_MS <= ttlMs / 2 ? DEFAULT_GRACE_MS : Math.floor(ttlMs / 3);
  const graceMs = millisecondsOf(durationOf(grace));
  if (graceMs <= ttlMs / 2) return graceMs;
  throw new UsageError(
    `--grace ${grace} is more than half of --ttl ${ttlSeconds}s: lower it, or raise --ttl`,
  );
}

export const programCommands: readonly ClientCommand[] = [env, lock];
