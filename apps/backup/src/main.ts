/** The backup service of a cluster. */
import { prepareProgram } from '@kvstore/lifecycle/entry';

prepareProgram();
await import('./serve.ts');
