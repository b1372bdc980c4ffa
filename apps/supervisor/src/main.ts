/**
 * `kvstore cluster`, and in a checkout `npm run cluster`: the local cluster as separate processes.
 * Compiled code is kept in Node's cache, so that subcommands such as `status` start quickly.
 */
import { enableCompileCache } from 'node:module';

enableCompileCache();
await import('./serve.ts');
