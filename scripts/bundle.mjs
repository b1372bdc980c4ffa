/**
 * `node scripts/bundle.mjs APP…` puts the two thousand modules of a service into one file, `dist/APP/serve.js`: finding,
 * reading and linking them one by one is half of what a process does until it serves. A thread of its own begins with
 * another such file, `…-thread.js`. Does nothing for an app whose file is newer than everything compiled and installed.
 * `main.js` stands beside it as it is: it turns the compile cache on for what it imports. `packages.json` names the
 * packages in it.
 *
 * An app with a gateway brings two more: `dist/console`, for browsers, and `dist/tracing`, which only a process with traces reads.
 *
 * Modules keep the place that they came from (`import.meta.url`, `__dirname`): they find their files beside it. Why no
 * chunks that apps share: esbuild does not keep the order in which their modules are evaluated.
 *
 * Every start runs this: plain JavaScript, and nothing loaded before there is something to do.
 */
import {
  copyFileSync,
  existsSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, relative } from 'node:path';

const root = join(import.meta.dirname, '..');

const EXTERNAL = [
  // Loads a compiled addon from its own folder.
  'better-sqlite3',
  // Nest looks for these, and takes it when they are not installed.
  '@apollo/subgraph',
  '@fastify/multipart',
  '@fastify/view',
  '@mercuriusjs/federation',
  '@mercuriusjs/gateway',
  '@nats-io/transport-node',
  '@nestjs/platform-express',
  '@nestjs/websockets',
  'amqp-connection-manager',
  'class-transformer',
  'class-validator',
  'ioredis',
  'kafkajs',
  'mqtt',
  'ts-morph',
];

/** The folder of the package that a module belongs to. */
const PACKAGE = /^.*node_modules\/(@[^/]+\/)?[^/]+/;

/** What a module of the bundle sees in place of what it would have had by itself. */
const PRELUDE = `import { createRequire as kvCreateRequire } from 'node:module';
import { fileURLToPath as kvPath } from 'node:url';
const require = kvCreateRequire(import.meta.url);
const kvFile = (path) => kvPath(new URL(path, import.meta.url));
`;

/**
 * Why: importing a module of Node.js loads every one of its exports, with `http` and `https` a whole client. A command that is
 * done at once needs few of any.
 * @type {(app: string) => RegExp}
 */
const lazyIn = (app) => (app === 'cli' ? /^node:/ : /^(node:)?https?$/);

/** @type {(out: string, lazy: RegExp) => import('esbuild').Plugin} */
const placesIn = (out, lazy) => ({
  name: 'places',
  setup(bundler) {
    bundler.onResolve({ filter: lazy }, ({ path }) => ({
      path,
      namespace: 'builtin',
    }));
    bundler.onLoad({ filter: /./, namespace: 'builtin' }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule(${JSON.stringify(path)});`,
    }));
    bundler.onLoad({ filter: /\.[cm]?js$/ }, ({ path }) => {
      const place = JSON.stringify(relative(out, path));
      const folder = JSON.stringify(relative(out, dirname(path)));
      const source = readFileSync(path, 'utf8');
      const contents = source.replaceAll(
        'import.meta.url',
        `new URL(${place}, import.meta.url).href`,
      );
      if (!/\b__(dirname|filename)\b/.test(source)) return { contents };
      const own = `var __filename = kvFile(${place}), __dirname = kvFile(${folder});`;
      return { contents: own + contents };
    });
  },
});

/**
 * Why: as ES modules, OpenTelemetry's packages load gRPC by a `require` of their own, which no bundler follows.
 * @type {import('esbuild').Plugin}
 */
const AS_COMMON_JS = {
  name: 'as-common-js',
  setup: (bundler) =>
    bundler.onResolve({ filter: /^@opentelemetry\// }, ({ path, kind, resolveDir }) =>
      kind === 'require-call'
        ? undefined
        : bundler.resolve(path, { kind: 'require-call', resolveDir }),
    ),
};

/** @param {string} app */
async function bundle(app) {
  const { build } = await import('esbuild');
  const from = join(root, app === 'tracing' ? 'libs' : 'apps', app, 'dist');
  const out = join(root, 'dist', app);
  const { metafile } = await build({
    ...{ metafile: true, absWorkingDir: root, outdir: out, bundle: true },
    ...{ legalComments: 'none', logLevel: 'warning' },
    ...(app === 'console' ? FOR_BROWSERS : forNode(app, from, out)),
  });
  const used = Object.values(metafile.outputs).flatMap(({ inputs }) => Object.keys(inputs));
  const packages = used.flatMap((path) => PACKAGE.exec(path)?.[0] ?? []);
  if (existsSync(join(from, 'main.js'))) copyFileSync(join(from, 'main.js'), join(out, 'main.js'));
  writeFileSync(join(out, 'packages.json'), JSON.stringify([...new Set(packages)].sort()));
}

/** @type {import('esbuild').BuildOptions} */
const FOR_BROWSERS = {
  entryPoints: { console: 'apps/console/src/main.tsx' },
  conditions: ['kvstore-source'],
  target: 'es2023',
  minify: true,
};

/** @type {(app: string, from: string, out: string) => import('esbuild').BuildOptions} */
function forNode(app, from, out) {
  return {
    entryPoints: readdirSync(from)
      .filter((file) => file === 'serve.js' || file.endsWith('-thread.js'))
      .map((file) => join(from, file)),
    format: 'esm',
    platform: 'node',
    target: 'node24',
    keepNames: true,
    // Why not identifiers: stack traces would tell nothing.
    minifyWhitespace: true,
    minifySyntax: true,
    external: EXTERNAL,
    plugins: [placesIn(out, lazyIn(app)), ...(app === 'tracing' ? [AS_COMMON_JS] : [])],
    banner: { js: PRELUDE },
  };
}

/** @param {string} file */
const madeMs = (file) => statSync(join(root, file), { throwIfNoEntry: false })?.mtimeMs ?? 0;

const parts = ['libs', 'apps', 'clients'].flatMap((kind) =>
  readdirSync(join(root, kind)).map((part) => `${kind}/${part}/dist/.tsbuildinfo`),
);
const newestMs = Math.max(
  ...[
    ...parts,
    'apps/console/src/console.css',
    'node_modules/.package-lock.json',
    'scripts/bundle.mjs',
  ].map(madeMs),
);
const asked = process.argv.slice(2);
const hasGateway = asked.some((app) => ['gateway', 'node', 'standalone'].includes(app));
const apps = hasGateway ? [...asked, 'console', 'tracing'] : asked;
const stale = apps.filter((app) => madeMs(`dist/${app}/packages.json`) <= newestMs);
await Promise.all(stale.map(bundle));
