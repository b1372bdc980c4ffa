/**
 * npm runs this after `npm ci` and before it packs, on any system, and also on a Node.js that is too old.
 * The script links the pinned Node.js as `node_modules/.bin/node`, and builds the package if that is being packed.
 *
 * Why not the package `node`: it fails the whole installation where its version has no binary (ADR 7).
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const PINNED = '26.15.1';
const OLDEST = '26.10';

const root = fileURLToPath(new URL('..', import.meta.url));
const link = join(root, 'node_modules/.bin/node');
/** npm leaves a folder with a leading dot alone. */
const folder = join(root, 'node_modules/.node');
const machine = `${process.platform}-${process.arch}`;
const isPacked = Boolean(process.env['npm_package_resolved']);
const isInstalling = ['ci', 'install'].includes(process.env['npm_command'] ?? '');

// An installed package has nothing to build.
if (existsSync(join(root, 'scripts/guard.cjs'))) {
  const isDone = process.platform === 'win32' ? prepareClient() : prepareStore();
  process.exitCode = isDone ? 0 : 1;
}

function prepareStore() {
  if (!provideNode()) return false;
  if (isPacked) return run('npm', ['run', '-s', 'package']);
  if (isInstalling) tell('installed. Next: npm start (one node), npm run dev, or npm test.');
  return true;
}

function prepareClient() {
  tell('on Windows only kvstore/client works. Run the store in WSL 2, or with Docker Compose.');
  if (!isPacked) return true;
  return isRecent() ? run(process.execPath, ['scripts/build-library.mjs']) : refuseOldNode();
}

function provideNode() {
  if (versionOf(link) === `v${PINNED}` || install(PINNED, 'silent')) return true;
  if (!isRecent() && !install(`^${OLDEST}`, 'error')) return refuseOldNode();
  const used = versionOf(link) ?? `${process.version} from PATH`;
  tell(`npm gave no Node.js ${PINNED} that runs on ${machine}: using ${used}`);
  return true;
}

/** The package for a machine holds the program alone, without an install script. */
function install(version, logLevel) {
  const name = `node-${machine === 'darwin-arm64' ? 'bin-' : ''}${machine}`;
  const program = join(folder, 'node_modules', name, 'bin/node');
  const flags = ['--global=false', '--no-save', '--ignore-scripts', '--no-audit', '--no-fund'];
  const words = ['install', '--prefix', folder, ...flags, `--loglevel=${logLevel}`];
  if (!run('npm', [...words, `${name}@${version}`]) || versionOf(program) === undefined)
    return false;
  mkdirSync(dirname(link), { recursive: true });
  rmSync(link, { force: true });
  symlinkSync(relative(dirname(link), program), link);
  return true;
}

function isRecent() {
  return process.versions.node.localeCompare(OLDEST, 'en', { numeric: true }) >= 0;
}

function refuseOldNode() {
  tell(
    `needs Node.js ${OLDEST} or later, and this is ${process.version}. Install it from https://nodejs.org.`,
  );
  return false;
}

/** Undefined if the program is missing or does not run here, as on Alpine Linux. */
function versionOf(program) {
  const { status, stdout } = spawnSync(program, ['--version'], { encoding: 'utf8' });
  return status === 0 ? stdout.trim() : undefined;
}

/** Standard output is left to `npm pack`, which prints the name of its file there. */
function run(program, words) {
  return spawnSync(program, words, { cwd: root, stdio: ['ignore', 2, 2] }).status === 0;
}

function tell(text) {
  process.stderr.write(`kvstore: ${text}\n`);
}
