/**
 * Measures a storage's resource usage, over three spans:
 *   - the last minute, for the statistics of `usage`;
 *   - the last hour, as reads and writes per minute, also for `usage`;
 *   - past days, as disk usage and peak request rate, from which `capacity` projects. Only this
 *     history is saved to a file.
 */
import { join } from 'node:path';
import type { Config } from '@kvstore/config';
import { type Capacity, SpaceLevel, type StorageUsage } from '@kvstore/contract';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { HourHistory, MINUTE_SECONDS, MinuteWindow } from '@kvstore/metrics';
import type { SpaceGauge } from '@kvstore/process';
import type { Replica } from '@kvstore/replica';
import { crash } from '@kvstore/std';
import { requestCapacity, storageCapacity } from './projection.ts';
import { UsageHistory } from './usage-history.ts';

export interface UsageMonitorOptions {
  readonly replica: Pick<Replica, 'counters' | 'readsServed' | 'storeStatistics'>;
  readonly space: Pick<SpaceGauge, 'level' | 'roomBytes' | 'disk'>;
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
    'writes' | 'reads' | 'hits' | 'misses' | 'indexMisses' | 'compactions' | 'cpuUs'
  >;
  readonly #lastHour: HourHistory<Pick<StorageUsage, 'reads' | 'writes'>>;
  #isRecording = false;
  #savedAtMs = performance.now();

  private constructor(options: UsageMonitorOptions, history: UsageHistory) {
    const { replica } = options;
    this.#options = options;
    this.#dailyHistory = history;
    // Returns running totals. `recentCommands` counts the commands that were applied within a
    // minute of their timestamp, so a replay of the log does not count as load.
    const counters = () => {
      const { blockCache, indexCache, compaction } = replica.storeStatistics;
      const { user, system } = process.threadCpuUsage();
      return {
        writes: replica.counters.recentCommands,
        reads: replica.readsServed,
        hits: blockCache.hits,
        misses: blockCache.misses,
        indexMisses: indexCache.misses,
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
      this.#recordDay().catch(crash);
    });
  }

  static async open(options: UsageMonitorOptions): Promise<UsageMonitor> {
    const history = await UsageHistory.open(join(options.directory, 'capacity.json'), options.log);
    const monitor = new UsageMonitor(options, history);
    await monitor.#recordDay();
    return monitor;
  }

  usage(): StorageUsage {
    // `of` holds the increase of each counter over the last minute.
    const { of, process } = this.#lastMinute.growth();
    const { writes, reads, hits, misses, indexMisses, compactions, cpuUs } = of;
    const cacheHitPercent =
      hits + misses === 0 ? undefined : Math.round((100 * hits) / (hits + misses));
    return {
      process,
      writes,
      reads,
      cacheHitPercent,
      cacheMisses: misses,
      indexCacheMisses: indexMisses,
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
    const { disk, level, roomBytes } = this.#options.space;
    if (disk === undefined) return [requests];
    const used = disk.usedBytes;
    const usable = level >= SpaceLevel.low ? used : used + roomBytes;
    const usage = { ...past, used, limit: used + disk.freeBytes, usable };
    return [storageCapacity(usage, plan.storage), requests];
  }

  #requestsPerSecond(): number {
    const { writes, reads } = this.#lastMinute.growth().of;
    return Math.ceil((writes + reads) / MINUTE_SECONDS);
  }

  async #recordDay(): Promise<void> {
    const { disk } = this.#options.space;
    if (disk === undefined || this.#isRecording) return;
    this.#isRecording = true;
    try {
      this.#dailyHistory.record({
        atMs: Date.now(),
        diskBytes: disk.usedBytes,
        peakRate: this.#requestsPerSecond(),
      });
      if (performance.now() - this.#savedAtMs < SAVE_MS) return;
      this.#savedAtMs = performance.now();
      await this.#dailyHistory.save();
    } catch {
      // Ignore the error, because the store's next write reports disk problems.
    } finally {
      this.#isRecording = false;
    }
  }
}
