/** `kvstore cluster`, and in a checkout `npm run cluster`: the local cluster as separate processes. */
import { prepareProgram } from '@kvstore/lifecycle/entry';

prepareProgram();
await import('./serve.ts');
