/** Dispatches a command line, and reports errors: one line on standard error, and an exit code for scripts. */
import { UsageError } from '@kvstore/config';
import { CommandError } from './command-error.ts';
import { KvError } from '@kvstore/client';
import { textTable } from '@kvstore/std';
import { type ClientCommand, runClientCommand, summaryOf } from './client/client-command.ts';
import { allClientCommands, clientCommandOf } from './client/client-commands.ts';
import { completion } from './client/completion.ts';
import { ExitCode, exitCodeOf } from './client/exit-codes.ts';
import { exitOnSignals } from './client/programs/exit-on-signals.ts';
import { SESSION_OPTIONS } from './client/session.ts';
import { refuseInvalidUtf8 } from './invalid-utf8.ts';
import { type Command, dispatch } from './dispatch.ts';
import { exitOnOutputError } from './output-errors.ts';
import { escapeControls, notice } from './terminal.ts';

/**
 * Runs a client command, such as `get` or `member add`, directly. Everything else goes to
 * `dispatch`: the commands that run a service, `completion`, and a group such as `member` without a
 * valid subcommand.
 */
export async function runCommandLine(
  argv: readonly string[],
  serviceCommands: readonly Command[],
): Promise<void> {
  if (process.pid === 1) exitOnSignals();
  exitOnOutputError(({ message }) => {
    const error = new CommandError(`cannot write to standard output: ${message}`);
    reportError(error, undefined, wantsJson(argv));
  });
  const [options, commandWords] = leadingOptions(argv);
  // Rewrite `kvstore help get` as `kvstore get --help`.
  const words =
    commandWords[0] === 'help' && commandWords.length > 1
      ? [...commandWords.slice(1), '--help']
      : commandWords;
  const command = clientCommandOf(words);
  try {
    refuseInvalidUtf8(argv);
    if (command !== undefined) {
      const rest = words.slice(command.name.split(' ').length);
      return await runClientCommand(command, [...options, ...rest], allClientCommands);
    }
    refuseLeadingOptions(options, words, serviceCommands);
    await dispatch(words, [...serviceCommands, ...groupAndCompletionCommands(serviceCommands)], {
      out: (text) => process.stdout.write(text),
      notice: (text) => process.stderr.write(text),
      fail: () => (process.exitCode = ExitCode.usage),
    });
  } catch (error) {
    reportError(error, command?.name, wantsJson(argv));
  }
}

/**
 * The commands that run a service, and `completion`, have their own options. They do not take the
 * client options that may precede a command, such as `--endpoints`.
 */
function refuseLeadingOptions(
  [option]: readonly string[],
  [commandName = '']: readonly string[],
  serviceCommands: readonly Command[],
): void {
  const hasOwnOptions =
    commandName === 'completion' || serviceCommands.some(({ name }) => name === commandName);
  if (option !== undefined && hasOwnOptions) {
    throw new UsageError(
      `${option} is not an option of ${commandName}: kvstore ${commandName} --help lists its options`,
    );
  }
}

/** Splits off the options before the command, as in `kvstore --endpoints a get k`. */
function leadingOptions(argv: readonly string[]): readonly [readonly string[], readonly string[]] {
  let at = 0;
  for (;;) {
    const word = argv[at] ?? '';
    const isOption = Object.entries(SESSION_OPTIONS).some(
      ([name, { short }]) => word.split('=')[0] === `--${name}` || word === `-${short}`,
    );
    if (!isOption) return [argv.slice(0, at), argv.slice(at)];
    // Each of these options takes a value: after `=`, or as the next word.
    at += word.includes('=') ? 1 : 2;
  }
}

/** Returns `completion`, and one command per group, such as `member`, that lists the group's subcommands. */
function groupAndCompletionCommands(serviceCommands: readonly Command[]): readonly Command[] {
  const all = allClientCommands();
  const groups = Map.groupBy(all, ({ name }) => name.split(' ')[0] as string);
  const names = [
    ...serviceCommands.map(({ name }) => name),
    ...all.map(({ name }) => name),
    'completion',
  ];
  return [
    ...[...groups].map(([name, commands]): Command => ({
      name,
      run: async (words) => showGroup(name, commands, words),
    })),
    {
      name: 'completion',
      run: (words) => completion(words, names, clientCommandOf),
    },
  ];
}

/** Hints for tasks that users expect in a command group, but that have no subcommand there. */
const SEE_ALSO: Readonly<Record<string, string>> = {
  member: 'To replace a node, see kvstore docs recovery.\n',
};

function showGroup(
  group: string,
  commands: readonly ClientCommand[],
  [subcommand]: readonly string[],
): void {
  const rows = commands.map((each) => [`  kvstore ${each.name} ${each.usage}`, summaryOf(each)]);
  const list = textTable(rows) + (group in SEE_ALSO ? `\n${SEE_ALSO[group]}` : '');
  if (subcommand === '--help' || subcommand === '-h') {
    const usage = `Usage: kvstore ${group} SUBCOMMAND [options]`;
    const more = `kvstore ${group} SUBCOMMAND --help lists its options.`;
    return void process.stdout.write(`${usage}\n\n${list}\n${more}\n`);
  }
  const cause =
    subcommand === undefined
      ? `${group} needs a subcommand`
      : `there is no command ${group} ${subcommand}`;
  notice(`${cause}. Choose one of these:`);
  process.stderr.write(list);
  process.exitCode = ExitCode.usage;
}

/**
 * Looks for `--output json` in the raw words, because an error may occur before they are parsed.
 * Words after `--` are not options.
 */
function wantsJson(argv: readonly string[]): boolean {
  const end = argv.indexOf('--');
  const cliArgs = end === -1 ? argv : argv.slice(0, end);
  return cliArgs.some(
    (word, i) =>
      /^(-o|--output)=json$/.test(word) ||
      (/^(-o|--output)$/.test(word) && cliArgs[i + 1] === 'json'),
  );
}

function reportError(error: unknown, command: string | undefined, isJson: boolean): void {
  const exitCode = exitCodeOf(error);
  process.exitCode = exitCode;
  const isExpected =
    error instanceof CommandError || error instanceof UsageError || error instanceof KvError;
  if (!isExpected) throw error;
  if (isJson) {
    const code = error instanceof UsageError ? 'INVALID_ARGUMENT' : error.code;
    const { details = {} } = error as Partial<KvError>;
    const json = JSON.stringify({ ...details, code, detail: error.message });
    process.stderr.write(`${escapeControls(json)}\n`);
  } else {
    notice([error.message.replace(/[.]$/, ''), ...hintsFor(error, command, exitCode)].join('. '));
  }
  // Exit now, or pending requests may keep retrying.
  if (exitCode === ExitCode.noServer) process.exit();
}

const CAUSES_OF_RESET =
  ', with https:// where the store has TLS. A gateway also closes new connections at its limit of open files: see its log';

function hintsFor(error: unknown, command: string | undefined, exitCode: number): string[] {
  const hints: string[] = [];
  if (error instanceof UsageError && command !== undefined) {
    hints.push(`kvstore ${command} --help shows how it is used`);
  }
  // An error with a request id comes from a gateway, and names the cause itself.
  if (error instanceof KvError && exitCode === ExitCode.noServer && error.requestId === undefined) {
    const causes = isReset(error) ? CAUSES_OF_RESET : '';
    hints.push(`--endpoints or KVSTORE_ENDPOINTS name the gateways${causes}`);
  }
  if (KvError.is(error, 'UNAUTHENTICATED')) {
    hints.push(
      error.reason === 'client-certificate'
        ? 'Pass your certificate with --cert-file and --key-file'
        : 'Log in with --user and --password-file, or pass a token with --token-file or KVSTORE_TOKEN_FILE',
    );
  }
  return hints;
}

/** A TLS port resets or closes the connection of a plain HTTP request. */
function isReset(error: unknown): boolean {
  const { code, cause } = error as NodeJS.ErrnoException;
  return (
    code === 'ECONNRESET' || code === 'UND_ERR_SOCKET' || (cause !== undefined && isReset(cause))
  );
}
