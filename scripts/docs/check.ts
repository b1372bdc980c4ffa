/** Checks every Markdown page of the checkout, as a part of `npm run check`. */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { findProblems } from './problems.ts';

const root = join(import.meta.dirname, '../..');
const list = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
const files = execFileSync('git', list, { cwd: root, encoding: 'utf8' })
  .split('\0')
  .filter((file) => file !== '' && existsSync(join(root, file)));

for (const problem of await findProblems(root, files)) {
  console.error(problem);
  process.exitCode = 1;
}
