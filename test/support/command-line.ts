/** Runs `kvstore` from the built files. `runInstalled` runs that of the installed package. */
import { execFile, type ExecFileOptions, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { root } from './member.ts';

export const CLI_MAIN = join(root, 'dist/cli/main.js');

/** Rejects if the command fails. The error has its `code`, `stdout` and `stderr`. */
export function runCli(
  words: readonly string[],
  options: Pick<ExecFileOptions, 'cwd' | 'env' | 'maxBuffer'> = {},
): Promise<{ readonly stdout: string; readonly stderr: string }> {
  return promisify(execFile)(process.execPath, [CLI_MAIN, ...words], options);
}

/** Runs a command against `rest`, and resolves even if it fails. The output has both stdout and stderr. */
export function kvstore(
  rest: string,
  ...words: readonly string[]
): Promise<{ readonly code: unknown; readonly output: string }> {
  const env = { PATH: process.env['PATH'], KVSTORE_ENDPOINTS: rest };
  return new Promise((resolve) => {
    execFile(process.execPath, [CLI_MAIN, ...words], { env }, (error, out, notices) =>
      resolve({ code: error?.code ?? 0, output: out + notices }),
    );
  });
}

/** Runs `kvstore backup …`, and returns the JSON lines that it prints. */
export function backupCommand<Row>(
  { rest }: { readonly rest: string },
  ...words: readonly string[]
) {
  const all = [CLI_MAIN, 'backup', ...words, '--endpoints', rest, '-o', 'json'];
  const { status, stdout, stderr } = spawnSync(process.execPath, all, { encoding: 'utf8' });
  const lines = stdout.split('\n').filter(Boolean);
  return { status, stderr, rows: lines.map((line) => JSON.parse(line) as Row) };
}
