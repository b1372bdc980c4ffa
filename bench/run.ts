/** `npm run bench -- NAME`: one benchmark; JSON on stdout, a table on stderr. */
import { benchAgeing } from './ageing.ts';
import { benchAnalytics } from './analytics.ts';
import { benchBackup } from './backup.ts';
import { benchCompare } from './compare.ts';
import { benchCores } from './cores.ts';
import { benchEngine } from './engine.ts';
import { benchGraphs } from './graphs.ts';
import { benchIdle } from './idle.ts';
import { benchIndexes } from './indexes.ts';
import { benchJobs } from './jobs.ts';
import { benchLarge } from './large.ts';
import { benchLight } from './light.ts';
import { benchLinks } from './links.ts';
import { benchListings } from './listings.ts';
import { benchLog } from './log.ts';
import { UsageError } from './options.ts';
import { benchPeers } from './peers.ts';
import { benchPrograms } from './programs.ts';
import { benchPublished } from './published.ts';
import { benchRestore } from './restore.ts';
import { benchSeries } from './series.ts';
import { benchSinks } from './sinks.ts';
import { benchSoak } from './soak.ts';
import { benchStart } from './start.ts';
import { benchSubscriptions } from './subscriptions.ts';
import { benchThroughput } from './throughput.ts';
import { benchTimes } from './times.ts';
import { benchTraces } from './traces.ts';
import { benchTuning } from './tuning.ts';
import { benchUploads } from './uploads.ts';

const benchmarks: Readonly<Record<string, (args: readonly string[]) => Promise<unknown>>> = {
  published: benchPublished,
  peers: benchPeers,
  programs: benchPrograms,
  light: benchLight,
  listings: benchListings,
  links: benchLinks,
  compare: benchCompare,
  throughput: benchThroughput,
  cores: benchCores,
  ageing: benchAgeing,
  jobs: benchJobs,
  indexes: benchIndexes,
  analytics: benchAnalytics,
  graphs: benchGraphs,
  series: benchSeries,
  times: benchTimes,
  subscriptions: benchSubscriptions,
  sinks: benchSinks,
  idle: benchIdle,
  start: benchStart,
  log: benchLog,
  large: benchLarge,
  engine: benchEngine,
  soak: benchSoak,
  uploads: benchUploads,
  backup: benchBackup,
  restore: benchRestore,
  traces: benchTraces,
  tuning: benchTuning,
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
