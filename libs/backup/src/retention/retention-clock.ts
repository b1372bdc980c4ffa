/**
 * Retention deletes backups by age, so a clock that is wrongly set a year ahead could expire them.
 * To prevent that, this clock reports log time (the cluster's clock) together with its jumps, and
 * retention discounts the jumps (ADR 42).
 *
 * A jump is an advance of log time that exceeds the advance of the monotonic clock by 15 minutes
 * (`JUMP_MS_MIN`) or more. Each call of `read` takes a reading of both clocks, and compares it with
 * the previous one. A single-node store cannot tell downtime from a clock that was set ahead while
 * it was down, so its downtime also counts as a jump.
 *
 * Invariant: a reading includes every jump up to its `nowMs`.
 */
import type { LogClock } from '@kvstore/cluster-client';
import * as z from 'zod';
import { BackupError } from '../backup-error.ts';
import { readStateFile, writeStateFile } from '../state-file.ts';
import type { ClockJump, DatedBackup } from './kept-backups.ts';

export interface RetentionTime {
  /**
   * The log time of this reading. 0 while log time or the previous reading is unknown, so that
   * every backup counts as recent.
   */
  readonly nowMs: number;
  readonly jumps: readonly ClockJump[];
}

export interface RetentionClockOptions {
  /**
   * Once `isKnown` is true, the `wallMs` of this clock returns log time, not the time of this
   * machine.
   */
  readonly clock: Pick<LogClock, 'isKnown' | 'wallMs' | 'monotonicMs'>;
  /** The file that keeps the last reading across restarts. */
  readonly stateFilePath: string;
  readonly isSingleNode: () => boolean;
  /**
   * Lists the backups, newest first. On a single node, their times stand in for the last reading if
   * the file at `stateFilePath` does not exist. Throws `BackupError`.
   */
  readonly backups: () => Promise<readonly DatedBackup[]>;
  readonly onJump: (ms: number) => void;
}

/**
 * The longest time between two readings. Must be shorter than `JUMP_MS_MIN`, because a jump is
 * dated at the midpoint of the readings around it. Take readings of 12:00 and 12:20, with 5 real
 * minutes between them. Backups before the jump are dated up to 12:05, and those after it from
 * 12:15 on. So the midpoint, 12:10, separates them.
 */
export const RETENTION_CLOCK_MS = 5 * 60_000;
const JUMP_MS_MIN = 15 * 60_000;
const DAY_MS = 86_400_000;
const JUMPS_MAX = 1_000;
const UNKNOWN: RetentionTime = { nowMs: 0, jumps: [] };

const stateSchema = z.object({
  nowMs: z.number(),
  jumps: z.array(z.object({ atMs: z.number(), ms: z.number() })),
});

export class RetentionClock {
  readonly #options: RetentionClockOptions;
  #lastReading: RetentionTime | undefined;
  /** Time of the last reading, or of startup, on the monotonic clock. */
  #lastReadMonotonicMs: number;
  #previousRead: Promise<unknown> = Promise.resolve();

  constructor(options: RetentionClockOptions) {
    this.#options = options;
    this.#lastReadMonotonicMs = options.clock.monotonicMs();
  }

  /**
   * Takes a reading, records any jump since the last one, and saves the result. Concurrent calls
   * run one after another. Rejects only on a bug.
   */
  read(): Promise<RetentionTime> {
    const reading = this.#previousRead.then(() => this.#read());
    this.#previousRead = reading;
    return reading;
  }

  async #read(): Promise<RetentionTime> {
    const { clock, stateFilePath, onJump } = this.#options;
    if (!clock.isKnown) return UNKNOWN;
    const last = this.#lastReading ?? (await this.#readBaseline());
    if (last === undefined) return UNKNOWN;
    const [nowMs, monotonicNowMs] = [clock.wallMs(), clock.monotonicMs()];
    const logElapsedMs = nowMs - last.nowMs;
    const realElapsedMs = monotonicNowMs - this.#lastReadMonotonicMs;
    const jumpMs = Math.round(logElapsedMs - realElapsedMs);
    let { jumps } = last;
    if (jumpMs >= JUMP_MS_MIN) {
      jumps = [...jumps, { atMs: (last.nowMs + nowMs) / 2, ms: jumpMs }].slice(-JUMPS_MAX);
      onJump(jumpMs);
    }
    this.#lastReading = { nowMs, jumps };
    this.#lastReadMonotonicMs = monotonicNowMs;
    await writeStateFile(stateFilePath, this.#lastReading);
    return this.#lastReading;
  }

  /**
   * Returns the baseline for the first reading: the latest time known to have been reached before
   * the service started. Returns undefined if the backups are needed for this and cannot be listed.
   */
  async #readBaseline(): Promise<RetentionTime | undefined> {
    const { clock, stateFilePath, isSingleNode, backups } = this.#options;
    // The log time at which this service started. Before the first reading, `#lastReadMonotonicMs`
    // is the time of startup.
    const startMs = clock.wallMs() - (clock.monotonicMs() - this.#lastReadMonotonicMs);
    const saved = await readStateFile(stateFilePath, stateSchema);
    // With several nodes, downtime does not count as a jump, so measure from the start of this
    // service.
    if (!isSingleNode()) return { nowMs: startMs, jumps: saved?.jumps ?? [] };
    if (saved !== undefined) return saved;
    try {
      return { nowMs: estimateShutdownMs(await backups(), startMs), jumps: [] };
    } catch (error) {
      if (error instanceof BackupError) return undefined;
      throw error;
    }
  }
}

/**
 * Estimates when the service last ran, if there is no state file, as after an upgrade from a
 * version that writes none. Returns `startMs` if the backups give no sign of a jump.
 */
function estimateShutdownMs(newestFirst: readonly DatedBackup[], startMs: number): number {
  const times = newestFirst.map(({ time }) => Date.parse(time));
  // Ignore the most recent backups. They may already be dated after a jump, and would hide it.
  const lastBackupMs = times.find((ms) => ms < startMs - JUMP_MS_MIN);
  if (lastBackupMs === undefined) return startMs;
  // The service may have run for a day after that backup, so only a longer gap counts as a jump.
  return startMs - lastBackupMs > DAY_MS ? lastBackupMs : startMs;
}
