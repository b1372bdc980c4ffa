/**
 * Runs the node. `main.ts` loads this module after enabling the compile cache, so that the large
 * imports are cached.
 */
import { flushCompileCache } from 'node:module';
import { FEATURE_OPTIONS } from '@kvstore/features/options';
import { runService, startBanner } from '@kvstore/process';
import { isLaunchedByStart } from '@kvstore/std';
import { startNode } from './start-node.ts';

/** `program` is the entry point of the consensus thread. */
export function serve(program: URL): Promise<void> {
  const parts = ['gateway', 'consensus', 'storage'] as const;
  return runService(FEATURE_OPTIONS, 'node', parts, async (start) => {
    const addresses = await startNode(start, program);
    // Print the banner only if a user launched this process with `start`.
    if (isLaunchedByStart(process.env)) process.stdout.write(startBanner(addresses, start.config));
    flushCompileCache();
  });
}
