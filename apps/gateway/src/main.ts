/** A gateway process of a cluster, or a gateway thread of a node. */
import { isMainThread } from 'node:worker_threads';
import { prepareProgram } from '@kvstore/lifecycle/entry';

prepareProgram();
if (isMainThread) await import('./serve.ts');
else await import('./threads/serve-in-thread.ts');
