/** `kvstore recover` turns the data of one surviving node into a new single-node cluster. */
import { prepareProgram } from '@kvstore/lifecycle/entry';

prepareProgram();
await import('./serve.ts');
