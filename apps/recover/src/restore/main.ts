/** `kvstore restore` builds the data directory of a new single-node cluster from a backup. */
import { prepareProgram } from '@kvstore/lifecycle/entry';

prepareProgram();
await import('./serve.ts');
