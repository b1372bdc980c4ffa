/** Commands that start a program: with keys as variables, or while it has a lock. */
import { CommandError } from '../../command-error.ts';
import { type Entry, KvError, millisecondsOf } from '@kvstore/client';
import type { Options } from '../arguments.ts';
import type { ClientCommand } from '../client-command.ts';
import { ExitCode } from '../exit-codes.ts';
import { runProgram } from '../run-program.ts';
import { durationOf } from '../session.ts';
import { plainBytes } from '../values.ts';

const env: ClientCommand = {
  name: 'env',
  usage: 'PREFIX -- COMMAND',
  operations: [],
  summary: 'Starts a program with keys as its variables',
  details:
    'The name of a variable is what the key has behind PREFIX, in capitals; what is no letter, digit or _ becomes _. Below app/, the key app/db/url is DB_URL. Two keys of one name are an error. The key PREFIX itself is left out. Signals and the exit code are those of the program.',
  emptyWords: () => ['PREFIX'],
  async run({ kv }, { words: [prefix = ''], program }) {
    const entries = await Array.fromAsync(kv.list(prefix, { omitLarge: true }));
    const { exitCode } = await runProgram(program, { env: variablesOf(prefix, entries) });
    process.exitCode = exitCode;
  },
};

export function variablesOf(prefix: string, entries: readonly Entry[]): Record<string, string> {
  const keys = new Map<string, string>();
  const variables: Record<string, string> = {};
  for (const entry of entries) {
    const name = variableOf(entry.key.slice(prefix.length));
    if (name === '') continue;
    const other = keys.get(name);
    if (other !== undefined) {
      throw new CommandError(`${other} and ${entry.key} would both be the variable ${name}`);
    }
    keys.set(name, entry.key);
    if (!entry.hasValue) {
      throw new CommandError(`${entry.key} has ${entry.size} bytes, which no variable can hold`);
    }
    const text = textOf(entry);
    if (text === undefined)
      throw new CommandError(`${entry.key} is no text, which a variable has to be`);
    variables[name] = text;
  }
  return variables;
}

function variableOf(rest: string): string {
  const name = rest
    .replace(/^[^\p{L}\p{N}_]+/u, '')
    .toUpperCase()
    .replaceAll(/[^A-Z0-9_]/g, '_');
  return /^\d/.test(name) ? `_${name}` : name;
}

/** Undefined when no variable can hold it. */
export function textOf(entry: Entry): string | undefined {
  const bytes = plainBytes(entry);
  if (bytes.includes(0)) return undefined;
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

const GRACE = '5s';

const LOCK_OPTIONS: Options = {
  wait: {
    value: 'DURATION',
    text: 'how long to wait for the lock; 0: not at all. Without it until it is free',
  },
  ttl: {
    value: 'DURATION',
    text: 'how long the lock outlives this command when that is killed, 15s by default',
  },
  grace: {
    value: 'DURATION',
    text: `between SIGTERM and SIGKILL when the lock is lost, ${GRACE} by default`,
  },
  value: {
    value: 'TEXT',
    text: 'what others read of the holder; empty by default',
    mayBeEmpty: true,
  },
};

const lock: ClientCommand = {
  name: 'lock',
  usage: 'NAME -- COMMAND',
  operations: [],
  summary: 'Runs a program while it has a lock',
  details: `One program at a time has the lock, over all machines. When the store is out of reach for too long, the program gets SIGTERM, then SIGKILL before another one can have the lock, and the exit code is ${ExitCode.lockLost}; else it is that of the program. KVSTORE_LOCK is the fencing revision, which grows with each holder: what the lock guards can refuse those before.`,
  options: LOCK_OPTIONS,
  async run({ kv }, given) {
    const { words, program } = given;
    const [name = ''] = words;
    const [wait, ttl, value] = ['wait', 'ttl', 'value'].map((option) => given.text(option));
    const grace = durationOf(given.text('grace') ?? GRACE);
    const held = await kv
      .lock(name, {
        // So the program has ended before another one can have the lock.
        margin: grace,
        ...(wait !== undefined && { wait: durationOf(wait) }),
        ...(ttl !== undefined && { ttl: durationOf(ttl) }),
        ...(value !== undefined && { value }),
      })
      .catch((error: unknown) => {
        if (!KvError.is(error, 'CONDITION_FAILED')) throw error;
        throw new CommandError(
          `another one holds the lock ${name}`,
          ExitCode.unmet,
          'CONDITION_FAILED',
        );
      });
    const env = { KVSTORE_LOCK: String(held.revision) };
    try {
      const { exitCode } = await runProgram(program, {
        env,
        end: held.signal,
        graceMs: millisecondsOf(grace),
      });
      if (held.signal.aborted) {
        const { message } = held.signal.reason as Error;
        throw new CommandError(
          `the lock ${name} was lost: ${message}`,
          ExitCode.lockLost,
          'LEASE_NOT_FOUND',
        );
      }
      process.exitCode = exitCode;
    } finally {
      // It ends by itself, too.
      await held.lease.release({ timeout: '2s' }).catch(() => undefined);
    }
  },
};

export const programCommands: readonly ClientCommand[] = [env, lock];
