/**
 * npm runs this after `npm ci` and before it packs, on any system, and also on a Node.js that is too old.
 * It builds the package if that is being packed.
 */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const isPacked = Boolean(process.env['npm_package_resolved']);
const isInstalling = ['ci', 'install'].includes(process.env['npm_command'] ?? '');

// An installed package has nothing to build.
if (existsSync(join(root, 'scripts/guard.cjs'))) {
  await import('./check-node.cjs');
  const isDone = process.platform === 'win32' ? prepareClient() : prepareStore();
  process.exitCode = isDone ? 0 : 1;
}

function prepareStore() {
  if (isPacked) return run('npm', ['run', '-s', 'package']);
  if (isInstalling) tell('installed. Next: npm start (one node), npm run dev, or npm test.');
  return true;
}

function prepareClient() {
  tell('on Windows only kvstore/client works. Run the store in WSL 2, or with Docker Compose.');
  return !isPacked || run(process.execPath, ['scripts/build-library.mjs']);
}

/** Standard output is left to `npm pack`, which prints the name of its file there. */
function run(program, words) {
  return spawnSync(program, words, { cwd: root, stdio: ['ignore', 2, 2] }).status === 0;
}

function tell(text) {
  process.stderr.write(`kvstore: ${text}\n`);
}
