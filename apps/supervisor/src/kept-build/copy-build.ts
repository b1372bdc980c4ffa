/**
 * Copies a build: the KVStore package from which a cluster's processes run.
 * `scripts/build-package.mjs` defines the package's layout.
 *
 * The copy consists of hard links where possible, which take no space. A later build or install
 * cannot change the copy, because it creates new files instead of writing into the existing ones.
 */
import {
  copyFileSync,
  existsSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';

/** Packages with a binary for each platform, which npm installs beside ours. */
const ADDONS = ['snappy', 'lz4-napi'];

export interface Build {
  /** The Node.js executable that runs the build. */
  readonly node: string;
  /** The package root, which holds `dist/<app>/main.js` and all files that the processes read. */
  readonly root: string;
}

/** Detects a checkout by the list of inputs that `scripts/bundle.mjs` writes next to the package. */
export function isInCheckout(root: string): boolean {
  return existsSync(join(root, '../inputs.json'));
}

export function copyBuild({ root }: Build, to: string): void {
  linkAll(root, to);
  copyAddons(join(root, 'package.json'), to);
}

/**
 * Copies the native addons, as resolved from `importer`, into `to/node_modules`, with their
 * platform binaries.
 */
export function copyAddons(importer: string, to: string, names: readonly string[] = ADDONS): void {
  // List the `node_modules` folders that Node.js searches from `importer`. The package name does
  // not matter.
  const folders = createRequire(importer).resolve.paths('any-package') ?? [];
  for (const name of names) {
    const manifest = folders.map((folder) => join(folder, name, 'package.json')).find(existsSync);
    if (manifest === undefined) continue;
    const copy = join(to, 'node_modules', name);
    rmSync(copy, { recursive: true, force: true });
    linkAll(dirname(manifest), copy);
    const { optionalDependencies = {} } = JSON.parse(readFileSync(manifest, 'utf8')) as {
      optionalDependencies?: object;
    };
    // An addon's platform binaries are its optional dependencies. Those that are not installed are
    // skipped.
    copyAddons(realpathSync(manifest), to, Object.keys(optionalDependencies));
  }
}

/** Copies a file or folder with hard links. A file that cannot be linked is copied. */
function linkAll(from: string, to: string): void {
  if (statSync(from).isDirectory()) {
    for (const name of readdirSync(from)) linkAll(join(from, name), join(to, name));
    return;
  }
  mkdirSync(dirname(to), { recursive: true });
  try {
    linkSync(from, to);
  } catch {
    copyFileSync(from, to);
  }
}
