/**
 * Tracks the ranges of log time that can be restored from one backup destination. A range ends at a
 * gap if the archived log after it is missing. Each gap is reported once.
 *
 * A survey (a scan of the destination) can be slow, because a year of log has hundreds of thousands
 * of files. So the pause between surveys grows with their duration.
 */
import type { RestoreRange } from '@kvstore/contract';
import type { Clock } from '@kvstore/std';
import { ignoreBackupError } from '../backup-error.ts';
import type { Repository } from '../repository/repository.ts';
import { type KnownDamage, RangeReader } from './range-reader.ts';

export interface SurveyOptions {
  /** Throws `BackupError`. */
  readonly repository: () => Promise<Repository>;
  readonly damage: () => KnownDamage | undefined;
  /**
   * Reports a gap. `toMs` is undefined if no range follows the gap. `isNew` is false for the gaps
   * that the first survey of this process finds, since they may be old.
   */
  readonly onGap: (fromMs: number, toMs: number | undefined, isNew: boolean) => void;
  readonly clock: Pick<Clock, 'monotonicMs'>;
}

/**
 * The minimum pause after a survey: a multiple of its duration, within bounds. The row depends on
 * the cause of the next survey: a background refresh, or a request that needs the ranges.
 */
const PAUSES = {
  background: { factor: 100, msMin: 60_000, msMax: 3_600_000 },
  request: { factor: 10, msMin: 0, msMax: 600_000 },
} as const;

export class RangeSurvey {
  readonly #options: SurveyOptions;
  readonly #reader = new RangeReader();
  #ranges: readonly RestoreRange[] | undefined;
  /** The times at which the reported gaps begin. Undefined before the first survey. */
  #reportedGaps: ReadonlySet<number> | undefined;
  #running: Promise<void> | undefined;
  #endedAtMs = -Infinity;
  /**
   * Durations of the last two surveys. The shorter is used, because one survey may have waited for
   * a hung destination.
   */
  #durationsMs: readonly [number, number] = [0, 0];

  constructor(options: SurveyOptions) {
    this.#options = options;
  }

  /** Undefined if the destination was not read yet, or cannot be read. */
  get ranges(): readonly RestoreRange[] | undefined {
    return this.#ranges;
  }

  /**
   * Begins a survey if one is due. If one is already running, a `request` waits for it, and a
   * `background` call returns at once. Rejects only on a bug.
   */
  async refresh(cause: keyof typeof PAUSES): Promise<void> {
    const { factor, msMin, msMax } = PAUSES[cause];
    const surveyMs = Math.min(...this.#durationsMs);
    const pauseMs = Math.min(Math.max(factor * surveyMs, msMin), msMax);
    if (this.#options.clock.monotonicMs() - this.#endedAtMs < pauseMs) return;
    if (cause === 'request' || this.#running === undefined) await this.#run();
  }

  /** Waits for any running survey, then runs a new one with an empty cache. */
  async rescan(): Promise<void> {
    await this.#running;
    this.#reader.clearCache();
    await this.#run();
  }

  #run(): Promise<void> {
    this.#running ??= this.#survey().finally(() => (this.#running = undefined));
    return this.#running;
  }

  async #survey(): Promise<void> {
    const { clock } = this.#options;
    const beganMs = clock.monotonicMs();
    let ranges = await this.#read().catch(ignoreBackupError);
    // Confirm a new gap with a second read, because a listing taken while files are merged or
    // removed may show a gap that does not exist.
    if (ranges?.some((range) => this.#endsAtUnreportedGap(range))) {
      ranges = await this.#read().catch(ignoreBackupError);
    }
    this.#ranges = ranges;
    this.#endedAtMs = clock.monotonicMs();
    if (ranges === undefined) return;
    this.#durationsMs = [this.#endedAtMs - beganMs, this.#durationsMs[0]];
    for (const [at, range] of ranges.entries()) {
      if (!this.#endsAtUnreportedGap(range)) continue;
      const isNew = this.#reportedGaps !== undefined;
      this.#options.onGap(range.toMs, ranges[at + 1]?.fromMs, isNew);
    }
    this.#reportedGaps = new Set(
      ranges.filter(({ endsAtGap }) => endsAtGap).map(({ toMs }) => toMs),
    );
  }

  async #read(): Promise<readonly RestoreRange[] | undefined> {
    const { repository, damage } = this.#options;
    return this.#reader.read(await repository(), damage());
  }

  #endsAtUnreportedGap({ endsAtGap, toMs }: RestoreRange): boolean {
    return endsAtGap && this.#reportedGaps?.has(toMs) !== true;
  }
}
