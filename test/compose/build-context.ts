/** The rules of `.dockerignore`, as far as ours uses them: the last pattern that matches a path or a parent decides. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

const AS_REGEXP: Readonly<Record<string, string>> = { '**/': '(.*/)?', '*': '[^/]*', '.': '\\.' };

const rules = readFileSync(join(import.meta.dirname, '../../.dockerignore'), 'utf8')
  .split('\n')
  .filter((line) => line !== '' && !line.startsWith('#'))
  .map((line) => {
    const source = line.replace(/^!/, '').replaceAll(/\*\*\/|[*.]/g, (part) => AS_REGEXP[part]!);
    return { includes: line.startsWith('!'), pattern: new RegExp(`^${source}(/|$)`) };
  });

/** `path` is relative to the repository. */
export function isInContext(path: string): boolean {
  return path === '' || (rules.findLast(({ pattern }) => pattern.test(path))?.includes ?? true);
}
