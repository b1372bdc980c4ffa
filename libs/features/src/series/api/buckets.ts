/**
 * Groups the samples of a time series into buckets, which are time intervals of `stepMs`, and
 * computes one value for each bucket. Samples must be added in ascending order of time. `Buckets`
 * collects the first buckets, up to a limit, and `LastBuckets` the last ones. With a step of 0,
 * each sample is a bucket.
 */
import type { SeriesAggregate } from '@kvstore/api';
import { Statistics } from '@kvstore/service';
import type { Sample } from './block.ts';

export type Aggregate = Exclude<SeriesAggregate, 'SERIES_AGGREGATE_UNSPECIFIED'>;

export interface Bucketing {
  readonly stepMs: number;
  readonly aggregate: Aggregate;
}

export function bucketStart(time: number, stepMs: number): number {
  return stepMs === 0 ? time : time - (time % stepMs);
}

export class Buckets {
  /** The completed buckets. Each bucket's `time_ms` is its start. */
  readonly completed: Sample[] = [];
  /** The start time of the bucket being filled, or -1 before the first sample. */
  openBucketStart = -1;
  readonly #stepMs: number;
  readonly #aggregate: Aggregate;
  readonly #limit: number;
  #openBucketStats = new Statistics();
  #firstValue = 0;
  #lastValue = 0;

  constructor({ stepMs, aggregate }: Bucketing, limit: number) {
    this.#stepMs = stepMs;
    this.#aggregate = aggregate;
    this.#limit = limit;
  }

  /**
   * Whether the limit is reached. The caller must then stop adding samples. The bucket being filled
   * becomes the first one of the next page.
   */
  get isFull(): boolean {
    return this.completed.length === this.#limit;
  }

  add(time: number, value: number): void {
    if (this.openBucketStart < 0 || time - this.openBucketStart >= this.#stepMs) {
      this.close();
      this.openBucketStart = bucketStart(time, this.#stepMs);
      this.#firstValue = value;
    }
    this.#openBucketStats.add(value);
    this.#lastValue = value;
  }

  /** Completes the bucket being filled. The caller must also call this after the last sample. */
  close(): void {
    if (this.#openBucketStats.count === 0) return;
    this.completed.push({ time_ms: this.openBucketStart, value: this.#value() });
    this.#openBucketStats = new Statistics();
  }

  #value(): number {
    const stats = this.#openBucketStats;
    switch (this.#aggregate) {
      case 'AVG':
        return stats.mean;
      case 'SUM':
        return stats.sum;
      case 'MIN':
        return stats.min;
      case 'MAX':
        return stats.max;
      case 'COUNT':
        return stats.count;
      case 'FIRST':
        return this.#firstValue;
      case 'LAST':
        return this.#lastValue;
    }
  }
}

/** Takes any number of samples, and keeps at least the last `count` buckets. */
export class LastBuckets extends Buckets {
  readonly #count: number;

  constructor(bucketing: Bucketing, count: number) {
    super(bucketing, Infinity);
    this.#count = count;
  }

  override close(): void {
    super.close();
    // Drop old buckets `count` at a time, to avoid shifting the array for each one.
    if (this.completed.length === 2 * this.#count) this.completed.splice(0, this.#count);
  }
}
