import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../support/member.ts';

/** The text of every page of the documentation, by its path. */
export function readPages(): ReadonlyMap<string, string> {
  const patterns = [
    '{README,CONTRIBUTING}.md',
    'docs/**/*.md',
    '{clients/*,examples,examples/*}/README.md',
  ];
  const paths = globSync([...patterns, 'deploy/systemd/*.service'], { cwd: root });
  return new Map(paths.sort().map((path) => [path, readFileSync(join(root, path), 'utf8')]));
}
