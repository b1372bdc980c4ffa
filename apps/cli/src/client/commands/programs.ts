/** Commands that start a program: with keys as variables, or while holding a lock. */
import { type Arguments, type Options, UsageError } from '@kvstore/config';
import { CommandError } from '../../command-error.ts';
import { KvError, millisecondsOf } from '@kvstore/client';
import type { ClientCommand } from '../client-command.ts';
import { ExitCode } from '../exit-codes.ts';
import type { ProgramExit, RunOptions } from '../programs/run-program.ts';
import { CONSISTENCY_OPTION, durationOf, secondsOf } from '../session.ts';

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

const DEFAULT_GRACE_MS = 5_000;

const env: ClientCommand = {
  name: 'env',
  usage: 'PREFIX… -- COMMAND',
  operations: [],
  summary: 'Starts a program with keys as its environment variables',
  details: [
    "A PREFIX that ends with a letter or digit is a folder: app means app/. The name of a variable is the part of the key after PREFIX, in capitals; characters other than letters, digits and _ become _. Below app/, the key app/db/url is DB_URL. A JSON string is given without its quotes. All prefixes are read at one revision, and a later one wins. Two keys of one prefix that map to the same name are an error. The key PREFIX itself, and keys that end with /, are left out. Signals are forwarded to the program, and the command exits with the program's exit code.",
    'With --watch, a change of the variables stops the program and its descendants, and starts it again with the newest variables, at most once a second. An invalid change is reported, and the program keeps running. If the program exits by itself, so does the command.',
  ].join('\n'),
  wordsAllowedEmpty: () => ['PREFIX'],
  options: {
    'allow-empty': { text: 'start the program even if no PREFIX has keys' },
    cache: {
      value: 'FILE',
      text: 'keeps the last valid keys there, and starts from them if the store does not answer within --timeout',
    },
    watch: { text: 'restarts the program when its variables change' },
    grace: {
      value: 'DURATION',
      text: 'with --watch: delay between SIGTERM and SIGKILL; 5s by default',
    },
    ...CONSISTENCY_OPTION,
  },
  worksOffline: (given) => given.has('cache'),
  async run(session, given) {
    const grace = given.text('grace');
    if (grace !== undefined && !given.has('watch'))
      throw new UsageError('--grace needs --watch, because only a restart stops the program');
    const graceMs = grace === undefined ? DEFAULT_GRACE_MS : millisecondsOf(durationOf(grace));
    const { runEnv } = await import('../env/run-env.ts');
    process.exitCode = await runEnv(session, {
      prefixes: given.words,
      program: given.program,
      mayBeEmpty: given.has('allow-empty'),
      cacheFile: given.text('cache'),
      restart: given.has('watch') ? { graceMs } : undefined,
    });
  },
};

const DEFAULT_LOCK_TTL = '15s';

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
        guard: { stop: heldLock.signal, graceMs },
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
