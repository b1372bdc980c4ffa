/**
 * Measures a storage's resource usage, for the last-minute statistics and for the node's capacity
 * projection.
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
  readonly #history: UsageHistory;
  readonly #window: MinuteWindow<'writes' | 'reads' | 'hits' | 'misses' | 'compactions' | 'cpuUs'>;
  readonly #hour: HourHistory<Pick<StorageUsage, 'reads' | 'writes'>>;
  /** Disk usage as `df` counts it. Undefined if unavailable. */
  #disk: { readonly used: number; readonly limit: number } | undefined;
  #isMeasuring = false;
  #savedAtMs = performance.now();

  private constructor(options: UsageMonitorOptions, history: UsageHistory) {
    const { replica } = options;
    this.#options = options;
    this.#history = history;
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
    this.#hour = new HourHistory(Date.now(), () => {
      const { reads, writes } = latestCounters;
      latestCounters = counters();
      return { reads: latestCounters.reads - reads, writes: latestCounters.writes - writes };
    });
    this.#window = new MinuteWindow(counters, () => {
      this.#hour.tick(Date.now());
      this.#measure().catch(crash);
    });
  }

  static async open(options: UsageMonitorOptions): Promise<UsageMonitor> {
    const history = await UsageHistory.open(join(options.directory, 'capacity.json'), options.log);
    const monitor = new UsageMonitor(options, history);
    await monitor.#measure();
    return monitor;
  }

  usage(): StorageUsage {
    // `of` holds the increase of each counter over the last minute.
    const { of, process } = this.#window.growth();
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
      minutes: this.#hour.minutes,
    };
  }

  capacity(): readonly Capacity[] {
    const { capacityMetrics: plan, capacityRequests: limit } = this.#options.config;
    const past = { days: this.#history.days, nowMs: Date.now() };
    const requests = requestCapacity(
      { ...past, used: this.#requestsPerSecond(), limit },
      plan.requests,
    );
    if (this.#disk === undefined) return [requests];
    return [storageCapacity({ ...past, ...this.#disk }, plan.storage), requests];
  }

  #requestsPerSecond(): number {
    const { writes, reads } = this.#window.growth().of;
    return Math.ceil((writes + reads) / MINUTE_SECONDS);
  }

  /**
   * Measures the disk, and records the day's usage. Status requests read the cached result, so that
   * a stalled disk does not block them.
   */
  async #measure(): Promise<void> {
    if (this.#isMeasuring) return;
    this.#isMeasuring = true;
    try {
      const { blocks, bfree, bavail, bsize } = await statfs(this.#options.directory);
      const used = (blocks - bfree) * bsize;
      if (blocks > 0) this.#disk = { used, limit: used + bavail * bsize };
      this.#history.record({
        atMs: Date.now(),
        diskBytes: used,
        peakRate: this.#requestsPerSecond(),
      });
      if (performance.now() - this.#savedAtMs < SAVE_MS) return;
      this.#savedAtMs = performance.now();
      await this.#history.save();
    } catch {
      // Ignore the error, because the store's next write reports disk problems.
    } finally {
      this.#isMeasuring = false;
    }
  }
}
