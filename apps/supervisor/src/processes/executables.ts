/** Finds executable files by name. */
import { accessSync, constants, statSync } from 'node:fs';
import { delimiter, join } from 'node:path';

/** Returns the first executable file with this name in `directories`. */
export function findExecutable(name: string, directories: readonly string[]): string | undefined {
  return directories.map((directory) => join(directory, name)).find(isExecutable);
}

/** Splits the value of PATH. Returns no directories if it is undefined. */
export function directoriesOf(path: string | undefined): readonly string[] {
  return (path ?? '').split(delimiter).filter((each) => each !== '');
}

export function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return statSync(file).isFile();
  } catch {
    return false;
  }
}
