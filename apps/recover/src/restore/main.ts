/** `kvstore restore` builds the data directory of a new single-node cluster from a backup. */
import { enableCompileCache } from 'node:module';

enableCompileCache();
await import('./serve.ts');
