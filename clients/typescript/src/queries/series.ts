/**
 * A time series: numeric samples with millisecond timestamps. The samples are stored in ordinary
 * keys that begin with the name of the series.
 */
import type { SampleInput, SeriesAggregate } from '../gen/operations.ts';
import {
  checkArray,
  checkBoolean,
  checkCount,
  checkMembers,
  checkOptions,
  checkName,
  checkPrintable,
  checkText,
  invalid,
  rule,
  type Rules,
} from '../model/checks.ts';
import { checkDuration, type Duration, millisecondsOf, wholeSeconds } from '../model/duration.ts';
import { type Checked, checkGuards } from '../model/guards.ts';
import { CALL_RULES, type CallOptions } from '../model/options.ts';
import {
  checkReadTime,
  epochMsOf,
  type Instant,
  isoTimeOf,
  type ReadTime,
  timeField,
} from '../model/read-time.ts';
import { type Caller, replyPages } from './analytics.ts';
import { SampleClock } from './sample-clock.ts';

export interface Sample {
  /**
   * Milliseconds since 1970. A read with `step` returns one sample for each interval (bucket), with
   * the time of the bucket's start.
   */
  readonly time: number;
  readonly value: number;
}

export interface NewSample {
  /**
   * By default the time of the call, by the clock of this machine. A sample without a time never
   * replaces another.
   */
  readonly time?: Instant | number;
  readonly value: number;
}

export interface AppendOptions extends CallOptions {
  /** How long these samples are kept, from now on. By default they do not expire. */
  readonly retention?: Duration;
  readonly idempotencyKey?: string;
}

/** A number is milliseconds since 1970. */
export interface TimeRange {
  readonly from?: Instant | number;
  /** The exclusive end of the range. */
  readonly to?: Instant | number;
}

/** The options of a read. `timeout` applies to each page separately. */
export interface SeriesReadOptions extends TimeRange, CallOptions {
  /** The length of a bucket, such as `'5m'`. Without it, raw samples are returned. */
  readonly step?: Exclude<Duration, number>;
  /** The function that computes the value of a bucket. Default: `avg`. */
  readonly aggregate?: SeriesAggregate;
  readonly revision?: number;
  /** Reads the series as it was stored at this time. `from` and `to` select its samples. */
  readonly time?: ReadTime;
  /** Newest first. */
  readonly reverse?: boolean;
  /** The maximum number of samples or buckets. */
  readonly limit?: number;
}

/** The separator that follows the series name in each of its keys. */
const SAMPLES_SEPARATOR = '/@samples/';
const PAGE_SIZE = 10_000;

const checkMilliseconds = rule(
  'a Date, a Temporal.Instant, or whole milliseconds since 1970',
  (time) => Number.isSafeInteger(msOf(time)),
);

function msOf(time: unknown): number {
  return typeof time === 'number' ? time : epochMsOf(time);
}

function checkTime(time: unknown, name: string): void {
  checkMilliseconds(time, name);
  // As seconds, these are the years 2001 to 2096.
  if (typeof time !== 'number' || time < 1e9 || time >= 4e9) return;
  throw invalid(
    `${name} looks like seconds, but a number is milliseconds: multiply ${time} by 1000, or pass a Date`,
  );
}

/** A number would be seconds as a duration, beside times that are milliseconds. */
function checkStep(step: unknown, name: string): void {
  if (typeof step === 'number')
    throw invalid(`${name} needs a unit: write '${step}s' or '${step}ms'`);
  checkDuration(step, name);
}

const checkValue = rule('a finite number', Number.isFinite);
const SAMPLE_RULES: Rules = { time: checkTime, value: checkValue };
const APPEND_RULES: Rules = {
  ...CALL_RULES,
  retention: checkDuration,
  idempotencyKey: checkPrintable,
};
const RANGE_RULES: Rules = { from: checkTime, to: checkTime };
const LATEST_RULES: Rules = {
  ...CALL_RULES,
  ...RANGE_RULES,
  step: checkStep,
  aggregate: checkText,
  revision: checkCount,
  time: checkReadTime,
};
const READ_RULES: Rules = { ...LATEST_RULES, reverse: checkBoolean, limit: checkCount };

export class Series {
  readonly name: string;
  readonly #kv: Caller;
  readonly #clock: SampleClock;
  /** Returns a client that keeps the credentials of the current caller. */
  readonly #ofCaller: () => Caller;

  constructor(kv: Caller, name: string, clock = new SampleClock(), ofCaller = () => kv) {
    checkName(name, 'the name');
    this.name = name;
    this.#kv = kv;
    this.#clock = clock;
    this.#ofCaller = ofCaller;
  }

  /** Appends up to 10,000 samples atomically. A sample with a time replaces earlier ones with that time. */
  async append(
    samples: readonly NewSample[],
    options: AppendOptions = {},
  ): Promise<{ readonly revision: number }> {
    checkArray(samples, 'samples');
    checkOptions(options, APPEND_RULES);
    const { retention = 0, idempotencyKey = '', ...callOptions } = options;
    const request = {
      name: this.name,
      samples: this.#inputsOf(samples),
      retention_seconds: wholeSeconds(retention),
      idempotency_key: idempotencyKey,
    };
    const { revision = 0 } = await this.#kv.call('SeriesAppend', request, callOptions);
    return { revision };
  }

  /**
   * Assigns a time to each sample without one. `keep_others` stops such a sample from replacing
   * another one in the same millisecond.
   */
  #inputsOf(samples: readonly NewSample[]): readonly SampleInput[] {
    for (const sample of samples) checkMembers(sample, 'a sample', SAMPLE_RULES);
    const untimed = samples.filter(({ time }) => time === undefined);
    // Reserve consecutive milliseconds, one for each sample without a time.
    let nextTimeMs = this.#clock.reserve(this.name, untimed.length);
    return samples.map(({ time, value }) =>
      time === undefined
        ? { time_ms: nextTimeMs++, value, keep_others: true }
        : { time_ms: msOf(time), value },
    );
  }

  /** Yields samples in time order, at one revision. Buckets without a sample are left out. */
  read(options: SeriesReadOptions = {}): AsyncGenerator<Sample, void> {
    return this.#read(this.#ofCaller(), options);
  }

  async *#read(kv: Caller, options: SeriesReadOptions): AsyncGenerator<Sample, void> {
    checkOptions(options, READ_RULES);
    const {
      from,
      to,
      step,
      aggregate,
      revision = 0,
      time: storedAt,
      reverse,
      limit = Infinity,
      ...callOptions
    } = options;
    const request = {
      name: this.name,
      limit: Math.min(limit, PAGE_SIZE),
      revision,
      ...timeField(storedAt),
      from: from === undefined ? '' : boundOf(from),
      to: to === undefined ? '' : boundOf(to),
      step: step === undefined ? '' : `${millisecondsOf(step)}ms`,
      ...(aggregate !== undefined && { aggregate }),
      ...(reverse === true && { reverse }),
    };
    let samplesLeft = limit;
    for await (const { samples = [] } of replyPages(kv, 'SeriesGet', request, callOptions)) {
      for (const { time_ms: time = 0, value = 0 } of samples.slice(0, samplesLeft))
        yield { time, value };
      samplesLeft -= samples.length;
      if (samplesLeft <= 0) return;
    }
  }

  /** The sample with the highest time, or the last bucket. Undefined if there is none. */
  async latest(
    options: Omit<SeriesReadOptions, 'reverse' | 'limit'> = {},
  ): Promise<Sample | undefined> {
    checkOptions(options, LATEST_RULES);
    const { value } = await this.read({ ...options, reverse: true, limit: 1 }).next();
    return value ?? undefined;
  }

  /**
   * Deletes the samples in a time range, which needs `from` or `to`. `deleted` may exceed the
   * number of samples that a read would have shown, because it also counts those that later appends
   * had replaced.
   */
  async deleteRange<Given extends Checked<TimeRange, Given> = TimeRange>(
    range: Given,
    options: CallOptions = {},
  ): Promise<{ readonly deleted: number; readonly revision: number }> {
    checkMembers(range, 'the range', RANGE_RULES);
    checkOptions(options, CALL_RULES);
    const { from, to } = range;
    const request = {
      name: this.name,
      ...(from !== undefined && { from: boundOf(from) }),
      ...(to !== undefined && { to: boundOf(to) }),
    };
    // `request` lacks the bounds that are undefined.
    checkGuards('SeriesDelete', { ...range, ...request });
    const { deleted = 0, revision = 0 } = await this.#kv.call('SeriesDelete', request, options);
    return { deleted, revision };
  }

  /** Deletes all samples. False if there were none. */
  async delete(options: CallOptions = {}): Promise<boolean> {
    // Guard against a caller who passes a time range by mistake, and would lose the whole series.
    const { from, to } = options as TimeRange;
    if (from !== undefined || to !== undefined) {
      throw invalid('delete() deletes all samples: call deleteRange({ from, to })');
    }
    const { deleted = 0 } = await this.#kv.call(
      'DeleteRange',
      { prefix: this.name + SAMPLES_SEPARATOR },
      options,
    );
    return deleted > 0;
  }
}

/** An instant is sent in ISO 8601, because the store may take a short number for seconds. */
function boundOf(time: Instant | number): string {
  return typeof time === 'object' ? isoTimeOf(time) : String(time);
}

/**
 * Yields the names of the series that begin with `prefix`. To find them, the store also has to scan
 * all ordinary keys with that prefix.
 */
export async function* seriesNames(
  kv: Caller,
  prefix: string,
  options: CallOptions,
): AsyncGenerator<string, void> {
  checkText(prefix, 'the prefix');
  const request = { prefix, delimiter: SAMPLES_SEPARATOR, keys_only: true, limit: 1_000 };
  for await (const { prefixes = [] } of replyPages(kv, 'List', request, options)) {
    for (const each of prefixes) yield each.slice(0, -SAMPLES_SEPARATOR.length);
  }
}
