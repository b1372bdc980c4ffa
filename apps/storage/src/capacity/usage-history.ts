/**
 * The daily resource usage of a node, kept in `capacity.json` next to its storage.
 *
 *   {"format": 1, "days": [{"at_ms": …, "disk_bytes": …, "peak_rate": …}]}
 *
 * The file is used only to project future usage. A file that cannot be read is logged, and the
 * history starts over.
 */
import { readFile } from 'node:fs/promises';
import { replaceFile } from '@kvstore/files';
import { errorCode } from '@kvstore/lifecycle';
import type { EventLog } from '@kvstore/lifecycle/logs';

export const DAY_MS = 86_400_000;
const FORMAT = 1;
const DAYS_MAX = 100;

export interface DailyUsage {
  /** The time of the last measurement of that UTC day. */
  readonly atMs: number;
  readonly diskBytes: number;
  /** Requests per second in the day's busiest minute. */
  readonly peakRate: number;
}

export class UsageHistory {
  readonly #path: string;
  #days: readonly DailyUsage[];

  private constructor(path: string, days: readonly DailyUsage[]) {
    this.#path = path;
    this.#days = days;
  }

  static async open(path: string, log: EventLog): Promise<UsageHistory> {
    try {
      return new UsageHistory(path, parseDays(await readFile(path, 'utf8')));
    } catch (error) {
      if (errorCode(error) !== 'ENOENT') {
        log.event('warn', 'the usage history cannot be read: it starts over', {
          path,
          cause: error instanceof Error ? error.message : String(error),
          consequence: 'growth cannot be measured for the next few days',
        });
      }
      return new UsageHistory(path, []);
    }
  }

  /** The oldest first. */
  get days(): readonly DailyUsage[] {
    return this.#days;
  }

  /**
   * Records a measurement for its day. If the clock was set back, the history may already have
   * later days. Those days are kept, but projections ignore them.
   */
  record(measurement: DailyUsage): void {
    const dayOf = ({ atMs }: DailyUsage): number => Math.floor(atMs / DAY_MS);
    const sameDay = this.#days.find((each) => dayOf(each) === dayOf(measurement));
    const earlierDays = this.#days.filter((each) => dayOf(each) < dayOf(measurement));
    const laterDays = this.#days
      .filter((each) => dayOf(each) > dayOf(measurement))
      .slice(0, DAYS_MAX);
    const peakRate = Math.max(measurement.peakRate, sameDay?.peakRate ?? 0);
    // Keep the last `DAYS_MAX - 1` earlier days, which makes `DAYS_MAX` with today.
    this.#days = [...earlierDays.slice(1 - DAYS_MAX), { ...measurement, peakRate }, ...laterDays];
  }

  async save(): Promise<void> {
    const days = this.#days.map(({ atMs, diskBytes, peakRate }) => ({
      at_ms: atMs,
      disk_bytes: diskBytes,
      peak_rate: peakRate,
    }));
    await replaceFile(this.#path, `${JSON.stringify({ format: FORMAT, days })}\n`);
  }
}

function parseDays(text: string): readonly DailyUsage[] {
  const { format, days } = JSON.parse(text) as Readonly<Record<string, unknown>>;
  if (format !== FORMAT || !Array.isArray(days)) throw new Error(`it is not in format ${FORMAT}`);
  let previousAtMs = -DAY_MS;
  // Up to `DAYS_MAX` past days, and as many later ones from before the clock was set back.
  return days.slice(-2 * DAYS_MAX).map((day: Readonly<Record<string, unknown>>) => {
    const atMs = amountOf(day['at_ms']);
    if (atMs <= previousAtMs) throw new Error('its days are not in order');
    previousAtMs = atMs;
    return { atMs, diskBytes: amountOf(day['disk_bytes']), peakRate: amountOf(day['peak_rate']) };
  });
}

function amountOf(value: unknown): number {
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= 0) return value;
  throw new Error(`${JSON.stringify(value)} is not a valid amount`);
}
