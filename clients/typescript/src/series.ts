/** A time series: numbers by time, in milliseconds. */
import { type Caller, pagesOf } from './analytics.ts';
import {
  checkArray,
  checkCount,
  checkMembers,
  checkName,
  checkPrintable,
  checkText,
  rule,
  type Rules,
  typeOf,
} from './checks.ts';
import { checkDuration, type Duration, millisecondsOf, wholeSeconds } from './duration.ts';
import type { SeriesAggregate } from './gen/operations.ts';
import type { CallOptions } from './http/transport.ts';
import { CALL_RULES } from './options.ts';

export interface Sample {
  /** Milliseconds since 1970. Of a bucket: its start. */
  readonly time: number;
  readonly value: number;
}

export interface NewSample {
  /** By default the time of the call, by the clock of this machine. */
  readonly time?: Date | number;
  readonly value: number;
}

export interface AppendOptions extends CallOptions {
  /** How long these samples are kept, from now on. By default they do not expire. */
  readonly retention?: Duration;
  readonly idempotencyKey?: string;
}

/** `timeout` is for each page. */
export interface SeriesReadOptions extends CallOptions {
  readonly from?: Date | number;
  /** It is excluded. */
  readonly to?: Date | number;
  /** The length of a bucket. Without it, samples come as they are. */
  readonly step?: Duration;
  /** The value of a bucket: `avg` by default. */
  readonly aggregate?: SeriesAggregate;
  readonly revision?: number;
}

/** It follows the name in every key of a series. */
const MARK = '/@samples/';
const PAGE = 10_000;

const checkTime = rule(
  'a Date, or whole milliseconds since 1970',
  (time) =>
    (typeof time === 'number' || typeOf(time) === 'Date') && Number.isSafeInteger(Number(time)),
);
const checkValue = rule('a finite number', Number.isFinite);
const SAMPLE_RULES: Rules = { time: checkTime, value: checkValue };
const APPEND_RULES: Rules = {
  ...CALL_RULES,
  retention: checkDuration,
  idempotencyKey: checkPrintable,
};
const READ_RULES: Rules = {
  ...{ ...CALL_RULES, from: checkTime, to: checkTime },
  ...{ step: checkDuration, aggregate: checkText, revision: checkCount },
};

export class Series {
  readonly name: string;
  readonly #kv: Caller;

  constructor(kv: Caller, name: string) {
    checkName(name, 'the name');
    this.name = name;
    this.#kv = kv;
  }

  /** Up to 10,000 samples, all or none. A sample replaces an earlier one with the same time. */
  async append(
    samples: readonly NewSample[],
    options: AppendOptions = {},
  ): Promise<{ readonly revision: number }> {
    checkArray(samples, 'samples');
    checkMembers(options, 'options', APPEND_RULES);
    const { retention = 0, idempotencyKey = '', ...call } = options;
    const now = Date.now();
    const request = {
      name: this.name,
      samples: samples.map((sample) => {
        checkMembers(sample, 'a sample', SAMPLE_RULES);
        return { time_ms: Number(sample.time ?? now), value: sample.value };
      }),
      retention_seconds: wholeSeconds(retention),
      idempotency_key: idempotencyKey,
    };
    const { revision = 0 } = await this.#kv.call('SeriesAppend', request, call);
    return { revision };
  }

  /** In ascending order of time, at one revision. Buckets without a sample are left out. */
  async *read(options: SeriesReadOptions = {}): AsyncGenerator<Sample, void> {
    checkMembers(options, 'options', READ_RULES);
    const { from, to, step, aggregate, revision = 0, ...call } = options;
    const request = {
      ...{ name: this.name, limit: PAGE, revision, ...(aggregate !== undefined && { aggregate }) },
      from: from === undefined ? '' : String(Number(from)),
      to: to === undefined ? '' : String(Number(to)),
      step: step === undefined ? '' : `${millisecondsOf(step)}ms`,
    };
    for await (const { samples = [] } of pagesOf(this.#kv, 'SeriesGet', request, call)) {
      for (const { time_ms: time = 0, value = 0 } of samples) yield { time, value };
    }
  }

  /** Deletes all samples. False if there were none. */
  async delete(options: CallOptions = {}): Promise<boolean> {
    const { deleted = 0 } = await this.#kv.call(
      'DeleteRange',
      { prefix: this.name + MARK },
      options,
    );
    return deleted > 0;
  }
}

/** It passes every other key with the prefix, too. */
export async function* seriesNames(
  kv: Caller,
  prefix: string,
  options: CallOptions,
): AsyncGenerator<string, void> {
  checkText(prefix, 'the prefix');
  const request = { prefix, delimiter: MARK, keys_only: true, limit: 1_000 };
  for await (const { prefixes = [] } of pagesOf(kv, 'List', request, options)) {
    for (const each of prefixes) yield each.slice(0, -MARK.length);
  }
}
