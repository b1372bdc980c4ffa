/**
 * Measures a storage's resource usage, over three spans:
 *   - the last minute, for the statistics of `usage`;
 *   - the last hour, as reads and writes per minute, also for `usage`;
 *   - past days, as disk usage and peak request rate, from which `capacity` projects. Only this
 *     history is saved to a file.
 */
import { statfs } from 'node:fs/promises';
import { join } from 'node:path';
import type { Config } from '@kvstore/config';
import type { Capacity, StorageUsage } from '@kvstore/contract';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { HourHistory, MINUTE_SECONDS, MinuteWindow } from '@kvstore/metrics';
import type { Replica } from '@kvstore/replica';
import { crash } from '@kvstore/std';
import { requestCapacity, storageCapacity } from './projection.ts';
import { UsageHistory } from './usage-history.ts';

export interface UsageMonitorOptions {
  readonly replica: Pick<Replica, 'counters' | 'readsServed' | 'storeStatistics'>;
  /** The directory of the storage. */
  readonly directory: string;
  readonly config: Pick<Config, 'capacityMetrics' | 'capacityRequests'>;
  readonly log: EventLog;
}

const SAVE_MS = 3_600_000;

export class UsageMonitor {
  readonly #options: UsageMonitorOptions;
  readonly #dailyHistory: UsageHistory;
  readonly #lastMinute: MinuteWindow<
    'writes' | 'reads' | 'hits' | 'misses' | 'compactions' | 'cpuUs'
  >;
  readonly #lastHour: HourHistory<Pick<StorageUsage, 'reads' | 'writes'>>;
  /** Disk usage as `df` counts it. Undefined if unavailable. */
  #disk: { readonly used: number; readonly limit: number } | undefined;
  #isMeasuring = false;
  #savedAtMs = performance.now();

  private constructor(options: UsageMonitorOptions, history: UsageHistory) {
    const { replica } = options;
    this.#options = options;
    this.#dailyHistory = history;
    // Returns running totals. `recentCommands` counts the commands that were applied within a
    // minute of their timestamp, so a replay of the log does not count as load.
    const counters = () => {
      const { blockCache, compaction } = replica.storeStatistics;
      const { user, system } = process.threadCpuUsage();
      return {
        writes: replica.counters.recentCommands,
        reads: replica.readsServed,
        hits: blockCache.hits,
        misses: blockCache.misses,
        compactions: compaction.count,
        cpuUs: user + system,
      };
    };
    let latestCounters = counters();
    // The callback runs at the end of each minute, and returns the reads and writes of that minute.
    this.#lastHour = new HourHistory(Date.now(), () => {
      const { reads, writes } = latestCounters;
      latestCounters = counters();
      return { reads: latestCounters.reads - reads, writes: latestCounters.writes - writes };
    });
    // The window samples the counters on a timer. The callback runs after each sample, so the other
    // measurements need no timer of their own.
    this.#lastMinute = new MinuteWindow(counters, () => {
      this.#lastHour.tick(Date.now());
      this.#measureDiskAndRecordDay().catch(crash);
    });
  }

  static async open(options: UsageMonitorOptions): Promise<UsageMonitor> {
    const history = await UsageHistory.open(join(options.directory, 'capacity.json'), options.log);
    const monitor = new UsageMonitor(options, history);
    await monitor.#measureDiskAndRecordDay();
    return monitor;
  }

  usage(): StorageUsage {
    // `of` holds the increase of each counter over the last minute.
    const { of, process } = this.#lastMinute.growth();
    const { writes, reads, hits, misses, compactions, cpuUs } = of;
    const cacheHitPercent =
      hits + misses === 0 ? undefined : Math.round((100 * hits) / (hits + misses));
    return {
      process,
      writes,
      reads,
      cacheHitPercent,
      cacheMisses: misses,
      compactions,
      threadCpuPercent: Math.round((100 * cpuUs) / 1e6 / MINUTE_SECONDS),
      minutes: this.#lastHour.minutes,
    };
  }

  capacity(): readonly Capacity[] {
    const { capacityMetrics: plan, capacityRequests: limit } = this.#options.config;
    const past = { days: this.#dailyHistory.days, nowMs: Date.now() };
    const requests = requestCapacity(
      { ...past, used: this.#requestsPerSecond(), limit },
      plan.requests,
    );
    if (this.#disk === undefined) return [requests];
    return [storageCapacity({ ...past, ...this.#disk }, plan.storage), requests];
  }

  #requestsPerSecond(): number {
    const { writes, reads } = this.#lastMinute.growth().of;
    return Math.ceil((writes + reads) / MINUTE_SECONDS);
  }

  /**
   * Measures the disk, and records the day's usage. Status requests read the cached result, so that
   * a stalled disk does not block them.
   */
  async #measureDiskAndRecordDay(): Promise<void> {
    if (this.#isMeasuring) return;
    this.#isMeasuring = true;
    try {
      const { blocks, bfree, bavail, bsize } = await statfs(this.#options.directory);
      const used = (blocks - bfree) * bsize;
      if (blocks > 0) this.#disk = { used, limit: used + bavail * bsize };
      this.#dailyHistory.record({
        atMs: Date.now(),
        diskBytes: used,
        peakRate: this.#requestsPerSecond(),
      });
      if (performance.now() - this.#savedAtMs < SAVE_MS) return;
      this.#savedAtMs = performance.now();
      await this.#dailyHistory.save();
    } catch {
      // Ignore the error, because the store's next write reports disk problems.
    } finally {
      this.#isMeasuring = false;
    }
  }
}
