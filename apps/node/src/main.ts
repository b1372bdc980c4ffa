/** One node of a cluster in one process: gateway, storage and consensus. Both of its threads begin here. */
import { isMainThread } from 'node:worker_threads';
import { prepareProgram } from '@kvstore/lifecycle/entry';

prepareProgram();
if (isMainThread) {
  const { serve } = await import('./serve.ts');
  await serve(new URL(import.meta.url));
} else await import('./consensus-thread.ts');
