/**
 * Keeps a copy of the build that a cluster was started with, so that a restarted process has the
 * same version, whatever is pulled, installed or built meanwhile.
 *
 * In a checkout, the copy is `dist/running/<n>`, locked by the supervisor that runs it. The next
 * supervisor takes the first unlocked folder, and copies again only if the build has changed.
 * Folders are reused because V8 reuses its compiled code only at the same path.
 *
 * For an installed package, the copy is `cluster/running` in the data directory. The package's own
 * folder would not do: npm replaces it on an update, and it may belong to another user. Each
 * upgrade makes a further copy, since processes of the previous build are still running.
 *
 * In both cases, the folder holds the copy as `build`, and a file `state` with the fingerprint of
 * the original.
 */
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { CommandError } from '../command-error.ts';
import { type Build, copyBuild, isInCheckout } from './copy-build.ts';
import { isExecutable } from '../processes/executables.ts';

const COPIES_MAX = 64;

/**
 * Keeps a copy of the build at `root`, and removes the copies left by earlier upgrades. `folder` is
 * the `cluster` folder of the data directory. If no copy can be made, prints a notice and
 * returns the build at `root` itself.
 */
export async function keepBuild(
  root: string,
  folder: string,
  notice: (line: string) => void,
): Promise<Build> {
  const from = { node: process.execPath, root };
  try {
    for (const name of upgradeCopiesIn(folder)) rmSync(join(folder, name), { recursive: true });
    return await ensureCopy(from, join(folder, 'running'));
  } catch (error) {
    const what = `anything ${isInCheckout(root) ? 'built' : 'installed'} while the cluster runs`;
    notice(`${what} changes its processes when they start again: ${String(error)}`);
    return from;
  }
}

/**
 * Keeps a copy of the build `from` for an upgrade. If the running build, `current`, is already a
 * copy of `from`, returns `current`. Rejects with `CommandError`.
 */
export async function keepNewerBuild(from: Build, current: Build, folder: string): Promise<Build> {
  try {
    if (textOf(join(current.root, '../state')) === fingerprintOf(from)) return current;
    return await ensureCopy(from, join(folder, `running-${upgradeCopiesIn(folder).length + 1}`));
  } catch (error) {
    throw new CommandError(
      `this version cannot be copied for the cluster, so nothing was changed: ${String(error)}`,
    );
  }
}

function upgradeCopiesIn(folder: string): readonly string[] {
  return existsSync(folder) ? readdirSync(folder).filter((name) => /^running-\d+$/.test(name)) : [];
}

/**
 * Copies the build unless an up-to-date copy exists, and returns the copy. `packageCopyDir` is the
 * destination if the build is an installed package, and is unused in a checkout.
 */
async function ensureCopy(from: Build, packageCopyDir: string): Promise<Build> {
  const copyDir = isInCheckout(from.root)
    ? await lockFreeDir(join(from.root, '../running'))
    : requireExecutableDir(packageCopyDir);
  const [buildDir, fingerprintFile] = [join(copyDir, 'build'), join(copyDir, 'state')];
  const fingerprint = fingerprintOf(from);
  if (textOf(fingerprintFile) !== fingerprint) {
    // Remove the fingerprint first and write it last, so that an interrupted copy never counts as
    // up to date.
    rmSync(fingerprintFile, { force: true });
    rmSync(buildDir, { recursive: true, force: true });
    copy(from, buildDir);
    writeFileSync(fingerprintFile, fingerprint);
  }
  return { node: from.node, root: buildDir };
}

/** Removes a partial copy on failure, because it would only waste space. */
function copy(from: Build, to: string): void {
  try {
    copyBuild(from, to);
  } catch (error) {
    rmSync(to, { recursive: true, force: true });
    throw error;
  }
}

/** Throws if addons cannot be loaded from `path`, as on a `noexec` mount. */
function requireExecutableDir(path: string): string {
  mkdirSync(path, { recursive: true });
  const probe = join(path, 'probe');
  writeFileSync(probe, '', { mode: 0o700 });
  const runsPrograms = isExecutable(probe);
  rmSync(probe);
  if (!runsPrograms) throw new Error(`no program can run in ${path} (noexec)`);
  return path;
}

async function lockFreeDir(folder: string): Promise<string> {
  const { acquireDirectoryLock, DirectoryInUseError } = await import('@kvstore/sqlite');
  for (let number = 1; number <= COPIES_MAX; number += 1) {
    const copyDir = join(folder, String(number));
    try {
      // The lock is held until the supervisor exits.
      acquireDirectoryLock(copyDir);
      return copyDir;
    } catch (error) {
      if (!(error instanceof DirectoryInUseError)) throw error;
    }
  }
  throw new Error(`${COPIES_MAX} clusters run from this checkout`);
}

/** Returns a fingerprint that changes with every build and every installation. */
function fingerprintOf({ node, root }: Build): string {
  const apps = readdirSync(join(root, 'dist'));
  return [node, ...apps.map((app) => join(root, 'dist', app, 'main.js'))]
    .map((file) => {
      const { size, mtimeMs, ino } = statSync(file, { throwIfNoEntry: false }) ?? {};
      return `${file} ${size} ${mtimeMs} ${ino}\n`;
    })
    .join('');
}

function textOf(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return undefined;
  }
}
