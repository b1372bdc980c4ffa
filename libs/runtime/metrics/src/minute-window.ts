/** Tracks the growth of counters, and the process's resource usage, over the last minute. */
import { hostname } from 'node:os';
import type { ProcessUsage } from '@kvstore/contract';
import { residentBytes } from '@kvstore/system';

const SAMPLE_MS = 5_000;
/** The oldest sample is 55 to 60 s old. */
const SAMPLES = 12;

interface Sample<Name extends string> {
  readonly atMs: number;
  readonly cpuUs: number;
  readonly counters: Readonly<Record<Name, number>>;
}

export class MinuteWindow<Name extends string> {
  readonly #read: () => Readonly<Record<Name, number>>;
  readonly #samples: Sample<Name>[];

  /**
   * The timer does not keep the process alive. `onSample` is called after each sample, for other
   * measurements at the same interval.
   */
  constructor(read: () => Readonly<Record<Name, number>>, onSample?: () => void) {
    this.#read = read;
    this.#samples = [this.#sample()];
    setInterval(() => {
      if (this.#samples.push(this.#sample()) > SAMPLES) this.#samples.shift();
      onSample?.();
    }, SAMPLE_MS).unref();
  }

  /**
   * Returns how much each counter has grown since the oldest sample (in `of`), and the process's
   * resource usage. Growth is never negative, even if a counter was reset.
   */
  growth(): { readonly of: Readonly<Record<Name, number>>; readonly process: ProcessUsage } {
    const [before, now] = [this.#samples[0] as Sample<Name>, this.#sample()];
    const increases: Record<Name, number> = { ...now.counters };
    for (const name of Object.keys(increases) as Name[]) {
      increases[name] = Math.max(0, increases[name] - before.counters[name]);
    }
    const elapsedMs = Math.max(1, now.atMs - before.atMs);
    return {
      of: increases,
      process: {
        id: `${hostname()} ${process.pid}`,
        // Dividing by 10 combines two conversions: µs to ms (/ 1000), and ratio to percent (* 100).
        cpuPercent: Math.round((now.cpuUs - before.cpuUs) / 10 / elapsedMs),
        memoryBytes: residentBytes() ?? 0,
      },
    };
  }

  #sample(): Sample<Name> {
    const { user, system } = process.cpuUsage();
    return { atMs: performance.now(), cpuUs: user + system, counters: this.#read() };
  }
}
