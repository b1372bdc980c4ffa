/**
 * The rules of `kvstore advise`, which find problems that only an operator can fix. Pure: figures
 * in, findings out.
 *
 * Invariants
 *   1. A rule skips any node that did not report the figures that it needs.
 *   2. An `Advice` recommends a `value` for an `option`. That value differs from the current one,
 *      and uses the option's syntax. The exceptions are `slow-fsync`, which describes the value in
 *      words, and `hot-key`, whose advice is for clients.
 *   3. A node that is short of memory is not advised to use more of it.
 */
import { type NodeStatus, workLimitView } from '@kvstore/cluster-client';
import type { StorageMemory } from '@kvstore/contract';
import { MINUTE_SECONDS } from '@kvstore/metrics';
import { plural, sizeText } from '@kvstore/std';
import type { SampledKeys } from '../access/guard/key-monitor.ts';

export interface ClusterObservations {
  readonly nodes: readonly NodeStatus[];
  /** Only the keys that the caller may list. */
  readonly hotKeys: SampledKeys;
}

interface Advice {
  /** Absent if the advice applies to the whole cluster. */
  readonly node?: string;
  readonly evidence: string;
  readonly option: string;
  readonly value: string;
  readonly remedy: string;
}

export type Finding = Advice & { readonly rule: string };

const MIB = 1024 ** 2;
/** Fewer cache misses than this cost little, whatever the hit rate. */
const MISSES_PER_MINUTE_MIN = 6_000;
/** A miss of the index cache may read a whole block index, so fewer of them matter. */
const INDEX_MISSES_PER_MINUTE_MIN = 1_000;
const HIT_PERCENT_GOOD = 90;
/**
 * Below this fraction of its size limit, a cache is still filling. The fraction is less than 1
 * because even a cache that is too small is not always full: a compaction evicts the blocks of the
 * segments that it replaces.
 */
const CACHE_FULL_FRACTION = 0.75;
/** The largest `block_cache_size`. */
const CACHE_BYTES_MAX = 64 * 1024 * MIB;
/** The factor applied to the memory that a process needs to start, to leave room for data. */
const HEADROOM = 1.5;
const SLOW_SYNC_US = 100_000;
/** With fewer writes than this, the 99th percentile of fsync times is a single outlier. */
const WRITES_PER_MINUTE_MIN = 100;
/** The disk space that a revision takes in addition to its key and value. */
const REVISION_OVERHEAD_BYTES = 150;
/**
 * History is large if it reaches both this multiple of the live data and this fraction of the disk.
 */
const HISTORY_LARGE = { ofLive: 3, ofDisk: 0.1 };
/**
 * The CPU use from which a thread counts as saturated. The "last minute" window covers only 55 to
 * 60 seconds, so even a fully busy thread may show just 92 %.
 */
const SATURATED_PERCENT = 80;
const HOT_READS_PER_SECOND = 500;
/** A key is worth caching if it is read at least this many times per write. */
const READS_PER_WRITE = 100;
const HOT_KEYS_MAX = 3;

/** The rules, most urgent first. */
const RULES: Readonly<Record<string, (observed: ClusterObservations) => readonly Advice[]>> = {
  'other-store': perNode(otherStoreRunning),
  'second-store': riskOfSecondStore,
  'memory-limit': perNode(lowMemoryLimit),
  'work-limit': unsafeWorkLimit,
  'slow-fsync': perNode(slowFsync),
  'busy-thread': perNode(busyThread),
  'index-cache': perNode(smallIndexCache),
  'cache-misses': perNode(cacheMisses),
  'history-size': largeHistory,
  'hot-key': hotKeyAdvice,
};

export function findings(observed: ClusterObservations): readonly Finding[] {
  return Object.entries(RULES).flatMap(([rule, find]) =>
    find(observed).map((advice) => ({ rule, ...advice })),
  );
}

/** Lists what could not be checked, so that an empty report is not mistaken for good health. */
export function skippedChecks(nodes: readonly NodeStatus[]): readonly string[] {
  return nodes.flatMap(({ node, consensus, storage }) => {
    const gaps: string[] = [];
    if (consensus === undefined) gaps.push('its consensus does not answer');
    else if (consensus.usage === undefined) gaps.push('its consensus is too old to report fsyncs');
    if (storage === undefined) gaps.push('its storage does not answer');
    else if (storage.memory === undefined) gaps.push('its storage is too old to report its memory');
    return gaps.map((gap) => `${node}: ${gap}`);
  });
}

function perNode(rule: (status: NodeStatus) => Advice | undefined) {
  return ({ nodes }: ClusterObservations): readonly Advice[] =>
    nodes.flatMap((status) => {
      const advice = rule(status);
      return advice === undefined ? [] : { node: status.node, ...advice };
    });
}

function otherStoreRunning({ consensus }: NodeStatus): Advice | undefined {
  if (consensus?.otherStore === undefined) return undefined;
  return {
    evidence: `another store with the same name is running: ${consensus.otherStore}`,
    option: 'wait_for_init',
    value: 'true',
    remedy:
      'Keep the data of both stores, and stop the one that was started by mistake (kvstore docs recovery). The option prevents this from happening again.',
  };
}

/**
 * Finds nodes that could bootstrap a second store. `foundsWith` lists the founders in a node's
 * options: the nodes that create a new store whenever they all start without data. If that happens
 * while the original store survives on other members, there are two stores.
 */
function riskOfSecondStore({ nodes }: ClusterObservations): readonly Advice[] {
  return nodes.flatMap(({ node, consensus }) => {
    const founders = consensus?.foundsWith;
    if (founders === undefined) return [];
    const members = nodes.map((each) => each.node);
    const nonFounders = members.filter((name) => !founders.includes(name));
    if (nonFounders.length === 0) return [];
    // Bootstrapping requires every founder that the options name, even one that has since been
    // removed.
    const founderLabels = founders.map((name) =>
      members.includes(name) ? name : `${name} (removed)`,
    );
    return {
      node,
      evidence: `a second, empty store could be founded if ${founderLabels.join(', ')} started without data while ${nonFounders.join(', ')} could not be reached`,
      option: 'wait_for_init',
      value: 'true',
      remedy:
        'Set it on every node. If you use kvstore start, list all nodes in join. The change takes effect at the next start.',
    };
  });
}

function lowMemoryLimit({ storage }: NodeStatus): Advice | undefined {
  if (storage?.memory === undefined) return undefined;
  const { limitBytes, neededBytes } = storage.memory;
  if (limitBytes >= neededBytes) return undefined;
  return {
    evidence: `the limit is ${sizeText(limitBytes)}, but the process and the configured sizes need ${sizeText(neededBytes)}: it may be killed`,
    ...moreMemory(HEADROOM * neededBytes),
  };
}

function unsafeWorkLimit({ nodes }: ClusterObservations): readonly Advice[] {
  const view = workLimitView(nodes);
  if (view?.limit === undefined) return [];
  if (view.limit.isAutomatic || view.limit.bytes <= view.safeBytes) return [];
  return [
    {
      node: view.smallestMember,
      evidence: `the work limit is ${sizeText(view.limit.bytes)}, but its ${sizeText(view.memoryBytes)} of memory allow ${sizeText(view.safeBytes)}: one write can kill it`,
      option: 'work-limit',
      value: 'auto',
      remedy: 'Run kvstore work-limit set auto, or give the node more memory.',
    },
  ];
}

function slowFsync({ consensus, storage }: NodeStatus): Advice | undefined {
  const syncUs = consensus?.usage?.syncP99Us ?? 0;
  const writes = storage?.usage?.writes ?? 0;
  if (syncUs < SLOW_SYNC_US || writes < WRITES_PER_MINUTE_MIN) return undefined;
  return {
    evidence: `an fsync of the log took ${Math.round(syncUs / 1_000)} ms at p99 in the last minute`,
    option: 'data_dir',
    value: 'a directory on a local SSD',
    remedy: 'Stop the node, move its data to a faster disk that nothing else uses, and start it.',
  };
}

function busyThread({ storage }: NodeStatus): Advice | undefined {
  if (storage?.memory?.gatewayThreads === undefined) return undefined;
  const { gatewayThreads: threads, limitBytes, neededBytes } = storage.memory;
  const percent = storage.usage?.threadCpuPercent ?? 0;
  // `threads.auto` is the number of threads that `gateway_threads: auto` would choose.
  const canGrow = threads.used === 1 && threads.auto > 1 && limitBytes >= neededBytes;
  if (percent < SATURATED_PERCENT || !canGrow) return undefined;
  return {
    evidence: `the thread that serves all requests used ${percent} % of a core in the last minute, and the node has cores and memory for ${threads.auto}`,
    option: 'gateway_threads',
    value: 'auto',
    remedy:
      "Set it and restart the node. The node's log says whether this requires a newer Node.js.",
  };
}

function smallIndexCache({ storage }: NodeStatus): Advice | undefined {
  if (storage?.memory?.indexCache === undefined) return undefined;
  const { indexCache, limitBytes, neededBytes } = storage.memory;
  const misses = storage.usage?.indexCacheMisses ?? 0;
  if (limitBytes < neededBytes || indexCache.neededBytes <= indexCache.limitBytes) return undefined;
  if (misses < INDEX_MISSES_PER_MINUTE_MIN) return undefined;
  const wanted = HEADROOM * indexCache.neededBytes;
  const requiredLimitBytes = HEADROOM * (neededBytes + wanted);
  const raise = `, raise the node's memory and memory_limit to ${sizeOptionValue(requiredLimitBytes)}`;
  return {
    evidence: `block indexes and filters take ${sizeText(indexCache.neededBytes)}, and ${misses} lookups missed their cache of ${sizeText(indexCache.limitBytes)} in the last minute`,
    option: 'index_cache_size',
    value: sizeOptionValue(wanted),
    remedy: `Set it in badger_config${requiredLimitBytes > limitBytes ? raise : ''} and restart the node.`,
  };
}

function cacheMisses({ storage }: NodeStatus): Advice | undefined {
  if (storage?.memory === undefined) return undefined;
  const { memory, usage } = storage;
  if (memory.limitBytes < memory.neededBytes) return undefined;
  const { cacheMisses: misses = 0, cacheHitPercent = 100 } = usage ?? {};
  if (misses < MISSES_PER_MINUTE_MIN || cacheHitPercent >= HIT_PERCENT_GOOD) return undefined;
  if (memory.cacheBytes < CACHE_FULL_FRACTION * memory.cacheLimitBytes) return undefined;
  if (memory.cacheLimitBytes >= CACHE_BYTES_MAX) return undefined;
  return {
    evidence: `${misses} lookups (${100 - cacheHitPercent} %) missed the full block cache of ${sizeText(memory.cacheLimitBytes)} in the last minute`,
    ...largerCache(memory),
  };
}

/**
 * Advises how to enlarge the cache. In order of preference:
 *   1. Set `tuning: auto`, which needs no additional memory, unless an option fixes the size.
 *   2. Double the memory limit, if the cache's size follows from it.
 *   3. Double `block_cache_size`.
 *
 * `cacheSizedBy` says where the cache's size comes from: an option, the memory limit, or the
 * default. `poolBytes` is the memory that memtables and the cache share under `tuning: auto`, and 0
 * if their sizes are fixed.
 */
function largerCache(memory: StorageMemory): Omit<Advice, 'evidence'> {
  const { cacheSizedBy, poolBytes, cacheLimitBytes, limitBytes, neededBytes } = memory;
  const isAutoTuned = poolBytes > 0;
  if (cacheSizedBy !== 'option' && !isAutoTuned) {
    const remedy =
      'Set it and restart the node: the cache then gets the memory that memtables do not use.';
    return { option: 'tuning', value: 'auto', remedy };
  }
  if (cacheSizedBy === 'limit') return moreMemory(2 * limitBytes);
  const doubled = Math.max(2 * Math.max(cacheLimitBytes, poolBytes), 8 * MIB);
  const wanted = Math.min(doubled, CACHE_BYTES_MAX);
  // `neededBytes` already includes a cache size that an option has set, so only the increase is
  // added in that case.
  const addedBytes = cacheSizedBy === 'option' ? wanted - cacheLimitBytes : wanted;
  const requiredLimitBytes = HEADROOM * (neededBytes + addedBytes);
  const steps = ['Set it'];
  if (isAutoTuned) steps.push('remove tuning: auto (an explicit size disables it)');
  if (requiredLimitBytes > limitBytes)
    steps.push(
      `raise the node's memory and memory_limit to ${sizeOptionValue(requiredLimitBytes)}`,
    );
  return {
    option: 'block_cache_size',
    value: sizeOptionValue(wanted),
    remedy: `${steps.join(', ')} and restart the node.`,
  };
}

function moreMemory(bytes: number): Omit<Advice, 'evidence'> {
  return {
    option: 'memory_limit',
    value: sizeOptionValue(bytes),
    remedy: 'Give the container or machine that much memory, set the option and restart the node.',
  };
}

/**
 * Advises keeping only a quarter of the revisions if history takes much of a disk. Every storage
 * node has the same history, so the finding is reported only once.
 */
function largeHistory({ nodes }: ClusterObservations): readonly Advice[] {
  const writesPerMinute = Math.max(0, ...nodes.map(({ storage }) => storage?.usage?.writes ?? 0));
  for (const { node, storage } of nodes) {
    const disk = storage?.capacity?.find(({ resource }) => resource === 'storage');
    if (storage?.history === undefined || disk === undefined) continue;
    const { history, revision, segmentBytes } = storage;
    const liveBytes = storage.bytes + REVISION_OVERHEAD_BYTES * storage.keys;
    // Estimate the size of history as everything in the segments that is not live data.
    const bytes = segmentBytes - liveBytes;
    if (bytes < HISTORY_LARGE.ofLive * liveBytes) continue;
    if (bytes < HISTORY_LARGE.ofDisk * disk.limit) continue;
    const keptRevisions = revision - history.oldest;
    const wanted = Math.ceil(keptRevisions / 4);
    // A lower retention frees nothing if a sink still needs the history. That is presumed if far
    // more is kept than the configured limit, `history.revisions` (0 means no limit).
    const isHeldBySink = history.revisions !== 0 && keptRevisions > 1.5 * history.revisions;
    if (isHeldBySink) continue;
    // The last two minutes are kept whatever the retention.
    const alwaysKeptRevisions = 2 * writesPerMinute;
    if (wanted <= alwaysKeptRevisions) continue;
    const age = history.ageMs === 0 ? 'none' : `${history.ageMs / 1_000}s`;
    const advice = {
      evidence: `${keptRevisions} revisions of history take about ${sizeText(bytes)} of the ${sizeText(disk.limit)} disk of ${node}, and live keys ${sizeText(liveBytes)}`,
      option: 'retention.revisions',
      value: String(wanted),
      remedy: `If no client reads further back, run: kvstore retention set ${age} ${wanted}`,
    };
    return [advice];
  }
  return [];
}

function hotKeyAdvice({ hotKeys: { keys, seconds } }: ClusterObservations): readonly Advice[] {
  // Require the reads of a whole minute, so that a burst just after the start does not count.
  const readsMin = HOT_READS_PER_SECOND * MINUTE_SECONDS;
  return keys
    .filter(({ reads, writes }) => reads >= readsMin && reads >= READS_PER_WRITE * writes)
    .slice(0, HOT_KEYS_MAX)
    .map(({ namespace, key, reads, writes }) => ({
      evidence: `${JSON.stringify(key)} in the namespace ${namespace} had ${plural(reads, 'read')} and ${plural(writes, 'write')} in ${seconds} s at this gateway`,
      option: 'watch',
      value: JSON.stringify(key),
      remedy: 'Have readers cache the value and watch the key, if they can tolerate a brief lag.',
    }));
}

function sizeOptionValue(bytes: number): string {
  return `${Math.ceil(bytes / MIB)}MB`;
}
