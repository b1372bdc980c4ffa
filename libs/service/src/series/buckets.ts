/** Collects ascending samples in buckets, up to a limit. With a step of 1 ms, each sample is a bucket. */
import type { SeriesAggregate } from '@kvstore/api';
import { Statistics } from '../operations/statistics.ts';
import type { Sample } from './block.ts';

export type Aggregate = Exclude<SeriesAggregate, 'SERIES_AGGREGATE_UNSPECIFIED'>;

export class Buckets {
  /** The complete buckets, each with its start as time. */
  readonly closed: Sample[] = [];
  /** The start of the bucket that takes samples. -1: there is none yet. */
  openAt = -1;
  readonly #stepMs: number;
  readonly #aggregate: Aggregate;
  readonly #limit: number;
  #open = new Statistics();
  #first = 0;
  #last = 0;

  constructor(stepMs: number, aggregate: Aggregate, limit: number) {
    this.#stepMs = stepMs;
    this.#aggregate = aggregate;
    this.#limit = limit;
  }

  /** Then the open bucket is the first one of the next page. */
  get isFull(): boolean {
    return this.closed.length === this.#limit;
  }

  add(time: number, value: number): void {
    if (this.openAt < 0 || time - this.openAt >= this.#stepMs) {
      this.close();
      this.openAt = time - (time % this.#stepMs);
      this.#first = value;
    }
    this.#open.add(value);
    this.#last = value;
  }

  close(): void {
    if (this.#open.count === 0) return;
    this.closed.push({ time_ms: this.openAt, value: this.#value() });
    this.#open = new Statistics();
  }

  #value(): number {
    const open = this.#open;
    switch (this.#aggregate) {
      case 'AVG':
        return open.mean;
      case 'SUM':
        return open.sum;
      case 'MIN':
        return open.min;
      case 'MAX':
        return open.max;
      case 'COUNT':
        return open.count;
      case 'FIRST':
        return this.#first;
      case 'LAST':
        return this.#last;
    }
  }
}
