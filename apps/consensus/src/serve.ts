/** Loaded by `main.ts` after the compile cache is on, so that the large imports use it. */
import { flushCompileCache } from 'node:module';
import { runService } from '@kvstore/process';
import { startConsensus } from './start-consensus.ts';

await runService('consensus', ['consensus'], async (context) => {
  await startConsensus(context);
  flushCompileCache();
});
