/**
 * Runs the storage process. `main.ts` loads this module after enabling the compile cache, so that
 * the large imports are cached.
 */
import { flushCompileCache } from 'node:module';
import { FEATURE_OPTIONS } from '@kvstore/features/options';
import { runService } from '@kvstore/process';
import { startStorage } from './start-storage.ts';

await runService(FEATURE_OPTIONS, 'storage', /* parts */ ['storage'], async (context) => {
  await startStorage(context);
  flushCompileCache();
});
