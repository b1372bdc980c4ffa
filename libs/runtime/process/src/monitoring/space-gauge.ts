/**
 * Measures the free space of a disk, and keeps its `SpaceLevel`. The less room is left, the more
 * often it measures, so that a fast writer cannot fill the disk between two measurements.
 */
import { type DiskRoom, type ShortDisk, SpaceLevel } from '@kvstore/contract';
import { crash } from '@kvstore/std';
import { HiddenQuota } from './hidden-quota.ts';
import { directoryBytes, Volume } from './measure-disk.ts';
import {
  type DiskUsage,
  NO_NEEDS,
  removalRoomBytes,
  roomBytes,
  shortDiskOf,
  spaceLevel,
  type SpaceNeeds,
  spareBytes,
  withinLimit,
} from './space-policy.ts';

export interface SpaceGaugeOptions {
  /** The data directory, as an absolute path. */
  readonly path: string;
  /** The most that the directory may take. */
  readonly limitBytes?: number | undefined;
  /** `sharedVolume` is set if the needs of others on that volume count too. */
  readonly needs?: (sharedVolume: number | undefined) => SpaceNeeds;
  /** Whether the last write of this process has failed. */
  readonly isWriteFailing?: () => boolean;
  readonly onMeasured?: () => void;
}

/** An upper bound on how fast a store fills its disk. */
const FILL_BYTES_PER_MS = 1024 ** 2;
const PAUSE_MS_MIN = 50;
const PAUSE_MS_MAX = 5_000;

export class SpaceGauge {
  level: SpaceLevel = SpaceLevel.ample;
  /** The last measurement, within any limit. Undefined if the disk has not reported a size. */
  disk: DiskUsage | undefined;
  roomBytes = Infinity;
  removalRoomBytes = Infinity;
  /** What the store's own work may take. Undefined if the disk has not reported a size. */
  room: DiskRoom | undefined;
  readonly #options: SpaceGaugeOptions;
  readonly #volume: Volume;
  readonly #quota: HiddenQuota;
  #timer: NodeJS.Timeout | undefined;
  #isStopped = false;

  constructor(options: SpaceGaugeOptions) {
    this.#options = options;
    this.#volume = new Volume(options.path);
    this.#quota = new HiddenQuota(options.path, this.#volume);
  }

  get sizeBytes(): number {
    return this.disk?.sizeBytes ?? Infinity;
  }

  /** The free space, less the fixed part of the reserve. */
  get bytesAboveMargin(): number {
    return this.disk === undefined ? Infinity : roomBytes(this.disk, NO_NEEDS);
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
    await this.measure();
    if (this.#isStopped) return;
    const pauseMs = Math.max(PAUSE_MS_MIN, this.roomBytes / FILL_BYTES_PER_MS);
    const measureAgain = (): void =>
      void this.#reviewQuota()
        .then(() => this.start())
        .catch(crash);
    this.#timer = setTimeout(measureAgain, Math.min(pauseMs, PAUSE_MS_MAX)).unref();
  }

  /** Measures once. After an error the last level stays, and the disk probe reports the fault. */
  async measure(): Promise<void> {
    const { path, limitBytes: configuredBytes = Infinity } = this.#options;
    const limitBytes = Math.min(configuredBytes, await this.#quota.read());
    const usedBytes = limitBytes === Infinity ? 0 : await directoryBytes(path);
    const [volume, whole] = await Promise.all([this.#volume.id(), this.#volume.measure()]);
    const limited = withinLimit(whole, limitBytes, usedBytes);
    const disk = limited ?? whole;
    if (disk !== undefined && !this.#isStopped) this.#record(disk, volume, limited !== undefined);
  }

  async #reviewQuota(): Promise<void> {
    if (this.disk === undefined) return;
    if (this.level >= SpaceLevel.low) await this.#quota.checkIfRaised();
    else if (this.#options.isWriteFailing?.() === true)
      await this.#quota.find(this.#options.needs?.(undefined).flushBytes ?? 0);
  }

  #record(disk: DiskUsage, volume: number, isLimited: boolean): void {
    // The level before a restart is unknown. Assume `low`, so that a restart resumes no writes.
    const previous = this.disk === undefined ? SpaceLevel.low : this.level;
    const needs = this.#options.needs?.(isLimited ? undefined : volume) ?? NO_NEEDS;
    this.disk = disk;
    this.level = spaceLevel(disk, needs, previous);
    this.roomBytes = roomBytes(disk, needs);
    this.removalRoomBytes = removalRoomBytes(disk, needs);
    this.room = { volume, isLimited, roomBytes: spareBytes(disk, needs) };
    this.#options.onMeasured?.();
  }
}
