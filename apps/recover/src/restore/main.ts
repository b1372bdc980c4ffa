/** `kvstore restore`: a backup becomes the data directory of a new cluster of one node. */
import { enableCompileCache } from 'node:module';

enableCompileCache();
await import('./serve.ts');
