/** `npm run bench -- NAME`: one benchmark; JSON on stdout, a table on stderr. */
import { benchCompare } from './compare.ts';
import { benchIdle } from './idle.ts';
import { benchJobs } from './jobs.ts';
import { benchLarge } from './large.ts';
import { benchLight } from './light.ts';
import { benchLinks } from './links.ts';
import { benchListings } from './listings.ts';
import { UsageError } from './options.ts';
import { benchPeers } from './peers.ts';
import { benchPrograms } from './programs.ts';
import { benchPublished } from './published.ts';
import { benchSoak } from './soak.ts';
import { benchStart } from './start.ts';
import { benchThroughput } from './throughput.ts';

const benchmarks: Readonly<Record<string, (args: readonly string[]) => Promise<unknown>>> = {
  published: benchPublished,
  peers: benchPeers,
  programs: benchPrograms,
  light: benchLight,
  listings: benchListings,
  links: benchLinks,
  compare: benchCompare,
  throughput: benchThroughput,
  jobs: benchJobs,
  idle: benchIdle,
  start: benchStart,
  large: benchLarge,
  soak: benchSoak,
};

const [name, ...args] = process.argv.slice(2);
const benchmark = name === undefined ? undefined : benchmarks[name];
if (benchmark === undefined) {
  process.stderr.write(
    `usage: npm run bench -- NAME; names: ${Object.keys(benchmarks).join(', ')}\n`,
  );
  process.exit(2);
}
try {
  const report = await benchmark(args);
  process.stdout.write(`${JSON.stringify(report, undefined, 2)}\n`);
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  process.stderr.write(`${error.message}\n`);
  process.exitCode = 2;
}
