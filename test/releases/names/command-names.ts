/** The commands of `kvstore`, their flags and the exit codes. */
import { execFileSync } from 'node:child_process';
import type { Options } from '@kvstore/config';
import { allClientCommands } from '../../../apps/cli/src/client/client-commands.ts';
import { ExitCode } from '../../../apps/cli/src/client/exit-codes.ts';
import { SESSION_OPTIONS } from '../../../apps/cli/src/client/session.ts';
import { commands } from '../../../apps/cli/src/commands.ts';
import { CLI_MAIN } from '../../support/command-line.ts';

/** The flags of these commands are not in the table of options, so they are read from the help. */
const WITH_OWN_FLAGS = ['cluster', 'restore', 'recover', 'operator', 'configure', 'certificates'];

export function commandNames(): readonly string[] {
  const lines = [
    ...commands.map(({ name }) => name),
    ...WITH_OWN_FLAGS.flatMap((name) => wordsInHelp(name).map((word) => `${name} ${word}`)),
    ...flagsOf(SESSION_OPTIONS),
    ...allClientCommands().flatMap(({ name, options = {} }) => [
      name,
      ...flagsOf(options).map((flag) => `${name} ${flag}`),
    ]),
  ];
  return [
    ...lines.map((line) => `kvstore ${line}`),
    ...Object.entries(ExitCode).map(([name, code]) => `exit ${code} ${name}`),
  ];
}

function flagsOf(options: Options): readonly string[] {
  return Object.entries(options).flatMap(([name, { short }]) =>
    short === undefined ? [`--${name}`] : [`--${name}`, `-${short}`],
  );
}

/** The flag or subcommand that each row begins with. */
function wordsInHelp(command: string): readonly string[] {
  const words = [CLI_MAIN, command, '--help'];
  const help = execFileSync(process.execPath, words, { encoding: 'utf8' });
  const found = help.match(/(?<=^ {2})--[a-z\d-]+|(?<=^kvstore cluster )[a-z|]+/gm) ?? [];
  return found.flatMap((each) => each.split('|'));
}
