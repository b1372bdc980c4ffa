/** Loaded by `main.ts` after the compile cache is on, so that the large imports use it. */
import { flushCompileCache } from 'node:module';
import { FEATURE_OPTIONS } from '@kvstore/features/options';
import { runService, startBanner } from '@kvstore/process';
import { isStarted } from '@kvstore/std';
import { startNode } from './start-node.ts';

/** `program`: the entry point for further threads. */
export function serve(program: URL): Promise<void> {
  const parts = ['gateway', 'consensus', 'storage'] as const;
  return runService(FEATURE_OPTIONS, 'node', parts, async (start) => {
    const addresses = await startNode(start, program);
    if (isStarted(process.env)) process.stdout.write(startBanner(addresses, start.config));
    flushCompileCache();
  });
}
