/** Loaded by `main.ts` after the compile cache is on, so that the large imports use it. */
import { flushCompileCache } from 'node:module';
import { FEATURE_OPTIONS } from '@kvstore/features/options';
import { runService } from '@kvstore/process';
import { startConsensus } from './start-consensus.ts';

await runService(FEATURE_OPTIONS, 'consensus', /* parts */ ['consensus'], async (context) => {
  await startConsensus(context);
  flushCompileCache();
});
