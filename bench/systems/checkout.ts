/** A version of KVStore that can run: a checkout that exists, or a commit that is exported into one. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, globSync, mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { UsageError } from '../options.ts';
import { progress } from '../report/table.ts';

export const THIS_CHECKOUT = join(import.meta.dirname, '../..');

/** `version`: a built checkout, which is used as it is, or a commit, which is built in `scratch`. */
export function builtCheckout(version: string, scratch: string): string {
  return existsSync(join(version, 'dist/package')) ? resolve(version) : exported(version, scratch);
}

/** Exports only the TypeScript client of a commit, and returns its entry file. */
export function exportClient(commit: string, directory: string): string {
  if (!isCommit(commit)) throw new UsageError(`"${commit}" is not a commit of this checkout`);
  extract(commit, join(directory, 'client'), 'clients/typescript/src');
  return join(directory, 'client/clients/typescript/src/index.ts');
}

function exported(commit: string, directory: string): string {
  if (!isCommit(commit)) {
    throw new UsageError(
      `"${commit}" is neither a built checkout (npm run bundle) nor a commit of this one`,
    );
  }
  progress(`building ${commit}`);
  extract(commit, directory);
  // Hard-links the packages if the lockfile and the file system are the same. Links to workspaces
  // are relative.
  const cwd = THIS_CHECKOUT;
  const packages = globSync('{.,apps/*,clients/*,libs/*,libs/*/*}/node_modules', { cwd });
  const isLinked =
    git('diff', '--quiet', commit, '--', 'package-lock.json') &&
    spawnSync('cp', ['-al', '--parents', ...packages, directory], { cwd }).status === 0;
  if (!isLinked) run(directory, 'npm', 'ci');
  run(directory, process.execPath, 'scripts/bundle.mjs');
  return directory;
}

function isCommit(name: string): boolean {
  return git('rev-parse', '--verify', '--end-of-options', `${name}^{commit}`);
}

function extract(commit: string, directory: string, ...paths: readonly string[]): void {
  mkdirSync(directory, { recursive: true });
  const archive = `${directory}.tar`;
  run(THIS_CHECKOUT, 'git', 'archive', '--output', archive, commit, ...paths);
  run(directory, 'tar', '-xf', archive);
}

/** Returns whether the git command succeeds. */
function git(...args: readonly string[]): boolean {
  return spawnSync('git', args, { cwd: THIS_CHECKOUT }).status === 0;
}

/** Standard output is reserved for the report. */
function run(cwd: string, command: string, ...args: readonly string[]): void {
  execFileSync(command, args, { cwd, stdio: ['ignore', process.stderr, process.stderr] });
}
