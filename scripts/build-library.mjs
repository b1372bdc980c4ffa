/**
 * Builds the client for packing; `npm start` does not need it.
 *
 *   node scripts/build-library.mjs           dist/library: `kvstore/client` and `kvstore/testing`
 *   node scripts/build-library.mjs client    clients/typescript/dist/commonjs: what `require` gets of `@kvstore/client`
 *
 * Every module is CommonJS, which Jest loads without configuration. In `dist/library` each entry point is also an ES module
 * that imports the CommonJS ones, so `import` and `require` share one `KvClient` and one `KvError`.
 */
import { execFileSync } from 'node:child_process';
import { copyFileSync, globSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';

const root = join(import.meta.dirname, '..');
const client = join(root, 'clients/typescript');
const isClientAlone = process.argv[2] === 'client';
const out = isClientAlone ? join(client, 'dist/commonjs') : join(root, 'dist/library');

rmSync(out, { recursive: true, force: true });
const project = ['--project', join(client, 'tsconfig.library.json'), '--outDir', out];
// Why not `.bin/tsc`: Windows cannot execute it.
const tsc = join(root, 'node_modules/@typescript/native/bin/tsc');
execFileSync(process.execPath, [tsc, ...project], { stdio: ['ignore', 2, 2] });
const manifest = {
  type: 'commonjs',
  sideEffects: false,
  browser: {
    './src/http/dispatcher/dispatcher-wire.js': './src/http/dispatcher/no-dispatcher.js',
    './src/http/dispatcher/http2-sessions.js': './src/http/dispatcher/no-dispatcher.js',
    './src/http/system-errors/diagnosis.js': './src/http/system-errors/no-diagnosis.js',
  },
};
writeFileSync(join(out, 'package.json'), `${JSON.stringify(manifest, undefined, 2)}\n`);
await compile(globSync('{src,testing}/**/*.ts', { cwd: client }), {
  format: 'cjs',
  // Jest runs `import()` only with an experimental flag.
  supported: { 'dynamic-import': false },
  define: { 'import.meta.dirname': '__dirname' },
});

if (isClientAlone) {
  rmSync(join(out, 'testing'), { recursive: true });
} else {
  const entries = globSync('{src/index,src/adapters/*,testing/*}.ts', { cwd: client });
  await compile(entries, { format: 'esm', outExtension: { '.js': '.mjs' } });
  for (const entry of entries) {
    const base = join(out, entry.replace(/\.ts$/, ''));
    copyFileSync(`${base}.d.ts`, `${base}.d.mts`);
  }
}

/** @type {(entryPoints: string[], options: import('esbuild').BuildOptions) => Promise<void>} */
async function compile(entryPoints, options) {
  const { metafile } = await build({
    absWorkingDir: client,
    entryPoints,
    outbase: '.',
    outdir: out,
    metafile: true,
    platform: 'node',
    target: 'es2024',
    logLevel: 'warning',
    ...options,
  });
  for (const file of Object.keys(metafile.outputs).map((path) => join(client, path))) {
    writeFileSync(file, readFileSync(file, 'utf8').replaceAll(/("\.\.?\/[^"]+)\.ts"/g, '$1.js"'));
  }
}
