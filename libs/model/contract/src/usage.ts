/**
 * The measurements that a node's services send with their status: for traces, statistics of the
 * past minute, and capacity.
 */

/** How long the leader took to commit a log entry. */
export interface CommitTimes {
  readonly index: number;
  /** Time from the arrival of the entry's first batch until it was proposed. */
  readonly waitMs: number;
  /** Time from the proposal until a majority had the entry on disk. */
  readonly commitMs: number;
  /** Time from the proposal until the leader had the entry on disk. Absent until then. */
  readonly syncMs?: number;
}

/** How long a storage took to apply a log entry. */
export interface ApplyTimes {
  readonly index: number;
  readonly applyMs: number;
}

/** A process's resource usage over the last minute. */
export interface ProcessUsage {
  /** Identifies the process. Services that share a process have the same id. */
  readonly id: string;
  /** CPU use as a percentage of one core. */
  readonly cpuPercent: number;
  readonly memoryBytes: number;
}

/** Consensus figures for the last minute. A latency is absent if nothing was measured. */
export interface ConsensusUsage {
  readonly process: ProcessUsage;
  readonly electionsWon: number;
  readonly commitP99Us: number | undefined;
  readonly syncP99Us: number | undefined;
  readonly minutes?: Minutes<Pick<ConsensusUsage, 'commitP99Us' | 'syncP99Us'>>;
}

/** Storage figures for the last minute. */
export interface StorageUsage {
  readonly process: ProcessUsage;
  readonly writes: number;
  readonly reads: number;
  /** Absent if there were no block lookups. */
  readonly cacheHitPercent: number | undefined;
  /** Block cache misses. */
  readonly cacheMisses?: number;
  /** Misses of the cache of indexes and filters. */
  readonly indexCacheMisses?: number;
  readonly compactions: number;
  /** CPU time of the storage's thread, as a percentage of the minute. */
  readonly threadCpuPercent?: number;
  readonly minutes?: Minutes<Pick<StorageUsage, 'reads' | 'writes'>>;
}

/** The memory of a storage's process, and the block cache's share of it. */
export interface StorageMemory {
  readonly limitBytes: number;
  /** The lowest memory limit that accommodates the process and the sizes that the operator has set. */
  readonly neededBytes: number;
  /** The memory that memtables and the cache share under `tuning: auto`. 0: their sizes are fixed. */
  readonly poolBytes: number;
  /**
   * The source of the cache's size: an option, the memory limit, or the default. With `default`, a
   * higher memory limit would not enlarge the cache.
   */
  readonly cacheSizedBy: 'option' | 'limit' | 'default';
  readonly cacheLimitBytes: number;
  readonly cacheBytes: number;
  /** The size of the index cache, and of the indexes and filters in use. */
  readonly indexCache?: { readonly limitBytes: number; readonly neededBytes: number };
  /** The gateway threads in use, and how many `auto` would choose. */
  readonly gatewayThreads?: { readonly used: number; readonly auto: number };
}

/** Figures for each minute of the last hour. `atMs` is the start of the minute, on the wall clock. */
type Minutes<Figures> = readonly (Figures & { readonly atMs: number })[];

export type CapacityLevel = 'ok' | 'warning' | 'critical';

/** The current and projected use of one resource of a node. */
export interface Capacity {
  /** `storage` is measured in bytes on disk, and `requests` in requests per second. */
  readonly resource: 'storage' | 'requests';
  readonly used: number;
  readonly limit: number;
  readonly level: CapacityLevel;
  /** Thresholds, as fractions of the limit. */
  readonly warning: number;
  readonly critical: number;
  readonly horizonDays: number;
  /** The forecast for the next `horizonDays`. Absent while the resource's growth is not known. */
  readonly projection?: {
    /**
     * For `storage`, the growth in bytes per month. For `requests`, the growth per quarter as a
     * fraction: 0.1 means 10 %.
     */
    readonly growth: number;
    /** The projected use at the horizon. */
    readonly used: number;
    /** Absent if the threshold is not reached before the horizon. */
    readonly warningInDays?: number;
    readonly criticalInDays?: number;
  };
}

/**
 * The number of recent log entries whose timings a process keeps. Older timings are not needed,
 * because a gateway asks for them within a fraction of a second after the write.
 */
const KEPT_ENTRIES = 2_048;
/** Maximum number of entries in one request for timings. */
export const TIMES_ASKED_MAX = 512;

/** A ring buffer with the timings of the newest log entries. */
export class RecentTimes<Times extends { readonly index: number }> {
  readonly #ring = new Array<Times | undefined>(KEPT_ENTRIES);

  put(times: Times): void {
    this.#ring[times.index % KEPT_ENTRIES] = times;
  }

  get(index: number): Times | undefined {
    const times = this.#ring[index % KEPT_ENTRIES];
    return times?.index === index ? times : undefined;
  }

  /** Returns the timings of the given entries that are still kept. */
  getMany(indexes: readonly number[]): readonly Times[] {
    return indexes.slice(0, TIMES_ASKED_MAX).flatMap((index) => this.get(index) ?? []);
  }
}
