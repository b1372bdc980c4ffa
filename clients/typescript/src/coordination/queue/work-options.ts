/** The options of a worker. */
import {
  checkFunction,
  describeValue,
  givenOptions,
  rule,
  type Rules,
  type WithoutNulls,
} from '../../model/checks.ts';
import { checkDuration, checkTimeout, type Duration } from '../../model/duration.ts';
import { errorListener } from '../error-listener.ts';
import type { Job } from './job.ts';

export interface WorkOptions<Data = unknown> {
  /** How many jobs run at once. Default: 1. */
  readonly concurrency?: number;
  /** A job is dead after this many attempts, including those of workers that died. Default: 5. */
  readonly attempts?: number;
  /** The pause after the first failure. It doubles with each further one. Default: 1 second. */
  readonly backoff?: Duration;
  /** How soon the jobs of this worker return if it dies. Default: 15 seconds. */
  readonly ttl?: Duration | null;
  /** An attempt fails after this time, and its `signal` aborts. Default: no limit. */
  readonly timeout?: Duration;
  /** Gets the errors of jobs, and without `job` those of the store. Default: `console.error`. */
  readonly onError?: (error: unknown, job?: Job<Data>) => void;
}

export type WorkSettings = Required<WithoutNulls<Omit<WorkOptions, 'timeout'>>> & {
  readonly timeout: Duration | undefined;
};

const COUNT_MAX = 10_000;
const checkPositive = rule(
  `an integer from 1 to ${COUNT_MAX}`,
  (value) => Number.isInteger(value) && Number(value) >= 1 && Number(value) <= COUNT_MAX,
);
const RULES: Rules = {
  concurrency: checkPositive,
  attempts: checkPositive,
  backoff: checkDuration,
  ttl: checkDuration,
  timeout: checkTimeout,
  onError: checkFunction,
};

export function settingsOf(folder: string, options: WorkOptions): WorkSettings {
  const given = givenOptions(options, RULES);
  const { concurrency = 1, attempts = 5, backoff = '1s', ttl = '15s', timeout } = given;
  const onError = errorListener(given.onError, (job?: Job) => {
    const subject = job ? `attempt ${job.attempt} of job ${describeValue(job.id)}` : 'a request';
    return `${subject} in ${folder}`;
  });
  return { concurrency, attempts, backoff, ttl, timeout, onError };
}
