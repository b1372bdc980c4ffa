/**
 * Starts the node and prints its addresses. Loaded by `main.ts` after the compile cache is on, so
 * that the large imports use it.
 */
import { flushCompileCache } from 'node:module';
import {
  describeConfig,
  keptByNpm,
  refuseClusterFlags,
  standaloneFlagWarning,
} from '@kvstore/config';
import { FEATURE_OPTIONS } from '@kvstore/features/options';
import { runService, startBanner } from '@kvstore/process';
import { execNodeIfMember } from './member.ts';
import { startStandalone } from './standalone-node.ts';
import { withStoredName } from './stored-name.ts';

const flags = describeConfig(FEATURE_OPTIONS).map(({ flag }) => flag);
const swallowed = keptByNpm(process.env, 'npm start', flags);
if (swallowed !== undefined) {
  process.stderr.write(`kvstore: CONFIGURATION: ${swallowed}\n`);
  process.exit(1);
}

await runService(FEATURE_OPTIONS, 'start', ['gateway', 'consensus', 'storage'], async (given) => {
  const start = await withStoredName(given);
  // For a cluster member, `execNodeIfMember` replaces this process. It returns only for a standalone node.
  const standaloneStart = await execNodeIfMember(start);
  refuseClusterFlags(process.argv);
  const unused = standaloneFlagWarning(process.argv);
  if (unused !== undefined) start.log.event('warn', unused);
  const addresses = await startStandalone(start, standaloneStart);
  process.stdout.write(startBanner(addresses, start.config));
  // Write the compile cache now. Node writes it only on a normal exit, and this process may be
  // killed instead.
  flushCompileCache();
});
