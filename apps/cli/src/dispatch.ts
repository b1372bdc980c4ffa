/** Selects the command, and prints the list of commands. */
import { version } from '@kvstore/process';
import { nearestCommand } from '@kvstore/std';
import { overview } from './overview.ts';
import { escapeControls } from './terminal.ts';

export interface Command {
  readonly name: string;
  /**
   * `words` are the arguments after the command name. Resolves when the output is complete; the
   * process may keep running.
   */
  run(words: readonly string[]): Promise<void>;
}

export interface Terminal {
  readonly out: (text: string) => void;
  readonly notice: (text: string) => void;
  /** Sets the exit code of a usage error. */
  readonly fail: () => void;
}

/** Without a command, prints the help, and fails unless help was requested. */
export async function dispatch(
  [name, ...words]: readonly string[],
  commands: readonly Command[],
  { out, notice, fail }: Terminal,
): Promise<void> {
  if (name === '--version' && words.length > 0) {
    notice('kvstore: --version takes no arguments\n');
    return fail();
  }
  if (name === '--version') return out(`${version}\n`);
  if (name === '--help' || name === '-h' || name === 'help') return out(overview());
  const command = commands.find((each) => each.name === name);
  if (command !== undefined) return command.run(words);
  if (name === undefined) notice(overview());
  else {
    const nearest = nearestCommand(
      name,
      commands.map((each) => each.name),
    );
    const hint = nearest === undefined ? '' : `; the nearest is ${nearest}`;
    notice(
      `kvstore: there is no command ${escapeControls(name)}${hint}. kvstore --help lists the commands\n`,
    );
  }
  fail();
}
