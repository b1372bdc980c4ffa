/**
 * Merges the variables of all prefixes, and checks that the program can start with them. The check
 * comes before the start, so that a bad change neither stops a running program nor reaches the cache.
 */
import { spawnSync } from 'node:child_process';
import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import { type Layer, requireSettings } from '@kvstore/client/folders';
import { CommandError } from '../../command-error.ts';
import { ExitCode } from '../exit-codes.ts';
import { spawnError } from '../programs/run-program.ts';
import { variableNameOf, type Variables, variablesOf } from './variables.ts';

export interface Requirements {
  readonly program: readonly string[];
  /** Whether all prefixes may be without keys. */
  readonly mayBeEmpty: boolean;
}

/** A later layer wins. Throws `CommandError`. */
export async function environmentOf(
  layers: readonly Layer[],
  { program, mayBeEmpty }: Requirements,
): Promise<Variables> {
  try {
    if (!mayBeEmpty) requireSettings(layers, '--allow-empty');
  } catch (error) {
    throw new CommandError((error as Error).message);
  }
  const merged: Record<string, string> = {};
  for (const layer of layers) Object.assign(merged, await variablesOf(layer));
  checkPath(program, merged, layers);
  checkTotalSize(program, merged);
  return merged;
}

/** A program name with a slash is not looked up in PATH. */
function checkPath(
  [command = '']: readonly string[],
  { PATH }: Variables,
  layers: readonly Layer[],
): void {
  if (PATH === undefined || command.includes('/')) return;
  if (PATH.split(delimiter).some((folder) => isExecutable(join(folder, command)))) return;
  const entry = layers
    .flatMap(({ prefix, entries }) =>
      entries.filter(({ key }) => variableNameOf(key.slice(prefix.length)) === 'PATH'),
    )
    .at(-1);
  throw new CommandError(
    `there is no program ${command} in PATH, which the key ${entry?.key} has replaced: rename the key, or give the full path of the program`,
    ExitCode.noProgram,
  );
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

/** Variables of up to this many characters are far below the limit of any system. */
const UNCHECKED_CHARACTERS_MAX = 32_768;
/** Room for the path of the program, and for the variable that marks its descendants. */
const RESERVE = ' '.repeat(1_024);

/** The limit depends on the system and its stack size, so an idle shell is started as a trial. */
function checkTotalSize(program: readonly string[], variables: Variables): void {
  if (JSON.stringify(variables).length <= UNCHECKED_CHARACTERS_MAX) return;
  const { error } = spawnSync('/bin/sh', ['-c', ':', RESERVE, ...program], {
    env: { ...process.env, ...variables },
    stdio: 'ignore',
    timeout: 5_000,
  });
  const cause: NodeJS.ErrnoException | undefined = error;
  if (cause?.code === 'E2BIG') throw spawnError(program[0] ?? '', cause);
}
