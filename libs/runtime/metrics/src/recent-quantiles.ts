/**
 * Reports quantiles of a histogram's recent values.
 *
 * Values are collected in intervals. A read that finds the current interval at least a minute old
 * resets the histogram and begins the next interval, so no timer has to wake an idle process. Each
 * quantile is computed for the current and for the previous interval, and the larger result is
 * reported.
 *
 * So every value is taken into account for at least a minute. A reader that polls once a minute
 * misses nothing, however often other readers poll.
 *
 * Except in the first interval, the quantiles of fewer than `COUNT_MIN` values count as 0. Such an
 * interval contributes only its maximum.
 */
import type { Observation } from './metric-registry.ts';

export interface RecordedHistogram {
  readonly count: number;
  readonly max: number;
  percentile(percentile: number): number;
  reset(): void;
}

const QUANTILES = ['0.5', '0.99', '0.999'] as const;
const INTERVAL_MS = 60_000;
/** Quantiles of fewer values than this are meaningless. */
const COUNT_MIN = 100;

interface Quantiles {
  /** In the order of `QUANTILES`. */
  readonly values: readonly number[];
  readonly max: number;
}

export class RecentQuantiles {
  readonly #histogram: RecordedHistogram;
  readonly #now: () => number;
  #intervalStartMs: number;
  #previous: Quantiles | undefined;

  constructor(histogram: RecordedHistogram, now = () => performance.now()) {
    this.#histogram = histogram;
    this.#now = now;
    this.#intervalStartMs = now();
  }

  /** One series for each quantile, in the histogram's unit times `scale`; quantile 1 is the maximum. */
  observations(scale: number): readonly Observation[] {
    const { values, max } = this.#readAndRotate();
    return [
      ...QUANTILES.map((quantile, i) => ({
        value: (values[i] ?? 0) * scale,
        labels: { quantile },
      })),
      { value: max * scale, labels: { quantile: '1' } },
    ];
  }

  #readAndRotate(): Quantiles {
    const previous = this.#previous;
    const current = this.#current();
    if (this.#now() - this.#intervalStartMs >= INTERVAL_MS) {
      this.#previous = current;
      this.#histogram.reset();
      this.#intervalStartMs = this.#now();
    }
    return previous === undefined ? current : larger(previous, current);
  }

  #current(): Quantiles {
    const { count, max } = this.#histogram;
    // With too few values, report 0, so that the previous interval's quantiles win in `larger`.
    const isReportable = this.#previous === undefined || count >= COUNT_MIN;
    const values = QUANTILES.map((quantile) =>
      isReportable ? this.#histogram.percentile(Number(quantile) * 100) : 0,
    );
    return { values, max };
  }
}

function larger(a: Quantiles, b: Quantiles): Quantiles {
  const values = a.values.map((value, i) => Math.max(value, b.values[i] ?? 0));
  return { values, max: Math.max(a.max, b.max) };
}
