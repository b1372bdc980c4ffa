/**
 * Runs the gateway process. `main.ts` loads this module after enabling the compile cache, so that
 * the large imports are cached.
 */
import { flushCompileCache } from 'node:module';
import { FEATURE_OPTIONS } from '@kvstore/features/options';
import { runService } from '@kvstore/process';
import { startGateway } from './start-gateway.ts';

await runService(FEATURE_OPTIONS, 'gateway', /* parts */ ['gateway'], async (context) => {
  await startGateway(context);
  flushCompileCache();
});
