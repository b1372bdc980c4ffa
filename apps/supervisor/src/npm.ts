/**
 * The entry point of `npm run cluster`. It builds before a cluster is started or upgraded, and only
 * then: any other command leaves the checkout as it is.
 */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { prepareProgram } from '@kvstore/lifecycle/entry';

prepareProgram();
const { parseCommand } = await import('./cli/arguments.ts');

function needsBuild(): boolean {
  try {
    return ['run', 'upgrade'].includes(parseCommand(process.argv.slice(2), process.env).kind);
  } catch {
    // The command itself reports the usage error, which needs no build.
    return false;
  }
}

/** Exits the process if the build fails. The bundler has already printed the cause. */
function build(): void {
  const bundle = join(import.meta.dirname, '../../../scripts/bundle.mjs');
  const { status, error } = spawnSync(process.execPath, [bundle], { stdio: 'inherit' });
  if (error !== undefined) process.stderr.write(`kvstore: ${error.message}\n`);
  if (status !== 0) process.exit(status ?? 1);
}

if (needsBuild()) build();
await import('./main.ts');
