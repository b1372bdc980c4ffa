/** Checks a job that is added, and chooses its keys. */
import { checkName, checkOptions, invalid, type Rules } from '../../model/checks.ts';
import {
  checkDuration,
  type Duration,
  millisecondsOf,
  wholeSeconds,
} from '../../model/duration.ts';
import { KvError } from '../../model/errors.ts';
import { toJson } from '../../model/json.ts';
import { wallClockMs } from '../../runtime/clock.ts';
import { randomId } from '../../runtime/random-id.ts';
import { DURATION_DAYS_MAX, type JobRecord, type Layout } from './layout.ts';

export interface AddOptions {
  /** No worker takes the job before this time has passed. */
  readonly delay?: Duration;
  /** The job is not added if one with this id is unfinished, dead or remembered. */
  readonly id?: string;
  /** How long `id` is remembered after the job is done. Default: 24 hours. */
  readonly remember?: Duration;
}

export interface AddedJob {
  readonly id: string;
  /** False if the id was known, and nothing was added. */
  readonly isNew: boolean;
}

export interface NewJob {
  readonly id: string;
  readonly key: string;
  readonly record: JobRecord;
  /** Whether the caller chose the id. Its key in `ids/` must then be absent, and is written with the job. */
  readonly hasOwnId: boolean;
}

const RANDOM_ID_BYTES = 10;
/** Ends a generated id. Ids of other systems, such as MongoDB's, have 24 hexadecimal digits too. */
const GENERATED_MARK = '0b1d';
const GENERATED_ID = /^[\da-f]{24}$/;
const DATA_BYTES_MAX = 65_536;
const RULES: Rules = { delay: checkBounded, id: checkName, remember: checkBounded };

export function newJob(layout: Layout, data: unknown, options: AddOptions, more?: Rules): NewJob {
  checkOptions(options, { ...RULES, ...more });
  const { id = randomId(RANDOM_ID_BYTES) + GENERATED_MARK, delay = 0, remember = '24h' } = options;
  const hasOwnId = options.id !== undefined;
  if (!hasOwnId && options.remember !== undefined) throw invalid('remember needs an id');
  const bytes = new TextEncoder().encode(toJson(data)).length;
  if (bytes > DATA_BYTES_MAX) {
    throw new KvError(
      'VALUE_TOO_LARGE',
      `the data of a job has ${bytes} bytes, and may have ${DATA_BYTES_MAX}: store it in a key, and name that in the job`,
    );
  }
  const delayMs = millisecondsOf(delay);
  const record = {
    data,
    attempts: 0,
    ...(delayMs > 0 && { delayed: true }),
    ...(hasOwnId && { remember: wholeSeconds(remember) }),
  };
  const key = layout.newWaitingKey(id, wallClockMs() + delayMs, delayMs > 0);
  return { id, key, record, hasOwnId };
}

/** The client of 0.5.0 generates ids without the mark. */
export function mayBeGeneratedId(id: string): boolean {
  return GENERATED_ID.test(id);
}

export function isGeneratedId(id: string): boolean {
  return mayBeGeneratedId(id) && id.endsWith(GENERATED_MARK);
}

function checkBounded(duration: unknown, name: string): void {
  if (checkDuration(duration, name) > millisecondsOf(`${DURATION_DAYS_MAX}d`))
    throw invalid(`${name} must be at most ${DURATION_DAYS_MAX} days: a number means seconds`);
}
