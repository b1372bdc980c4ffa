/** `npm start`: one durable node. */
import { prepareProgram } from '@kvstore/lifecycle/entry';

prepareProgram();
await import('./serve.ts');
