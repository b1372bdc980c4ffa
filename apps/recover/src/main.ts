/** `kvstore recover` turns the data of one surviving node into a new single-node cluster. */
import { enableCompileCache } from 'node:module';

enableCompileCache();
await import('./serve.ts');
