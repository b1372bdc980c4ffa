/**
 * Defines a command that talks to a store, builds its help text, and runs it: `runClientCommand`
 * checks the command line and opens the session.
 */
import { declarationTexts, operationNames, operationOf } from '@kvstore/api';
import {
  type Arguments,
  asksForHelp,
  checkPositionals,
  type Options,
  readArguments,
  UsageError,
  wrapText,
} from '@kvstore/config';
import { textTable } from '@kvstore/std';
import { warnOfInvalidVariables } from '../invalid-utf8.ts';
import { finishWithoutReader } from '../output-errors.ts';
import { exitOnSignals } from './programs/exit-on-signals.ts';
import { reapOrphans } from './programs/reap-orphans.ts';
import { securityOf, webSocketWith } from './security.ts';
import { refuseUnusedCredentials, SESSION_OPTIONS, Session } from './session.ts';

/** The API operations: all unary calls, and the watch stream. */
export const API_OPERATIONS = [...operationNames, 'Watch'] as const;
export type ApiOperation = (typeof API_OPERATIONS)[number];

export interface ClientCommand {
  /** One word, or two: `member list`. */
  readonly name: string;
  /**
   * The arguments after the command name: `KEY [BY]`, `KEY…`, `NAME -- COMMAND`. The words after
   * `--` are a child program. The command line is checked against this text.
   */
  readonly usage: string;
  /**
   * The API operations that the command calls. The help text defaults to the comment on the first
   * operation in the API's declaration (see `apiCommentOf`).
   */
  readonly operations: readonly ApiOperation[];
  readonly summary?: string;
  readonly details?: string;
  readonly options?: Options;
  /** The help for `--namespace`, if the command does not have the usual default. */
  readonly namespaceHelp?: string;
  /** False if the command prints only JSON, or leaves the output to a child program. */
  readonly printsTables?: false;
  /**
   * Whether the command goes on when its output is closed, as by `head`, because it writes or its exit
   * code is a verdict. By default, true if one of its operations is not sent as GET.
   */
  readonly mustFinish?: boolean;
  /** The arguments in `usage` that may be empty. An empty prefix, for example, matches all keys. */
  wordsAllowedEmpty?(given: Arguments): readonly string[];
  /** True if the command goes on when no server answers, instead of failing at once. */
  worksOffline?(given: Arguments): boolean;
  run(session: Session, given: Arguments): Promise<void>;
}

/** The `namespaceHelp` of commands that cover the whole store unless a range is given. */
export const STORE_WIDE_NAMESPACE_HELP =
  'only this namespace; default: all, unless KVSTORE_NAMESPACE is set (with --prefix: that variable, then default)';

/** The `namespaceHelp` of commands that cover all namespaces unless one is chosen. */
export const ONLY_NAMESPACE_HELP = 'only this namespace; default: KVSTORE_NAMESPACE, then all';

/** The summary defaults to the first sentence of the first operation's comment, without the full stop. */
export function summaryOf({ summary, operations: [first] }: ClientCommand): string {
  if (summary !== undefined) return summary;
  const firstSentence = /^.*?[.](?= |$)/.exec(apiCommentOf(first))?.[0] ?? '';
  return firstSentence.slice(0, -1);
}

let cachedDeclarationTexts: ReturnType<typeof declarationTexts> | undefined;

/**
 * Returns a comment from the API's declaration. `name` is an operation, or a field written as
 * `Message.field`.
 */
export function apiCommentOf(name = ''): string {
  cachedDeclarationTexts ??= declarationTexts();
  return cachedDeclarationTexts.comments[name] ?? '';
}

/**
 * Whether `--namespace` applies to the command. The option also applies if `operations` is empty,
 * because every such command works on keys.
 */
function acceptsNamespaceOption({ operations }: ClientCommand): boolean {
  return operations.length === 0 || operations.some(operationHasNamespace);
}

function isSentWithoutGet(operation: ApiOperation): boolean {
  return operation !== 'Watch' && operationOf(operation)?.routes[0]?.method !== 'GET';
}

export function operationHasNamespace(operation: ApiOperation): boolean {
  if (operation === 'Watch') return true;
  const fields = operationOf(operation)?.request.fields ?? [];
  return fields.some(({ name }) => name === 'namespace' || name === 'only_namespace');
}

/** Also names the subcommands among `allCommands`, such as `retention set` for `retention`. */
export function helpOf(command: ClientCommand, allCommands: readonly ClientCommand[] = []): string {
  const { summary, details, operations } = command;
  const subcommands = allCommands.filter(({ name }) => name.startsWith(`${command.name} `));
  const seeAlso = subcommands.map(({ name }) => `kvstore ${name}`).join(', ');
  const description = summary === undefined ? apiCommentOf(operations[0]) : `${summary}.`;
  return [
    usageLineOf(command),
    '',
    ...wrapText(description),
    ...(details === undefined ? [] : ['', ...wrapText(details)]),
    '',
    optionTableOf(command).trimEnd(),
    ...(seeAlso === '' ? [] : ['', ...wrapText(`See also: ${seeAlso}`)]),
    '',
  ].join('\n');
}

function usageLineOf({ name, usage }: ClientCommand): string {
  const words = usage === '' ? name : `${name} ${usage}`;
  // All words after `--` belong to the child program, so the options go before it.
  if (words.includes(' -- ')) return `Usage: kvstore ${words.replace(' -- ', ' [options] -- ')}`;
  return `Usage: kvstore ${words} [options]`;
}

function optionTableOf(command: ClientCommand): string {
  const { options = {}, namespaceHelp } = command;
  const { namespace: _, ...withoutNamespace } = SESSION_OPTIONS;
  const showsNamespace = acceptsNamespaceOption(command) && !('only-namespace' in options);
  const sessionOptions = showsNamespace ? SESSION_OPTIONS : withoutNamespace;
  const rows = Object.entries({ ...options, ...sessionOptions }).map(
    ([option, { value, short, text = '' }]) => {
      const names = short === undefined ? `--${option}` : `-${short}, --${option}`;
      const help = option === 'namespace' ? (namespaceHelp ?? text) : text;
      return [`  ${value === undefined ? names : `${names} ${value}`}`, help];
    },
  );
  return textTable(rows);
}

export async function runClientCommand(
  command: ClientCommand,
  argv: readonly string[],
  listCommands?: () => readonly ClientCommand[],
): Promise<void> {
  const { usage } = command;
  const options = { ...command.options, ...SESSION_OPTIONS };
  if (asksForHelp(argv, options)) {
    process.stdout.write(helpOf(command, listCommands?.()));
    return;
  }
  // A child program is required by `NAME -- COMMAND`, and optional in `NAME [-- COMMAND]`.
  const acceptsProgram = usage.includes('-- ');
  const requiresProgram = usage.includes(' -- ') && !usage.includes('[--');
  const given = readArguments(argv, options, acceptsProgram);
  checkPositionals(usage, given.words, command.wordsAllowedEmpty?.(given));
  if (given.has('namespace') && !acceptsNamespaceOption(command)) {
    throw new UsageError(
      `--namespace has no effect: ${command.name} does not apply to a single namespace`,
    );
  }
  // `given.program` has the words after `--`: a child program, which then produces the output.
  const printsTable = command.printsTables !== false && !given.program[0];
  if (given.text('output') === 'table' && !printsTable) {
    throw new UsageError(`-o table has no effect: ${command.name} prints no table here`);
  }
  if (requiresProgram && given.program.length === 0) {
    throw new UsageError('the program to start is missing: name it after --');
  }
  refuseUnusedCredentials(given);
  if (command.mustFinish ?? command.operations.some(isSentWithoutGet)) finishWithoutReader();
  if (given.program.length > 0) warnOfInvalidVariables();
  const security = await securityOf(given);
  const session = new Session(given, security, await webSocketWith(security));
  if (given.program.length > 0) {
    exitOnSignals();
    if (process.pid === 1) reapOrphans();
  }
  if (command.worksOffline?.(given)) return command.run(session, given);
  await Promise.race([command.run(session, given), session.rejectsIfUnreachable]);
}
