/**
 * Divides a process's memory limit among its buffers and caches. Pure: the limit and the operator's
 * settings in, sizes out.
 *
 * The baseline of a process without data is measured (`BASELINE_MIB`). The rest is divided by
 * weight, and each size is capped at its default, so a large machine gets the defaults. Sizes that
 * the operator has set are kept, and the others share the remainder.
 *
 * Under `tuning: auto`, a second step joins the memory of the memtables and the block cache into
 * one pool, unless the operator has set the size of the cache. The total stays the same, but a
 * memtable may then exceed its default size.
 */
import { Limits } from '@kvstore/contract';
import { autoThreads } from '../gateway-threads/auto-threads.ts';

export type ServicePart = 'gateway' | 'consensus' | 'storage';

/** The sizes that the operator can set through configuration options. */
export interface MemorySettings {
  readonly memtableBytes: number;
  /** Frozen memtables that may wait for their flush. */
  readonly numMemtables: number;
  readonly blockCacheBytes: number;
  /** The cache of block indexes and filters. */
  readonly indexCacheBytes: number;
  /** The number of concurrent compaction threads. Each builds a segment and a value file in memory. */
  readonly compactors: number;
}

export interface MemoryBudget extends MemorySettings {
  readonly limitBytes: number;
  /** Threads that serve connections. `bodyBytes`, `requestBytes` and `sentBytes` are per thread. */
  readonly gatewayThreads: number;
  /** The number of threads that `gateway_threads: auto` would choose. */
  readonly autoThreads: number;
  /** The lowest memory limit that fits this process and the sizes that the operator has set. */
  readonly neededBytes: number;
  /**
   * The memory that memtables and the block cache share under `tuning: auto`. `blockCacheBytes` is
   * then the cache's minimum. 0 if both have fixed sizes.
   */
  readonly poolBytes: number;
  /**
   * The setting that determines the size of the block cache:
   *   - `option`: the operator has set the size.
   *   - `limit`: the size follows from the memory limit.
   *   - `default`: the cache has reached its default size, so a higher limit would not enlarge it.
   */
  readonly cacheSizedBy: 'option' | 'limit' | 'default';
  /** Maximum bytes of log that one memtable covers. */
  readonly memtableLogBytes: number;
  /** The memory for open segment files. Does not limit the number of files on disk. */
  readonly openSegmentBytes: number;
  /** Size of the segments that compactions build in memory. */
  readonly segmentBytes: number;
  /** Committed entries that wait for the storage. */
  readonly aheadBytes: number;
  /**
   * Request bodies in a gateway, including those still being received. Further requests are
   * refused.
   */
  readonly bodyBytes: number;
  /** Writes queued in a gateway or in flight. Further writes are refused. */
  readonly requestBytes: number;
  /** The in-flight part of `requestBytes`, which is held in several copies. */
  readonly sentBytes: number;
  /** Responses buffered in a gateway until they are written to their sockets. Further responses wait. */
  readonly answerBytes: number;
  /** The most watches of all gateway threads together. Further ones are refused. */
  readonly watchersMax: number;
  /** Proposals that are not committed. */
  readonly proposalBytes: number;
  /** Garbage allowed before a GC is started. */
  readonly garbageBytes: number;
  /** Whether the process is so short of memory that the allocator must be tuned to return freed memory. */
  readonly isLowMemory: boolean;
  /** Above this resident size, the main thread pauses to collect garbage. Set only if `isLowMemory` is true. */
  readonly pauseAboveBytes: number | undefined;
  /** Set if the limit is too low. */
  readonly warning: string | undefined;
}

export interface MemoryBudgetOptions {
  readonly limitBytes: number;
  readonly cores: number;
  readonly parts: readonly ServicePart[];
  /** Default: 1, which is the main thread. */
  readonly gatewayThreads?: number;
  /** The sizes that the operator has set explicitly. */
  readonly set: Partial<MemorySettings>;
  readonly tuning?: 'off' | 'auto';
}

const MIB = 1024 ** 2;

const DEFAULTS = {
  memtableBytes: 64 * MIB,
  memtableLogBytes: 32 * MIB,
  numMemtables: 5,
  blockCacheBytes: 256 * MIB,
  indexCacheBytes: 128 * MIB,
  compactors: 4,
  openSegmentBytes: 150 * MIB,
  segmentBytes: 32 * MIB,
  aheadBytes: 16 * MIB,
  bodyBytes: 1024 * MIB,
  requestBytes: 64 * MIB,
  answerBytes: 2048 * MIB,
  proposalBytes: 16 * MIB,
} as const;

/**
 * Resident memory of a serving process without data: the amount for `process`, plus that of each
 * service that it runs.
 */
const BASELINE_MIB = { process: 80, gateway: 10, consensus: 6, storage: 22 } as const;
/** The memory of a gateway in a thread of its own, with the young generation of its heap. */
const GATEWAY_THREAD_BYTES = 64 * MIB;

/** The share of the limit that the kernel uses for sockets and file reads. */
const KERNEL_SHARE = 0.05;
/**
 * The garbage that V8 tolerates by default. A process is short of memory (`isLowMemory`) if this
 * amount, times the number of gateway threads, exceeds `GARBAGE_SHARE` of the limit.
 */
const V8_DEFAULT_GARBAGE_BYTES = 130 * MIB;
/** The share of the limit for `garbageBytes`, within the bounds below. */
const GARBAGE_SHARE = 0.1;
/**
 * How far `pauseAboveBytes` lies below the usable memory. The margin leaves room for the garbage of
 * two threads, main and consensus, which both keep allocating while a concurrent collection runs.
 */
const PAUSE_MARGIN_BYTES = 2 * V8_DEFAULT_GARBAGE_BYTES;
/**
 * Caps garbage regardless of the memory limit. Without this cap, a node under full write load needs
 * 100 to 200 MB more.
 */
const GARBAGE_BYTES_MAX = 52 * MIB;
const GARBAGE_BYTES_MIN = 16 * MIB;

/** Copies during a flush: the file built from a memtable, and the buffer being written. */
const FLUSH_COPIES = 2;
/**
 * Small memtables produce many segments. So the number of memtables is reduced if each would
 * otherwise be smaller than this.
 */
const MEMTABLE_BYTES_PREFERRED = 16 * MIB;
const MEMTABLE_BYTES_MIN = 2 * MIB;
/**
 * If the operator sets only the size of a memtable, their number is chosen to fit this share of the
 * limit. That is about what `WEIGHTS` would give them.
 */
const MEMTABLES_SHARE = 1 / 4;
/**
 * The share of the pool that the block cache keeps even when all memtables are full and waiting for
 * their flush.
 */
const POOL_CACHE_SHARE_MIN = 1 / 32;
/** Copies of an in-flight write: request, batch, frames on the bus, log entry. */
const SENT_COPIES = 6;
/** The minimum memory for writes in flight. The largest value must fit. */
const IN_FLIGHT_BYTES_MIN = MIB;
/**
 * The minimum for `answerBytes`. The largest page of results must fit, with one of its values
 * escaped as JSON.
 */
const ANSWER_BYTES_MIN = 12 * MIB;
const WATCHERS_MIN = 2_000;
/** The share of the limit that a storage needs to apply one log entry, beyond a full memtable. */
const ENTRY_SHARE = 1 / 16;
/** The share of the limit for one segment that a compaction builds (`segmentBytes`). */
const SEGMENT_SHARE = 1 / 32;

/**
 * A storage gets one compactor per this much memory and this many cores. The other cores are left
 * for requests.
 */
const PER_COMPACTOR = { bytes: 2048 * MIB, cores: 2 } as const;

/** The weights by which the remaining memory is divided. `segments` is the weight of `openSegmentBytes`. */
const WEIGHTS = {
  memtables: 8,
  blockCache: 3,
  indexCache: 2,
  segments: 2,
  ahead: 1,
  requests: 6,
  answers: 4,
  proposals: 6,
};
type Consumer = keyof typeof WEIGHTS;

export function budgetMemory(options: MemoryBudgetOptions): MemoryBudget {
  const configured = withMemtableCount(options);
  const unpooled = unpooledBudget({ ...options, set: configured });
  return options.tuning === 'auto' && configured.blockCacheBytes === undefined
    ? pooledBudget(unpooled, configured)
    : unpooled;
}

/**
 * Returns the operator's settings. If they give the size of a memtable but not the number, adds the
 * highest number that fits the memory limit, and at least 1.
 */
function withMemtableCount(options: MemoryBudgetOptions): Partial<MemorySettings> {
  const { limitBytes, set: configured } = options;
  const { memtableBytes } = configured;
  if (memtableBytes === undefined || configured.numMemtables !== undefined) return configured;
  const fits = (numMemtables: number): boolean => {
    const { neededBytes } = unpooledBudget({ ...options, set: { ...configured, numMemtables } });
    const allMemtableBytes = memoryNeededFor({ memtableBytes, numMemtables });
    return neededBytes <= limitBytes && allMemtableBytes <= limitBytes * MEMTABLES_SHARE;
  };
  // Start with the number that unlimited memory would give.
  let numMemtables = memtablesWithin(Number.POSITIVE_INFINITY, configured).numMemtables;
  while (numMemtables > 1 && !fits(numMemtables)) numMemtables -= 1;
  return { ...configured, numMemtables };
}

/**
 * Combines the separate memtable and cache budgets into one pool of the same total size (ADR 29).
 * Memtables get as large as the pool allows, because the cache borrows whatever memory the
 * memtables are not using.
 */
function pooledBudget(unpooled: MemoryBudget, configured: Partial<MemorySettings>): MemoryBudget {
  const { blockCacheBytes, memtableBytes, numMemtables } = unpooled;
  if (configured.memtableBytes !== undefined) {
    // The operator has set the memtable size, so no size changes. The pool is the block cache plus
    // the memory that `unpooledBudget` set aside for those memtables. The index cache is not part of
    // the pool, hence the 0.
    return {
      ...unpooled,
      poolBytes: memoryNeededFor({ ...configured, blockCacheBytes, indexCacheBytes: 0 }),
    };
  }
  const poolBytes = memoryNeededFor({ blockCacheBytes, memtableBytes, numMemtables });
  const cacheBytesMin = Math.min(blockCacheBytes, Math.floor(poolBytes * POOL_CACHE_SHARE_MIN));
  const pooledMemtableBytes = Math.floor(
    (poolBytes - cacheBytesMin) / (numMemtables + FLUSH_COPIES),
  );
  return {
    ...unpooled,
    poolBytes,
    blockCacheBytes: cacheBytesMin,
    memtableBytes: pooledMemtableBytes,
    // Scale the covered log by the same factor as the memtable.
    memtableLogBytes: Math.floor((unpooled.memtableLogBytes * pooledMemtableBytes) / memtableBytes),
  };
}

/**
 * Returns a budget in which memtables and the block cache have fixed sizes, instead of sharing a pool.
 *
 * Four costs are subtracted from the limit first: the kernel's share, the baseline with its
 * garbage, the sizes that the operator has set, and room to apply one entry. The remainder is
 * divided by weight, and each resulting size is clamped between a minimum and its default.
 */
function unpooledBudget(options: MemoryBudgetOptions): MemoryBudget {
  const { limitBytes, set: configured, gatewayThreads = 1 } = options;
  const garbageBytes = clamp(GARBAGE_BYTES_MIN, limitBytes * GARBAGE_SHARE, GARBAGE_BYTES_MAX);
  const isLowMemory = limitBytes * GARBAGE_SHARE < V8_DEFAULT_GARBAGE_BYTES * gatewayThreads;
  const usableBytes = limitBytes * (1 - KERNEL_SHARE);
  // A single gateway runs on the main thread. With several, each is counted as an additional
  // thread.
  const extraThreads = gatewayThreads > 1 ? gatewayThreads : 0;
  const baselineBytes =
    baselineOf(options) + garbageBytes + extraThreads * (GATEWAY_THREAD_BYTES + garbageBytes);
  const configuredBytes = memoryNeededFor(configured);
  const spareBytes = usableBytes - baselineBytes;
  const entryBytes = options.parts.includes('storage') ? limitBytes * ENTRY_SHARE : 0;
  // A consumer that takes no part in the division gets Infinity, and so ends up with its configured
  // or default size.
  const bytesFor = divideByWeight(
    spareBytes - configuredBytes - entryBytes,
    consumersToSize(options),
  );
  const memtables = memtablesWithin(bytesFor.memtables, configured);
  const { proposals } = bytesFor;
  // Half of this amount is for request bodies (`bodyBytes`), and half for writes (`requestBytes`).
  const requestBytesPerThread = bytesFor.requests / gatewayThreads;
  const marginBytes = PAUSE_MARGIN_BYTES + extraThreads * V8_DEFAULT_GARBAGE_BYTES;
  const unconfiguredCacheSizedBy =
    bytesFor.blockCache < DEFAULTS.blockCacheBytes ? 'limit' : 'default';
  return {
    ...memtables,
    limitBytes,
    gatewayThreads,
    autoThreads: options.parts.includes('gateway') ? autoThreads(options) : 1,
    neededBytes: Math.ceil((baselineBytes + configuredBytes) / (1 - KERNEL_SHARE)),
    poolBytes: 0,
    cacheSizedBy: configured.blockCacheBytes === undefined ? unconfiguredCacheSizedBy : 'option',
    memtableLogBytes: Math.min(DEFAULTS.memtableLogBytes, memtables.memtableBytes),
    blockCacheBytes:
      configured.blockCacheBytes ?? clamp(MIB, bytesFor.blockCache, DEFAULTS.blockCacheBytes),
    indexCacheBytes:
      configured.indexCacheBytes ?? clamp(MIB, bytesFor.indexCache, DEFAULTS.indexCacheBytes),
    compactors: configured.compactors ?? defaultCompactorCount(options),
    openSegmentBytes: clamp(4 * MIB, bytesFor.segments, DEFAULTS.openSegmentBytes),
    segmentBytes: clamp(4 * MIB, limitBytes * SEGMENT_SHARE, DEFAULTS.segmentBytes),
    aheadBytes: clamp(MIB, bytesFor.ahead, DEFAULTS.aheadBytes),
    bodyBytes: clamp(2 * IN_FLIGHT_BYTES_MIN, requestBytesPerThread / 2, DEFAULTS.bodyBytes),
    requestBytes: clamp(2 * IN_FLIGHT_BYTES_MIN, requestBytesPerThread / 2, DEFAULTS.requestBytes),
    sentBytes: clamp(
      IN_FLIGHT_BYTES_MIN,
      requestBytesPerThread / 2 / SENT_COPIES,
      DEFAULTS.requestBytes,
    ),
    answerBytes: clamp(ANSWER_BYTES_MIN, bytesFor.answers, DEFAULTS.answerBytes),
    // Watches get no memory of their own, which would shrink the caches of a store without watches.
    // Most need far less than `watcherBytes`, and fit into what the other consumers leave unused.
    watchersMax: clamp(
      WATCHERS_MIN,
      (spareBytes - configuredBytes) / Limits.watcherBytes,
      Limits.watchersMax,
    ),
    proposalBytes: clamp(IN_FLIGHT_BYTES_MIN, proposals / SENT_COPIES, DEFAULTS.proposalBytes),
    garbageBytes,
    isLowMemory,
    pauseAboveBytes: isLowMemory ? Math.max(0, usableBytes - marginBytes) : undefined,
    warning:
      spareBytes < configuredBytes
        ? lowLimitWarning(limitBytes, baselineBytes, configuredBytes)
        : undefined,
  };
}

function defaultCompactorCount({ limitBytes, cores }: MemoryBudgetOptions): number {
  const affordable = Math.min(limitBytes / PER_COMPACTOR.bytes, cores / PER_COMPACTOR.cores);
  return clamp(1, affordable, DEFAULTS.compactors);
}

function baselineOf({ parts }: MemoryBudgetOptions): number {
  let mib: number = BASELINE_MIB.process;
  for (const part of parts) mib += BASELINE_MIB[part];
  return mib * MIB;
}

/**
 * Returns the total memory that the given caches and memtables need, including the copies made
 * during a flush.
 */
function memoryNeededFor({
  memtableBytes = 0,
  numMemtables = 1,
  blockCacheBytes = 0,
  indexCacheBytes = 0,
}: Partial<MemorySettings>): number {
  return blockCacheBytes + indexCacheBytes + memtableBytes * (numMemtables + FLUSH_COPIES);
}

/**
 * Returns the consumers of memory in this process's services, except those whose size the operator
 * has set.
 */
function consumersToSize({ parts, set: configured }: MemoryBudgetOptions): readonly Consumer[] {
  const consumers: Consumer[] = [];
  if (parts.includes('gateway')) consumers.push('requests', 'answers');
  // Proposals need no memory of their own if the process has a gateway: they are the same bytes
  // that the gateway has sent.
  else if (parts.includes('consensus')) consumers.push('proposals');
  if (!parts.includes('storage')) return consumers;
  if (configured.memtableBytes === undefined) consumers.push('memtables');
  if (configured.blockCacheBytes === undefined) consumers.push('blockCache');
  if (configured.indexCacheBytes === undefined) consumers.push('indexCache');
  return [...consumers, 'segments', 'ahead'];
}

/**
 * Divides `bytes` among the `consumers` by weight. Any other consumer gets Infinity, which the caller
 * replaces with the operator's setting, or else caps at the default size.
 */
function divideByWeight(
  bytes: number,
  consumers: readonly Consumer[],
): Readonly<Record<Consumer, number>> {
  const sum = consumers.reduce((total, consumer) => total + WEIGHTS[consumer], 0);
  const bytesOfConsumer = (consumer: Consumer): number =>
    consumers.includes(consumer) ? (bytes * WEIGHTS[consumer]) / sum : Number.POSITIVE_INFINITY;
  return {
    memtables: bytesOfConsumer('memtables'),
    blockCache: bytesOfConsumer('blockCache'),
    indexCache: bytesOfConsumer('indexCache'),
    segments: bytesOfConsumer('segments'),
    ahead: bytesOfConsumer('ahead'),
    requests: bytesOfConsumer('requests'),
    answers: bytesOfConsumer('answers'),
    proposals: bytesOfConsumer('proposals'),
  };
}

/**
 * Chooses the number and size of the memtables for a budget of `bytes`. Tries the default number,
 * then 3, and falls back to 2 if neither reaches the preferred size. The operator's settings take
 * precedence.
 */
function memtablesWithin(
  bytes: number,
  configured: Partial<MemorySettings>,
): Pick<MemorySettings, 'memtableBytes' | 'numMemtables'> {
  const sizeOf = (count: number): number =>
    configured.memtableBytes ??
    clamp(MEMTABLE_BYTES_MIN, bytes / (count + FLUSH_COPIES), DEFAULTS.memtableBytes);
  const reachesPreferredSize = (count: number): boolean =>
    sizeOf(count) >= MEMTABLE_BYTES_PREFERRED;
  const numMemtables =
    configured.numMemtables ?? [DEFAULTS.numMemtables, 3].find(reachesPreferredSize) ?? 2;
  return { memtableBytes: sizeOf(numMemtables), numMemtables };
}

function clamp(min: number, bytes: number, max: number): number {
  return Math.floor(Math.min(max, Math.max(min, bytes)));
}

function lowLimitWarning(
  limitBytes: number,
  baselineBytes: number,
  configuredBytes: number,
): string {
  const mib = (bytes: number): string => `${Math.ceil(bytes / MIB)} MiB`;
  const need = `this process needs ${mib(baselineBytes / (1 - KERNEL_SHARE))} before it holds any data`;
  const rest =
    configuredBytes === 0
      ? ''
      : `, and the configured memtables and caches need ${mib(configuredBytes)}`;
  return `memory is limited to ${mib(limitBytes)}, but ${need}${rest}: it may be killed`;
}
