/**
 * Lays out `dist/package`, which runs without the repository and npm: the bundles, the files that they read, and the
 * licences of what is in them. No file of an earlier build is overwritten, because running clusters hold hard links to them.
 */
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { build } from 'esbuild';
import { copyAddons } from '../apps/supervisor/src/kept-build/copy-build.ts';
import { bundleOptions, MODULES } from './bundle-options.mjs';
import { withCoverage } from './coverage/bundles.mjs';
import { IS_COVERAGE_RUN } from './coverage/compiled-code.mjs';
import { writePageFiles } from './page-files.mjs';
import { indexFiles } from './transform/direct-imports.ts';

// esbuild is a Go program: with fewer garbage collections it needs less time and more memory.
process.env['GOGC'] ??= '400';

/** Read at run time; the rest is in the bundles. */
const FILES = [
  'proto',
  'libs/platform/outbound/package.json',
  'libs/runtime/process/package.json',
  'node_modules/swagger-ui-dist/swagger-ui-bundle.js.LICENSE.txt',
  'node_modules/better-sqlite3/prebuilds',
  'node_modules/@platformatic/wasm-utils/dist/native.wasm',
];
/** Inputs that esbuild does not report. The lock file stands for all installed packages. */
const OTHER_INPUTS = [
  'node_modules/.package-lock.json',
  'tsconfig.base.json',
  'tsconfig.workspace.json',
  'scripts/build-package.mjs',
  'scripts/bundle-options.mjs',
  'scripts/coverage/bundles.mjs',
  'scripts/coverage/compiled-code.mjs',
  'scripts/page-files.mjs',
];
/** The texts for packages that name their licence, but have no file of it. */
const STANDARD_LICENCES = { MIT: 'scripts/licences/MIT.txt', 'Apache-2.0': 'LICENSE' };
/** The folder of the package that a module belongs to. */
const PACKAGE = /^.*node_modules\/(@[^/]+\/)?[^/]+/;

/**
 * Returns the files that the build depends on, relative to `root`.
 * @param {string} root
 */
export async function buildPackage(root) {
  mkdirSync(join(root, 'dist'), { recursive: true });
  const scratch = mkdtempSync(join(root, 'dist/building-'));
  try {
    const out = join(scratch, 'package');
    const [metafiles, pages] = await Promise.all([
      Promise.all(bundleOptions(root).map((each) => bundle(root, out, each))),
      writePageFiles(root, join(out, 'dist/console')),
    ]);
    const copied = FILES.flatMap((path) => filesAt(root, path));
    for (const path of copied.filter((each) => !each.includes('win32'))) {
      cpSync(join(root, path), join(out, path.replace('node_modules', MODULES)));
    }
    // For the container image. npm does not pack them, but installs those of the user's platform.
    copyAddons(join(root, 'package.json'), out);
    writeFileSync(join(out, 'package.json'), JSON.stringify({ type: 'module' }));
    writeFileSync(join(out, 'licences.txt'), licences(root, [...metafiles, pages]));
    publish(out, join(root, 'dist'));
    // For the test of what each thread loads.
    writeFileSync(join(root, 'dist/chunks.json'), JSON.stringify(packagesByChunk(metafiles[0])));
    const read = [...metafiles.flatMap(({ inputs }) => Object.keys(inputs)), ...copied];
    return [
      ...read.filter((path) => !/^(builtin|empty):|node_modules\//.test(path)),
      ...indexFiles(root),
      ...filesAt(root, 'scripts/transform'),
      ...OTHER_INPUTS,
    ];
  } finally {
    rmSync(scratch, { recursive: true });
  }
}

/**
 * Writes the same bundles to `out`, each beside its source map, but none of the console's.
 * @type {(root: string, out: string) => Promise<void>}
 */
export async function bundleWithSourceMaps(root, out) {
  for (const options of bundleOptions(root).filter(({ platform }) => platform === 'node'))
    await bundle(root, out, { ...options, sourcemap: 'external', sourcesContent: false });
}

/**
 * Writes the bundles of the services to `out`. `plugin` loads files before any other.
 * @type {(root: string, out: string, plugin: import('esbuild').Plugin) => Promise<void>}
 */
export async function bundleServicesWith(root, out, plugin) {
  const [services] = bundleOptions(root);
  await bundle(root, out, { ...services, plugins: [plugin, ...services.plugins] });
}

/** @type {(root: string, out: string, options: import('esbuild').BuildOptions) => Promise<import('esbuild').Metafile>} */
async function bundle(root, out, options) {
  const { metafile } = await build({
    absWorkingDir: root,
    outdir: out,
    bundle: true,
    metafile: true,
    conditions: ['kvstore-source', 'module'],
    legalComments: 'none',
    logLevel: 'warning',
    ...(IS_COVERAGE_RUN ? withCoverage(options) : options),
  });
  return metafile;
}

/** For each file of the services: the packages that have code in it, and our own folders, such as `libs/consensus/raft`. */
function packagesByChunk({ outputs }) {
  const nameOf = (path) =>
    PACKAGE.exec(path)?.[0].replace(/^.*node_modules\//, '') ?? folderOf(path);
  return Object.fromEntries(
    Object.entries(outputs).map(([file, { inputs }]) => [
      basename(file),
      [...new Set(Object.keys(inputs).map(nameOf))],
    ]),
  );
}

/** Each part of a feature counts as a folder of its own, such as `features/sinks/worker`. */
function folderOf(path) {
  if (/\/src\/etcd\/(?!options|apply\/)/.test(path)) return 'etcd port';
  if (/gateway\/src\/threads\/|\/(gateway-thread|join-threads|answer-ledger)\.ts$/.test(path))
    return 'gateway threads';
  const [, part] = /^libs\/features\/src\/(\w+\/\w+)/.exec(path) ?? [];
  return part === undefined ? path.split('/src/')[0] : `features/${part}`;
}

/** Replaces the package in `dist`, and links `dist/APP` to its programs. */
function publish(out, dist) {
  const apps = readdirSync(join(out, 'dist'));
  for (const name of ['package', ...apps])
    rmSync(join(dist, name), { recursive: true, force: true });
  renameSync(out, join(dist, 'package'));
  for (const app of apps) symlinkSync(`package/dist/${app}`, join(dist, app));
}

/** @type {(root: string, path: string) => string[]} */
function filesAt(root, path) {
  if (!statSync(join(root, path)).isDirectory()) return [path];
  return readdirSync(join(root, path)).flatMap((name) => filesAt(root, `${path}/${name}`));
}

/** Every licence asks for its text beside what it covers. */
function licences(root, metafiles) {
  const read = (path) => readFileSync(join(root, path), 'utf8');
  const outputs = metafiles.flatMap((metafile) => Object.values(metafile.outputs));
  const modules = outputs.flatMap(({ inputs }) => Object.keys(inputs));
  const folders = new Set([
    ...modules.flatMap((path) => PACKAGE.exec(path)?.[0] ?? []),
    // Swagger UI lists what it has bundled in a file of its own.
    'node_modules/swagger-ui-dist',
  ]);
  const sections = [...folders].sort().map((folder) => {
    const manifest = JSON.parse(read(`${folder}/package.json`));
    const { name, version, license } = manifest;
    const text = readdirSync(join(root, folder))
      .filter((file) => /^(licen[sc]e|notice)/i.test(file))
      .flatMap((file) => filesAt(root, `${folder}/${file}`))
      .map((file) => read(file).trim())
      .join('\n\n');
    return `${name} ${version} (${license})\n\n${text || standardLicence(manifest, read)}`;
  });
  return sections.join(`\n\n${'-'.repeat(80)}\n\n`);
}

function standardLicence({ name, license, author }, read) {
  const file = STANDARD_LICENCES[license];
  if (file === undefined) {
    throw new Error(`${name} has no licence file: add the text of ${license} to STANDARD_LICENCES`);
  }
  const [terms] = read(file).split('APPENDIX:');
  const authors = author?.name ?? author ?? `the authors of ${name}`;
  return `By ${authors}. The package has no licence file, so this is the standard text.\n\n${terms.trim()}`;
}
