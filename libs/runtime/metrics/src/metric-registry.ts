/**
 * The metrics of one thread: counters and histograms as plain numbers, and "observed" values that
 * are read only at a scrape. A family is all the series of one name.
 *
 * Why not the instruments of the OpenTelemetry SDK: each `record(value, attributes)` builds an
 * attribute set and looks it up by hash, once per request. Here a caller resolves name and labels
 * once, keeps the object, and a request costs a few additions and allocates nothing. The exporter
 * (`metrics-server.ts`) turns `families()` into OpenTelemetry's data model on a scrape.
 *
 * Invariants
 *   1. one name has one kind and one help text
 *   2. one name and label set is one series; asking again for a counter or histogram returns the
 *      same object
 */
import { assert } from '@kvstore/std';

export type Labels = Readonly<Record<string, string>>;

/** A summary is read at scrape time, as one series per quantile, with the label `quantile`. */
export type MetricKind = 'counter' | 'gauge' | 'histogram' | 'summary';

export class Counter {
  #value = 0;

  /** `amount` ≥ 0. */
  add(amount = 1): void {
    this.#value += amount;
  }

  get value(): number {
    return this.#value;
  }
}

/** Counts values in buckets with fixed upper bounds. As in Prometheus, the counts are never reset. */
export class Histogram {
  readonly bounds: readonly number[];
  readonly #counts: Float64Array;
  #sum = 0;

  /** `bounds`: inclusive upper bounds, ascending; values above the last are counted too. */
  constructor(bounds: readonly number[]) {
    assert(
      bounds.every((bound, i) => i === 0 || bound > (bounds[i - 1] as number)),
      'histogram bounds must ascend',
    );
    this.bounds = bounds;
    this.#counts = new Float64Array(bounds.length + 1);
  }

  record(value: number): void {
    const bounds = this.bounds;
    let bucket = 0;
    while (bucket < bounds.length && value > (bounds[bucket] as number)) bucket++;
    this.#counts[bucket] = (this.#counts[bucket] as number) + 1;
    this.#sum += value;
  }

  /** The count per bucket, not cumulative. There is one more bucket than there are bounds. */
  get counts(): readonly number[] {
    return Array.from(this.#counts);
  }

  get sum(): number {
    return this.#sum;
  }
}

/** One series of an observed metric, whose value is read from a callback at each scrape. */
export interface Observation {
  readonly value: number;
  readonly labels?: Labels;
}

/** A snapshot of a histogram at a scrape. */
export interface HistogramValue {
  readonly bounds: readonly number[];
  /** The count per bucket, not cumulative. There is one more bucket than there are bounds. */
  readonly counts: readonly number[];
  readonly sum: number;
}

/** A series is plain data, so that it can be sent between threads. */
export type Series =
  | { readonly labels: Labels; readonly value: number }
  | { readonly labels: Labels; readonly histogram: HistogramValue };

export interface MetricFamily {
  readonly name: string;
  readonly help: string;
  readonly kind: MetricKind;
  /** Whether the values of all threads are summed (see `additiveGauge`). */
  readonly isAdditive?: boolean | undefined;
  readonly series: readonly Series[];
}

interface RegisteredFamily {
  readonly help: string;
  readonly kind: MetricKind;
  isAdditive?: boolean;
  readonly stored: Map<string, { readonly labels: Labels; readonly metric: Counter | Histogram }>;
  readonly observed: (() => Iterable<Observation>)[];
}

const METRIC_NAME = /^[a-z][a-z0-9_]*$/;

export class MetricRegistry {
  readonly #families = new Map<string, RegisteredFamily>();

  /** `name` ends in `_total`. */
  counter(name: string, help: string, labels: Labels = {}): Counter {
    assert(name.endsWith('_total'), `counter ${name} must end in _total`);
    return this.#getOrCreateMetric(name, help, 'counter', labels, () => new Counter());
  }

  histogram(name: string, help: string, bounds: readonly number[], labels: Labels = {}): Histogram {
    return this.#getOrCreateMetric(name, help, 'histogram', labels, () => new Histogram(bounds));
  }

  /**
   * Registers a value that is read at each scrape. If `read` returns undefined, the series is
   * omitted from that scrape.
   */
  gauge(name: string, help: string, read: () => number | undefined, labels: Labels = {}): void {
    this.observe('gauge', name, help, () => observationsOf(read(), labels));
  }

  /** A gauge of which each thread measures its own part, so that the process reports their sum. */
  additiveGauge(name: string, help: string, read: () => number, labels: Labels = {}): void {
    this.gauge(name, help, read, labels);
    this.#getOrCreateFamily(name, help, 'gauge').isAdditive = true;
  }

  /**
   * Registers a counter whose total is kept by the caller. At each scrape, `read` returns that
   * total. The total must never decrease while the process lives. `name` ends in `_total`.
   */
  observedCounter(
    name: string,
    help: string,
    read: () => number | undefined,
    labels: Labels = {},
  ): void {
    assert(name.endsWith('_total'), `counter ${name} must end in _total`);
    this.observe('counter', name, help, () => observationsOf(read(), labels));
  }

  /** Several series of one name, read together at each scrape. */
  observe(
    kind: 'counter' | 'gauge' | 'summary',
    name: string,
    help: string,
    read: () => Iterable<Observation>,
  ): void {
    this.#getOrCreateFamily(name, help, kind).observed.push(read);
  }

  /** Returns the current values, calling every observer. */
  families(): readonly MetricFamily[] {
    return Array.from(this.#families, ([name, family]) => {
      const series: Series[] = [];
      for (const { labels, metric } of family.stored.values()) {
        series.push(
          metric instanceof Counter
            ? { labels, value: metric.value }
            : { labels, histogram: snapshotOf(metric) },
        );
      }
      for (const read of family.observed) {
        for (const { labels = {}, value } of read()) series.push({ labels, value });
      }
      return { name, help: family.help, kind: family.kind, isAdditive: family.isAdditive, series };
    });
  }

  #getOrCreateMetric<M extends Counter | Histogram>(
    name: string,
    help: string,
    kind: MetricKind,
    labels: Labels,
    create: () => M,
  ): M {
    const family = this.#getOrCreateFamily(name, help, kind);
    const labelsKey = JSON.stringify(Object.entries(labels).sort());
    const found = family.stored.get(labelsKey);
    // Invariant: one name has one kind, so the stored metric is of the requested class.
    if (found !== undefined) return found.metric as M;
    const metric = create();
    family.stored.set(labelsKey, { labels, metric });
    return metric;
  }

  #getOrCreateFamily(name: string, help: string, kind: MetricKind): RegisteredFamily {
    assert(METRIC_NAME.test(name), `metric name ${name} is not [a-z][a-z0-9_]*`);
    const found = this.#families.get(name);
    if (found !== undefined) {
      assert(
        found.kind === kind && found.help === help,
        `metric ${name} is declared twice, differently`,
      );
      return found;
    }
    const family: RegisteredFamily = { help, kind, stored: new Map(), observed: [] };
    this.#families.set(name, family);
    return family;
  }
}

function snapshotOf({ bounds, counts, sum }: Histogram): HistogramValue {
  return { bounds, counts, sum };
}

function observationsOf(value: number | undefined, labels: Labels): Observation[] {
  return value === undefined ? [] : [{ value, labels }];
}
