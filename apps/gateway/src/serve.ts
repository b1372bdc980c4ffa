/** Loaded by `main.ts` after the compile cache is on, so that the large imports use it. */
import { flushCompileCache } from 'node:module';
import { runService } from '@kvstore/process';
import { startGateway } from './start-gateway.ts';

await runService('gateway', ['gateway'], async (context) => {
  await startGateway(context);
  flushCompileCache();
});
