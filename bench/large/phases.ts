/** The phases of `bench large`, and what each of them costs the nodes. */
import { round, sum } from '../measure/statistics.ts';
import { progress, warn } from '../report/table.ts';
import type { DataSet } from './data-set.ts';
import type { LimitedCluster } from './limited-cluster.ts';
import { read, write, type WriteOptions } from './loads.ts';

export type Figures = Readonly<Record<string, number>>;

export interface Run {
  readonly cluster: LimitedCluster;
  readonly data: DataSet;
  readonly reads: number;
  /** Limits for the writes during the replacement. */
  readonly writers: WriteOptions;
}

const CHECKED_READS = 2_000;
const PROGRESS_MS = 20_000;

export const PHASES = { fill, grow, warmUp, reads, restart, replace };

/** CPU and disk traffic are sums over the nodes that run at the end. Memory and descriptors are maxima. */
export async function measure(run: Run, phase: (run: Run) => Promise<Figures>): Promise<Figures> {
  const usages = () => [...run.cluster.nodes].map((node) => node.usage());
  const before = new Map(usages().map((usage) => [usage.pid, usage]));
  const elapsed = stopwatch();
  const own = await phase(run);
  const after = usages();
  const spent = (name: 'cpuSeconds' | 'readMB' | 'writtenMB'): number =>
    sum(after.map((usage) => usage[name] - (before.get(usage.pid)?.[name] ?? 0)));
  const figures = {
    seconds: elapsed(),
    ...own,
    cpuSeconds: spent('cpuSeconds'),
    diskReadMB: spent('readMB'),
    diskWrittenMB: spent('writtenMB'),
    peakMiB: Math.max(...after.map(({ peakMiB }) => peakMiB)),
    descriptors: Math.max(...after.map(({ descriptors }) => descriptors)),
  };
  return Object.fromEntries(Object.entries(figures).map(([name, value]) => [name, round(value)]));
}

async function fill({ cluster, data }: Run): Promise<Figures> {
  const leader = await cluster.leader();
  const timer = setInterval(() => progress(`${data.writes} of ${data.keys} keys`), PROGRESS_MS);
  const written = await write(leader, data, { count: data.keys }).finally(() =>
    clearInterval(timer),
  );
  await leader.settled();
  const flushed = await leader.metric('kvstore_storage_flushed_bytes_total');
  const compacted = await leader.metric('kvstore_storage_compaction_written_bytes_total');
  return {
    ...written,
    segments: await leader.metric('kvstore_storage_segments'),
    valueFiles: await leader.metric('kvstore_storage_value_files'),
    writeAmplification: (flushed + compacted) / flushed,
  };
}

async function grow({ cluster }: Run): Promise<Figures> {
  await cluster.grow();
  await Promise.all([...cluster.nodes].map((node) => node.settled()));
  const leader = await cluster.leader();
  return { snapshotMB: (await leader.metric('kvstore_storage_snapshot_bytes_sent_total')) / 1e6 };
}

function warmUp(run: Run): Promise<Figures> {
  return reads({ ...run, reads: Math.ceil(run.reads / 4) });
}

async function reads({ cluster, data, reads: count }: Run): Promise<Figures> {
  const leader = await cluster.leader();
  const misses = () => leader.metric('kvstore_storage_cache_lookups_total', 'indexes', 'miss');
  const missesBefore = await misses();
  return {
    ...(await read(leader, count, () => data.sample())),
    indexMisses: (await misses()) - missesBefore,
    indexCacheMB: (await leader.metric('kvstore_storage_cache_bytes', 'indexes')) / 1e6,
  };
}

/**
 * Measures a restart after a kill. The phase lasts until the node has also checked its files in the
 * background.
 */
async function restart({ cluster, data }: Run): Promise<Figures> {
  const leader = await cluster.leader();
  const follower = cluster.otherThan(leader);
  await follower.kill();
  const elapsed = stopwatch();
  follower.start();
  await follower.serving();
  await follower.caughtUpWith(leader);
  const servingSeconds = elapsed();
  const servingCpuSeconds = follower.usage().cpuSeconds;
  const { p99Ms } = await read(follower, CHECKED_READS, () => data.sample());
  await follower.settled();
  return { servingSeconds, servingCpuSeconds, firstReadsP99Ms: p99Ms };
}

async function replace({ cluster, data, writers }: Run): Promise<Figures> {
  const leader = await cluster.leader();
  const follower = cluster.otherThan(leader);
  const termBefore = await leader.metric('kvstore_raft_term');
  const elapsed = stopwatch();
  const replaced = new AbortController();
  const [{ added, votingSeconds }, written] = await Promise.all([
    cluster
      .replace(follower)
      .then((node) => ({ added: node, votingSeconds: elapsed() }))
      .finally(() => replaced.abort()),
    write(leader, data, { ...writers, signal: replaced.signal }),
  ]);
  const overwritten = data.writes - data.keys;
  if (overwritten === writers.count) warn('The writers used up their disk space and ended early.');
  await read(added, CHECKED_READS, () => data.sample());
  await read(added, CHECKED_READS, () => data.sample(overwritten));
  return {
    votingSeconds,
    ...written,
    snapshots: await added.metric('kvstore_storage_snapshots_received_total', 'installed'),
    snapshotMB: (await added.metric('kvstore_storage_snapshot_bytes_received_total')) / 1e6,
    readsAtNewStorage: await added.metric('kvstore_storage_reads_total'),
    elections: (await leader.metric('kvstore_raft_term')) - termBefore,
  };
}

/** Returns a function that gives the seconds elapsed since this call. */
function stopwatch(): () => number {
  const startMs = performance.now();
  return () => (performance.now() - startMs) / 1_000;
}
