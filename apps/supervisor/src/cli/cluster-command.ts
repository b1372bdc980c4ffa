/** Command lines that are printed to be copied into a terminal. */
import { resolve } from 'node:path';
import { programLine, shellWord } from '@kvstore/std';

/** `dataDir` is absolute; it is left out when it is the default one. */
export function clusterCommand(dataDir: string, ...args: readonly string[]): string {
  const dataDirFlag = dataDir === resolve('data') ? [] : ['--data-dir', dataDir];
  return programLine(process.env, 'cluster', ...[...args, ...dataDirFlag].map(shellWord));
}
