/**
 * Measures the free space of a disk, and keeps its `SpaceLevel`. The less room is left, the more
 * often it measures, so that a fast writer cannot fill the disk between two measurements.
 */
import type { StatsFs } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { type ShortDisk, SpaceLevel } from '@kvstore/contract';
import { crash } from '@kvstore/std';
import {
  type DiskSpace,
  NO_NEEDS,
  roomBytes,
  shortDiskOf,
  spaceLevel,
  type SpaceNeeds,
} from './space-policy.ts';

export interface SpaceGaugeOptions {
  /** An absolute path on the disk. */
  readonly path: string;
  readonly needs?: () => SpaceNeeds;
  readonly onMeasured?: () => void;
}

/** An upper bound on how fast a store fills its disk. */
const FILL_BYTES_PER_MS = 1024 ** 2;
const PAUSE_MS_MIN = 50;
const PAUSE_MS_MAX = 5_000;

export class SpaceGauge {
  level: SpaceLevel = SpaceLevel.ample;
  /** The last measurement, as `df` counts. Undefined if the disk has not reported a size. */
  disk: (DiskSpace & { readonly usedBytes: number }) | undefined;
  roomBytes = Infinity;
  readonly #options: SpaceGaugeOptions;
  #timer: NodeJS.Timeout | undefined;
  #isStopped = false;

  constructor(options: SpaceGaugeOptions) {
    this.#options = options;
  }

  get sizeBytes(): number {
    return this.disk?.sizeBytes ?? Infinity;
  }

  /** Undefined while the disk has room for more data. */
  get shortDisk(): ShortDisk | undefined {
    return this.disk && this.level >= SpaceLevel.low ? shortDiskOf(this.disk) : undefined;
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  /** Resolves after the first measurement, and goes on measuring until `stop`. */
  async start(): Promise<void> {
    // After an error the last level stays. The disk probe reports the fault.
    const stats = await statfs(this.#options.path).catch(() => undefined);
    if (this.#isStopped) return;
    if (stats !== undefined && stats.blocks > 0) this.#record(stats);
    const pauseMs = Math.max(PAUSE_MS_MIN, this.roomBytes / FILL_BYTES_PER_MS);
    const measureAgain = (): void => void this.start().catch(crash);
    this.#timer = setTimeout(measureAgain, Math.min(pauseMs, PAUSE_MS_MAX)).unref();
  }

  #record({ blocks, bfree, bavail, bsize }: StatsFs): void {
    // The level before a restart is unknown. Assume `low`, so that a restart resumes no writes.
    const previous = this.disk === undefined ? SpaceLevel.low : this.level;
    const needs = this.#options.needs?.() ?? NO_NEEDS;
    this.disk = {
      sizeBytes: blocks * bsize,
      freeBytes: bavail * bsize,
      usedBytes: (blocks - bfree) * bsize,
    };
    this.level = spaceLevel(this.disk, needs, previous);
    this.roomBytes = roomBytes(this.disk, needs);
    this.#options.onMeasured?.();
  }
}
