/** `kvstore COMMAND …`, the program of the installed package. */
import { prepareProgram } from '@kvstore/lifecycle/entry';

prepareProgram();
await import('./serve.ts');
