/** `build-example.mjs FOLDER` bundles the NestJS consumer of docker-compose.yml into one file: the image has no node_modules. */
import { join, resolve } from 'node:path';
import { build } from 'esbuild';
import { FOR_NODE } from './bundle-options.mjs';

await build({
  ...FOR_NODE,
  absWorkingDir: join(import.meta.dirname, '..'),
  entryPoints: ['clients/typescript/examples/nest-consumer.ts'],
  outfile: resolve(String(process.argv[2]), 'nest-consumer.mjs'),
  bundle: true,
  keepNames: true,
  // Node.js prints the line of an uncaught error.
  lineLimit: 200,
  conditions: ['kvstore-source'],
  logLevel: 'warning',
  tsconfigRaw: { compilerOptions: { experimentalDecorators: true } },
});
