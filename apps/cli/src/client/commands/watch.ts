/**
 * `kvstore watch`: prints each change, or starts a program for it.
 *
 * The command that watches an index query shares the options and `createWatchRunner`.
 */
import type { KeyRange, WatchEvent, WatchOptions } from '@kvstore/client';
import { folderPrefix } from '@kvstore/client/folders';
import { type Arguments, type Options, UsageError } from '@kvstore/config';
import { CommandError } from '../../command-error.ts';
import { escapeControls, notice } from '../../terminal.ts';
import type { ClientCommand } from '../client-command.ts';
import { ExitCode } from '../exit-codes.ts';
import type { Row } from '../output.ts';
import { bytesForProgram, toVariableText } from '../programs/program-values.ts';
import type { ProgramExit, RunOptions } from '../programs/run-program.ts';
import { startTimeOption } from '../read-point.ts';
import { CONSISTENCY_OPTION, type Session } from '../session.ts';
import { latestPerKey } from '../watch/latest-per-key.ts';
import { type PrefixState, prefixStates } from '../watch/prefix-states.ts';
import { repeatingFailed } from '../watch/repeats.ts';
import { valueForTable } from './keys.ts';
import { runProgram } from './programs.ts';

export const DELIVERY_OPTIONS: Options = {
  latest: { text: 'skips changes that were superseded while the program ran' },
  count: { value: 'N', text: 'exits after this many changes' },
};

export const WINDOW_OPTIONS: Options = {
  limit: {
    value: 'N',
    text: 'watches only the first N keys; when one leaves them, the next one is a put',
  },
  reverse: { text: 'descending order, so --limit keeps the last keys' },
};

export const watch: ClientCommand = {
  name: 'watch',
  usage: 'PREFIX [-- COMMAND]',
  operations: ['Watch'],
  summary: 'Prints each change of keys, or starts a program for it',
  details: [
    'Changes are delivered once and in order, even after a lost connection or an outage of the store.',
    'The program runs once for each change, one after the other. It reads the value from its standard input, and has the variables KVSTORE_KEY, KVSTORE_TYPE (put, delete or expire), KVSTORE_REVISION, and KVSTORE_VALUE when the value is text of at most 64 KiB. A JSON string is given without its quotes. If the program falls behind, changes are queued and none is skipped. With --latest, only the newest queued change of each key is delivered.',
    'With --batch, the program runs once at the start and once for each revision, so it never sees half of a transaction. It reads all keys as one JSON object, whose names are the keys without PREFIX, and has KVSTORE_REVISION. A PREFIX that ends with a letter or digit is then a folder: app means app/. A run that fails is repeated, with pauses of up to a minute, until there is a newer revision. Without a program, each object is printed as a line.',
  ].join('\n'),
  options: {
    key: { text: 'treats PREFIX as an exact key', excludes: ['limit', 'reverse'] },
    batch: {
      text: 'delivers all keys as one JSON object, now and after each revision',
      excludes: ['key', 'from', 'time'],
    },
    'allow-empty': { text: 'with --batch: also runs the program for a prefix without keys' },
    current: { text: 'first reports the existing keys as changes', excludes: ['from'] },
    from: {
      value: 'REVISION',
      text: 'starts after this revision; 0: starts at the first revision',
    },
    ...startTimeOption('from', 'current'),
    ...WINDOW_OPTIONS,
    ...DELIVERY_OPTIONS,
    ...CONSISTENCY_OPTION,
  },
  wordsAllowedEmpty: (given) => (given.has('key') ? [] : ['PREFIX']),
  async run(session, given) {
    const [prefix = ''] = given.words;
    if (given.has('batch')) return watchBatches(session, given, folderPrefix(prefix));
    if (given.has('allow-empty')) throw new UsageError('--allow-empty needs --batch');
    // With `--key`, the range holds one key: `end` is exclusive, and the key followed by NUL is the
    // next possible key.
    const range = given.has('key') ? { start: prefix, end: `${prefix}\0` } : { prefix };
    const from = given.number('from');
    const runWatch = createWatchRunner(session, given);
    // This listing only fetches the current revision, where the watch starts by default. The
    // request also makes the command fail early if no server is running.
    const { revision = 0 } = await session.kv.call('List', { prefix, limit: 1, keys_only: true });
    await runWatch(range, watchStartOf(given, from ?? revision));
  },
};

/** Without `--current` and `--time`, the watch starts after `fromRevision`. */
export function watchStartOf(given: Arguments, fromRevision: number): WatchOptions {
  const time = given.text('time');
  if (time !== undefined) return { time };
  return given.has('current') ? { current: true } : { fromRevision };
}

/** Checks the shared options, and returns a function that prints the changes of a watch or starts the program for them. */
export function createWatchRunner(
  { kv, output }: Session,
  given: Arguments,
): (range: KeyRange, options: WatchOptions) => Promise<void> {
  const { program } = given;
  // The 1 is the lowest value that `--count` accepts.
  let remaining = given.number('count', 1) ?? Infinity;
  const window = windowOf(given);
  return async (range, options) => {
    const events = kv.watch(range, { ...options, ...window, omitLarge: program.length === 0 });
    const delivered = given.has('latest') ? latestPerKey(events, ({ key }) => key, events) : events;
    for await (const event of delivered) {
      if (program.length === 0) await output.printRows([rowOf(event, output.isJson)], COLUMNS);
      else {
        const wasAskedToStop = await runProgramFor(event, program);
        if (wasAskedToStop) break;
      }
      remaining--;
      if (remaining <= 0) break;
    }
  };
}

/** With `--count`, the exit code is that of the program's last run. */
async function watchBatches(
  { kv, output }: Session,
  given: Arguments,
  prefix: string,
): Promise<void> {
  const { program } = given;
  if (given.text('output') === 'table')
    throw new UsageError('-o table has no effect: --batch prints JSON');
  let remaining = given.number('count', 1) ?? Infinity;
  const options = { current: true, ...windowOf(given) };
  // This request makes the command fail early if no server is running.
  await kv.call('List', { prefix, limit: 1, keys_only: true });
  await using watch = kv.watch({ prefix }, options);
  const states = prefixStates(watch, prefix, given.has('latest'));
  let [isFirst, hasFailed] = [true, false];
  for await (const state of repeatingFailed(states, () => hasFailed)) {
    hasFailed = false;
    // A program that renders a file would empty it.
    if (state.json === '{}' && program.length > 0 && !given.has('allow-empty')) {
      const cause = `no key begins with ${prefix}, so the program is not run: check the prefix, or add --allow-empty`;
      if (isFirst) throw new CommandError(cause, ExitCode.unmet, 'KEY_NOT_FOUND');
      notice(cause);
      continue;
    }
    isFirst = false;
    remaining--;
    if (program.length === 0) await output.write(`${escapeControls(state.json)}\n`);
    else {
      const { exitCode, wasAskedToExit } = await runProgramForState(state, program);
      hasFailed = exitCode !== 0;
      if (remaining === 0) process.exitCode = exitCode;
      if (wasAskedToExit) break;
    }
    if (remaining === 0) break;
  }
}

function windowOf(given: Arguments): WatchOptions {
  const limit = given.number('limit', 1);
  return { ...(limit !== undefined && { limit }), reverse: given.has('reverse') };
}

const COLUMNS = ['revision', 'type', 'key', 'value'];

function rowOf(event: WatchEvent, isJson: boolean): Row {
  const { revision, type, key } = event;
  if (event.type !== 'put') {
    // `left` means that the key still exists, but no longer matches or is beyond the limit.
    const leftResultFields = isJson ? { left: true } : { value: '(left the result)' };
    return { revision, type, key, ...(event.left && leftResultFields) };
  }
  // Omit `order`, the entry's sort position in an index. These lines can be fed to `kvstore
  // import`, which has no use for that field.
  return isJson
    ? { ...event.entry.toJSON(), revision, type, order: undefined }
    : { revision, type, key, value: valueForTable(event.entry) };
}

/**
 * The largest value that is passed in KVSTORE_VALUE, in bytes. Stays well below Linux's limit of
 * 128 KiB for a variable and its name.
 */
const VARIABLE_BYTES_MAX = 65_536;

/**
 * Runs the program for one event. Returns true if this process received a signal to stop meanwhile,
 * which ends the watch.
 */
async function runProgramFor(event: WatchEvent, program: readonly string[]): Promise<boolean> {
  const { key, type, revision } = event;
  const input = event.type === 'put' ? await bytesForProgram(event.entry) : new Uint8Array();
  const text =
    event.type === 'put' && input.length <= VARIABLE_BYTES_MAX ? toVariableText(input) : undefined;
  const env = {
    // An environment variable cannot contain NUL.
    KVSTORE_KEY: key.replaceAll('\0', ''),
    KVSTORE_TYPE: type,
    KVSTORE_REVISION: String(revision),
    KVSTORE_VALUE: text,
    KVSTORE_LEFT: event.type !== 'put' && event.left ? 'true' : undefined,
  };
  const subject = `${key} at revision ${revision}`;
  return (await runAndReport(program, { env, input }, subject)).wasAskedToExit;
}

function runProgramForState(
  { revision, json }: PrefixState,
  program: readonly string[],
): Promise<ProgramExit> {
  const env = { KVSTORE_REVISION: String(revision) };
  return runAndReport(program, { env, input: Buffer.from(`${json}\n`) }, `revision ${revision}`);
}

/** A failure of the program is reported, and does not end the watch. */
async function runAndReport(
  program: readonly string[],
  options: RunOptions,
  subject: string,
): Promise<ProgramExit> {
  const exit = await runProgram(program, options);
  if (exit.wasAskedToExit) process.exitCode = exit.exitCode;
  else if (exit.exitCode !== 0) notice(`${program[0]} exited with ${exit.exitCode} for ${subject}`);
  return exit;
}
