/**
 * How esbuild bundles the sources (ADR 19). The services and their threads are one graph, split into chunks: each module is
 * in one chunk, and a process loads only the chunks that it imports.
 *
 * Invariants
 *   1. Chunks are evaluated in the order of their imports, and in no other promised order. So a module that needs
 *      `reflect-metadata` imports it; `adaptModules` adds the import that packages leave to their users.
 *   2. A module keeps its path (`import.meta.url`, `__dirname`), so it finds its files in the package as it does in the sources.
 *   3. `import()` of a CommonJS module has its named exports, as it has in Node.js.
 *   4. Classes and functions may be renamed (`Foo2`, `_Foo`), except in the modules that match `NEEDS_NAMES`.
 */
import { appendFileSync, readFileSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { transform } from 'esbuild';
import { sourceTransform } from './transform/source-transform.ts';

/** What `node_modules` is called in the package: npm packs no folder of that name. */
export const MODULES = 'modules';

const SERVICES = [
  'consensus',
  'storage',
  'gateway',
  'standalone',
  'node',
  'backup',
  'recover',
  'supervisor',
  'operator',
];

const EXTERNAL = [
  // Nest looks for these, and accepts that they are not installed.
  '@apollo/subgraph',
  '@fastify/multipart',
  '@fastify/static',
  '@fastify/view',
  '@nats-io/transport-node',
  '@nestjs/platform-express',
  '@nestjs/websockets',
  'amqp-connection-manager',
  'amqplib',
  'class-transformer',
  'class-validator',
  'ioredis',
  'kafkajs',
  'mqtt',
  'ts-morph',
];

/** @type {(root: string) => import('esbuild').BuildOptions[]} */
export const bundleOptions = (root) => [
  {
    ...FOR_NODE,
    entryPoints: {
      ...Object.fromEntries(SERVICES.map((app) => [`dist/${app}/main`, `apps/${app}/src/main.ts`])),
      'dist/restore/main': 'apps/recover/src/restore/main.ts',
      'dist/tracing/export-thread': 'libs/platform/tracing/src/export-thread.ts',
      'libs/gateway/audit/src/chain-worker': 'libs/gateway/audit/src/chain-worker.ts',
      'libs/features/src/schemas/worker/main': 'libs/features/src/schemas/worker/main.ts',
      'libs/storage/sqlite/src/segment-worker': 'libs/storage/sqlite/src/segment-worker.ts',
    },
    splitting: true,
    // Not below `dist`: a supervisor of 540eda48 copies only the folders that it knows there, but everything beside it.
    chunkNames: `${MODULES}/kvstore/[name]-[hash]`,
    plugins: [
      adaptModules(root),
      lazyBuiltins(/^(node:)?https?$/),
      TELEMETRY_AS_COMMON_JS,
      WITHOUT_UNUSED,
      namedExports(root),
    ],
  },
  // The client is one small file of its own, in which all built-in modules are lazy: a command is done at once.
  {
    ...FOR_NODE,
    entryPoints: {
      'dist/cli/main': 'apps/cli/src/main.ts',
      'dist/cli/serve': 'apps/cli/src/serve.ts',
    },
    plugins: [adaptModules(root), lazyBuiltins(/^node:/), WITHOUT_UNUSED, SERVE_AS_FILE],
  },
  {
    entryPoints: {
      'dist/console/console': 'apps/console/src/main.tsx',
      'dist/console/editor': 'apps/console/src/editor/main.ts',
      'dist/console/plot': 'apps/console/src/plots/plot-main.ts',
    },
    // The console is one file, so it has no chunk for the client's `transact`, `queue`, `once`, `elect` and `config`, and cannot call them.
    external: ['*/on-demand.ts'],
    plugins: [WITHOUT_UNUSED_CALLS],
    target: 'es2023',
    minify: true,
  },
];

/**
 * The console uses no watches, views, collections or updates, but a bundler cannot drop the unused method of a class.
 * @type {import('esbuild').Plugin}
 */
const WITHOUT_UNUSED_CALLS = {
  name: 'without-unused-calls',
  setup(build) {
    build.onLoad({ filter: /[\\/]live[\\/]live-data\.ts$/ }, () => ({
      contents: `function refuse() { throw new Error('the console has no watches or views'); }
        export { refuse as openWatch, refuse as openView, refuse as viewScopeOf };`,
    }));
    build.onLoad({ filter: /[\\/]collections[\\/]collection\.ts$/ }, () => ({
      contents: `export class Collection { constructor() { throw new Error('the console has no collections'); } }`,
    }));
    build.onLoad({ filter: /[\\/]typescript[\\/]src[\\/]keys[\\/]update\.ts$/ }, () => ({
      contents: `export function update() { throw new Error('the console has no updates'); }`,
    }));
  },
};

/** @type {import('esbuild').BuildOptions} */
export const FOR_NODE = {
  format: 'esm',
  platform: 'node',
  target: 'node26',
  // Why not identifiers: stack traces would be useless.
  minifyWhitespace: true,
  minifySyntax: true,
  external: EXTERNAL,
  // Packages leave out their checks for development.
  define: { 'process.env.NODE_ENV': '"production"' },
  // Every chunk is two folders below the root of the package.
  banner: {
    js: `const require = process.getBuiltinModule('module').createRequire(import.meta.url);
const kvUrl = (path) => new URL('../../' + path, import.meta.url).href;
const kvPath = (path) => require('url').fileURLToPath(kvUrl(path));`,
  },
};

/**
 * Modules of packages whose classes are recognized by `constructor.name`: errors, and the `Sequence` of ASN.1. Also those
 * that read `SomeClass.name`, as Nest does for the context of its log lines. Why not `keepNames` for all:
 * it calls `Object.defineProperty` each time a closure is created.
 */
const NEEDS_NAMES = /\bclass (\w+ extends [\w.]*(Error|Exception)|Sequence)\b|\b[A-Z]\w+\.name\b/;

/** esbuild does not follow a `require` that a module makes for itself, and the package has no `node_modules` to find there. */
const OWN_REQUIRE = 'const require = createRequire(import.meta.url);';
const NEEDS_BUNDLED_REQUIRE = /kafka\/dist\/protocol\/murmur2\.js$/;

const USES_METADATA = /\bReflect\.((define|get|has|delete)(Own)?Metadata|metadata\b)/;

/** @type {(root: string) => import('esbuild').Plugin} */
const adaptModules = (root) => ({
  name: 'adapt-modules',
  setup(bundler) {
    const polyfill = join(root, 'node_modules/reflect-metadata/Reflect.js');
    const transformSource = sourceTransform(root);
    bundler.onLoad({ filter: /\.[cm]?[jt]s$/ }, async ({ path }) => {
      // An entry point is a file of the package, and has a true path.
      if (/apps\/[^/]+\/src\/main\.ts$/.test(path) || path === polyfill) return undefined;
      const source = readFileSync(path, 'utf8');
      if (!relative(root, path).includes('node_modules')) {
        return { contents: transformSource(relative(root, path), source), loader: 'default' };
      }
      const place = relative(root, path)
        .replace(/^node_modules/, MODULES)
        .replace(/\.ts$/, '.js');
      const [file, folder] = [place, dirname(place)].map((each) => JSON.stringify(each));
      let contents = NEEDS_BUNDLED_REQUIRE.test(place) ? source.replace(OWN_REQUIRE, '') : source;
      contents = contents.replaceAll('import.meta.url', `kvUrl(${file})`);
      if (/\b__(dirname|filename)\b/.test(source)) {
        contents = `var __filename = kvPath(${file}), __dirname = kvPath(${folder});${contents}`;
      }
      if (USES_METADATA.test(source)) {
        const name = JSON.stringify(polyfill);
        const isEsModule = /^(import|export) /m.test(source);
        contents = `${isEsModule ? `import ${name}` : `require(${name})`};${contents}`;
      }
      if (NEEDS_NAMES.test(source)) {
        contents = (await transform(contents, { keepNames: true })).code;
      }
      if (contents === source) return undefined;
      // A directive counts only at the beginning.
      if (/^\s*['"]use strict/.test(source)) contents = `'use strict';${contents}`;
      return { contents, loader: 'default' };
    });
  },
});

/**
 * Why: esbuild gives the chunk of a CommonJS module only a default export. With `then`, the chunk chooses what `import()`
 * resolves to.
 * @type {(root: string) => import('esbuild').Plugin}
 */
const namedExports = (root) => ({
  name: 'named-exports',
  setup: (bundler) =>
    bundler.onEnd(({ metafile }) => {
      for (const [file, { entryPoint }] of Object.entries(metafile?.outputs ?? {})) {
        if (metafile.inputs[entryPoint]?.format !== 'cjs') continue;
        const code = `import kvExports from './${basename(file)}';
export const then = (resolve) => resolve(Object.create(kvExports, { default: { value: kvExports } }));`;
        appendFileSync(join(root, file), code);
      }
    }),
});

/**
 * Why: importing a built-in module loads every one of its exports, with `http` and `https` a whole client.
 * @type {(filter: RegExp) => import('esbuild').Plugin}
 */
const lazyBuiltins = (filter) => ({
  name: 'lazy-builtins',
  setup(bundler) {
    bundler.onResolve({ filter }, ({ path }) => ({ path, namespace: 'builtin' }));
    bundler.onLoad({ filter: /./, namespace: 'builtin' }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule(${JSON.stringify(path)});`,
    }));
  },
});

/**
 * Why: as ES modules, OpenTelemetry's packages load gRPC by a `require` of their own, which no bundler follows.
 * @type {import('esbuild').Plugin}
 */
const TELEMETRY_AS_COMMON_JS = {
  name: 'telemetry-as-common-js',
  setup: (bundler) =>
    bundler.onResolve({ filter: /^@opentelemetry\// }, ({ path, kind, resolveDir, importer }) =>
      kind === 'import-statement' && /libs\/platform\/tracing\/src\/[^/]+$/.test(importer)
        ? bundler.resolve(path, { kind: 'require-call', resolveDir })
        : undefined,
    ),
};

/**
 * What packages load at once for features that we do not use: what is imported, and by which module. Each would cost a process
 * start time and memory. An import that only adds to the size of the package does not belong here.
 */
const UNUSED = [
  // The drivers for 17 databases are half of TypeORM.
  [/^\.\/(?!better-sqlite3)[\w-]+\/\w+Driver$/, 'typeorm/driver/DriverFactory.js'],
  // Formatted SQL in logs.
  [/^@sqltools\/formatter$/, 'typeorm/platform/PlatformTools.js'],
  // Kafka's schema registry.
  [/^avsc$/, 'registries/confluent-schema-registry.js'],
  // The generated classes for all of Kubernetes' API, and their HTTP client.
  [/^(\.\/gen\/index\.js|undici)$/, 'client-node/dist/config.js'],
];

/** @type {import('esbuild').Plugin} */
const WITHOUT_UNUSED = {
  name: 'without-unused',
  setup(bundler) {
    // Go's patterns have no lookahead.
    const filter = new RegExp(
      UNUSED.map(([name]) => name.source.replace(/\(\?!.*?\)/, '')).join('|'),
    );
    bundler.onResolve({ filter }, ({ path, importer }) =>
      UNUSED.some(([name, by]) => importer.includes(by) && name.test(path))
        ? { path: 'unused', namespace: 'empty' }
        : undefined,
    );
    bundler.onLoad({ filter: /./, namespace: 'empty' }, () => ({
      contents: 'module.exports = {};',
    }));
  },
};

/**
 * Why: `main.js` turns on the compile cache, which applies only to the files that are loaded after it.
 * @type {import('esbuild').Plugin}
 */
const SERVE_AS_FILE = {
  name: 'serve-as-file',
  setup: (bundler) =>
    bundler.onResolve({ filter: /^\.\/serve\.ts$/ }, () => ({
      path: './serve.js',
      external: true,
    })),
};
