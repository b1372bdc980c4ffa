/**
 * `node scripts/package.mjs APP…` lays out in `dist/package` what runs without this repository, `node_modules` and npm:
 * the bundles of `cli` and of these apps, and the files that they look for, each at its place beside them. `npm pack`
 * packs it, the container image runs it.
 */
import {
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';

const root = join(import.meta.dirname, '..');
const out = join(root, 'dist/package');
/** npm packs no folder called node_modules. */
const MODULES = 'modules';
const DRIVER = 'better-sqlite3';
const DRIVER_ENTRY = `${MODULES}/${DRIVER}/lib/index.js`;

/** Read while it runs; the rest is in the bundles. */
const FILES = [
  'proto',
  'node_modules/swagger-ui-dist/swagger-ui-bundle.js',
  'node_modules/swagger-ui-dist/swagger-ui-bundle.js.LICENSE.txt',
  'node_modules/swagger-ui-dist/swagger-ui.css',
  `node_modules/${DRIVER}/package.json`,
  `node_modules/${DRIVER}/lib`,
  `node_modules/${DRIVER}/prebuilds`,
];

const read = (path) => readFileSync(join(root, path), 'utf8');
const json = (path) => JSON.parse(read(path));

function write(path, text) {
  mkdirSync(join(out, path, '..'), { recursive: true });
  writeFileSync(join(out, path), text);
}

function copyBundle(app) {
  for (const file of readdirSync(join(root, 'dist', app))) {
    if (!/[.](js|css)$/.test(file)) continue;
    const text = read(`dist/${app}/${file}`)
      .replaceAll('"../../node_modules/', `"../../${MODULES}/`)
      .replaceAll(`from"${DRIVER}"`, `from"../../${DRIVER_ENTRY}"`);
    write(`dist/${app}/${file}`, text);
  }
}

/** The thread that writes segments is started from a file of its own. */
const bundleWorker = () =>
  build({
    entryPoints: [join(root, 'libs/sqlite/dist/segment-worker.js')],
    outfile: join(out, 'libs/sqlite/dist/segment-worker.js'),
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'node24',
    keepNames: true,
    minifyWhitespace: true,
    plugins: [
      {
        name: 'driver',
        setup: (bundler) =>
          bundler.onResolve({ filter: new RegExp(`^${DRIVER}$`) }, () => ({
            path: `../../../${DRIVER_ENTRY}`,
            external: true,
          })),
      },
    ],
    logLevel: 'warning',
  });

/** Of a file, or of all files in a folder. */
function textsAt(path) {
  if (!statSync(join(root, path)).isDirectory()) return [read(path).trim()];
  return readdirSync(join(root, path)).flatMap((name) => textsAt(`${path}/${name}`));
}

/** Every licence asks for its text beside what it covers. */
function licences(apps) {
  const packages = new Set(apps.flatMap((app) => json(`dist/${app}/packages.json`)));
  packages.add(`node_modules/${DRIVER}`);
  const texts = [...packages].sort().map((folder) => {
    const { name, version, license } = json(`${folder}/package.json`);
    const own = readdirSync(join(root, folder))
      .filter((file) => /^(licen[sc]e|notice)/i.test(file))
      .flatMap((file) => textsAt(`${folder}/${file}`));
    return [`${name} ${version} (${license})`, ...own].join('\n\n');
  });
  return texts.join(`\n\n${'-'.repeat(80)}\n\n`);
}

const apps = ['cli', 'console', 'tracing', ...process.argv.slice(2)];
rmSync(out, { recursive: true, force: true });
apps.forEach(copyBundle);
await bundleWorker();
for (const path of FILES) {
  cpSync(join(root, path), join(out, path.replace('node_modules', MODULES)), {
    recursive: true,
    filter: (file) => !file.includes('win32'),
  });
}
const { version } = json('libs/process/package.json');
write('libs/process/package.json', JSON.stringify({ version }));
write('package.json', JSON.stringify({ type: 'module' }));
write('licences.txt', licences(apps));
