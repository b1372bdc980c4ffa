/**
 * Expands paths that no shell has expanded: in `kvstore.yaml`, in a unit file's variable, or in
 * `--data-dir=~/data`. `~/data` is below the home folder. Other shell syntax (`~user`, `$HOME`) is
 * refused, because it would create a folder with that literal name.
 *
 * Earlier versions created such folders, so if one exists, the path refers to it.
 */
import { join, resolve } from 'node:path';
import type { ValueFault } from './value-fault.ts';

export interface PathSources {
  readonly env: Readonly<Record<string, string | undefined>>;
  /** `path` is relative to the working directory. */
  exists(path: string): boolean;
}

const SHELL_SYNTAX = /^(~|\$\w|\$\{|%\w+%)/;

/**
 * Returns the expanded path, or a fault if it cannot be expanded. `origin` says where the value was
 * set, for the error message.
 */
export function pathValue(
  value: string,
  origin: string,
  sources: PathSources,
): string | ValueFault {
  if (!SHELL_SYNTAX.test(value) || sources.exists(value)) return value;
  const home = /^~(?:$|[/\\](.*))/s.exec(value);
  if (home === null) {
    return {
      message: `${origin} has the value ${JSON.stringify(value)}, which only a shell understands`,
      remedy: 'Use an absolute path, or ~/… for the home folder.',
    };
  }
  const folder = sources.env['HOME'] || sources.env['USERPROFILE'];
  if (!folder) {
    return {
      message: `${origin} has the value ${JSON.stringify(value)}, but HOME, which names the home folder, is not set`,
      remedy: 'Set HOME, or use an absolute path.',
    };
  }
  return join(folder, home[1] ?? '');
}

/**
 * Returns a startup warning if the data is in a folder whose literal name is shell syntax, such as
 * `~`. `dataDir` is relative to the working directory.
 */
export function oddFolderNotice(dataDir: string): string | undefined {
  if (!SHELL_SYNTAX.test(dataDir)) return undefined;
  const [folder] = dataDir.split(/[/\\]/);
  return (
    `the data is in ${resolve(dataDir)}, because there is a folder called "${folder}" here; to store it elsewhere, ` +
    'stop the process, move the data and set data_dir to its absolute path'
  );
}
