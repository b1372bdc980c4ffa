/** The folder in which a queue or a scheduled job keeps its keys. */
import { checkName, describeValue, invalid } from '../model/checks.ts';

export function folderOf(prefix: string, name: string): string {
  checkFolderName(name);
  return `${prefix}${name}/`;
}

export function checkFolderName(name: string): void {
  checkName(name, 'the name');
  // The folder of `a/waiting` would lie within that of `a`.
  if (name.includes('/'))
    throw invalid(`the name ${describeValue(name)} contains "/": use the option prefix for that`);
}
