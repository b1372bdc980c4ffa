/** Reads all files below a folder, for tests that look for plain text or for changes. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The content of every file by its path, one character per byte. */
export function filesBelow(folder: string): ReadonlyMap<string, string> {
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true });
  const paths = entries
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));
  return new Map(paths.map((path) => [path, readFileSync(path, 'latin1')]));
}

/** The paths of the files in which `pattern` is found. */
export function filesMatching(folder: string, pattern: RegExp): string[] {
  return [...filesBelow(folder)].flatMap(([path, text]) => (pattern.test(text) ? [path] : []));
}
