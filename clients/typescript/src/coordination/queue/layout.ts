/**
 * The keys of a queue. docs/reference/formats.md documents them, so they must stay compatible.
 *
 * Invariant: an unfinished job has exactly one key, in `waiting/`, `running/` or `dead/`. A
 * transaction moves it, on the condition that the old key is unchanged.
 */
import type { TransactionOperation } from '../../gen/operations.ts';
import { putOperation } from '../../keys/atomic.ts';
import type { Entry } from '../../model/entry.ts';
import { toJson } from '../../model/json.ts';
import { tryParseJson } from '../../model/value.ts';
import { wallClockMs } from '../../runtime/clock.ts';

/** The value of a job's key. */
export interface JobRecord {
  readonly data: unknown;
  /** How often a worker has taken it. */
  readonly attempts: number;
  /** Whether it waits for the time in its key. Otherwise that time only orders it. */
  readonly delayed?: boolean | undefined;
  /** Set if it has a key in `ids/`: the seconds for which that outlives the job. */
  readonly remember?: number | undefined;
  /** Why its last attempt failed. */
  readonly error?: string | undefined;
  /**
   * The cause of `error`. A worker of 0.5.0 replaces `error` and keeps this member, so it counts only
   * if `attempt` is the last one.
   */
  readonly failure?: { readonly cause: FailureCause; readonly attempt: number } | undefined;
}

export type FailureCause = 'handler-failed' | 'worker-died' | 'not-a-job';

export type JobError =
  | { readonly cause: 'handler-failed'; readonly message: string }
  | { readonly cause: keyof typeof ERROR_TEXTS };

export interface StoredJob {
  readonly id: string;
  readonly key: string;
  readonly revision: number;
  readonly record: JobRecord;
  /** Why its last finished attempt failed. */
  readonly cause?: FailureCause | undefined;
  /** The size of its move in a transaction, roughly. */
  readonly bytes: number;
}

/** A key of `waiting/`, with what its name says. */
export interface WaitingJob {
  readonly id: string;
  readonly key: string;
  readonly revision: number;
  readonly timeMs: number;
  /** Whether it waits for `timeMs`. Undefined if only its record says so, as for a job of 0.5.0. */
  readonly isDelayed: boolean | undefined;
  /** Undefined until its record has been read. */
  stored: StoredJob | undefined;
}

/** Deletes the key of a job, and writes its next state. */
export interface Move {
  readonly job: StoredJob;
  readonly writes: readonly TransactionOperation[];
  /** Replaces `writes` under a full quota, or on a full store. It takes no more room than the job has in `running/`. */
  readonly compactWrites?: readonly TransactionOperation[];
}

/** Workers of 0.5.0 compare `error` with these texts, so they must not change. */
const ERROR_TEXTS = {
  'not-a-job': 'the value of its key is not a job',
  'worker-died': 'its worker died, or lost contact with the store',
} as const;
/** Fits the room that the shorter key of a dead job leaves. */
const NO_ROOM = 'no room';
/** The due time that puts a job before all others. */
export const FRONT_MS = 0;
export const DURATION_DAYS_MAX = 3_650;

const DAY_SECONDS = 86_400;
const RECORD_BYTES_MAX = 262_144;
/** This much fits a record even if JSON escapes every character. */
const FOREIGN_TEXT_LENGTH_MAX = 32_768;
const TIME_DIGITS = 16;
/** The first of the 12 digits of a sequence. The client of 0.5.0 writes 0, and reads none of them. */
const KIND_DIGITS = { immediate: '1', delayed: '2' } as const;
const COUNTER_DIGITS = 11;
const HINT = /^\d{16}-\d{12}$/;

/** Orders the jobs that this process adds within one millisecond. */
let nextSequence = 0;

export class Layout {
  readonly waiting: string;
  readonly running: string;
  readonly dead: string;
  readonly workers: string;
  readonly ids: string;

  constructor(folder: string) {
    this.waiting = `${folder}waiting/`;
    this.running = `${folder}running/`;
    this.dead = `${folder}dead/`;
    this.workers = `${folder}workers/`;
    this.ids = `${folder}ids/`;
  }

  /** The keys of the jobs that are due before this time sort below the result. */
  waitingAt(timeMs: number): string {
    return this.waiting + String(timeMs).padStart(TIME_DIGITS, '0');
  }

  newWaitingKey(id: string, timeMs = wallClockMs(), isDelayed = false): string {
    const kind = isDelayed ? KIND_DIGITS.delayed : KIND_DIGITS.immediate;
    const counter = String(nextSequence++).padStart(COUNTER_DIGITS, '0');
    return `${this.waitingAt(timeMs)}-${kind}${counter}/${id}`;
  }

  listedJobOf(key: string, revision: number): WaitingJob {
    const timeAt = this.waiting.length;
    const timeMs = parseInt(key.slice(timeAt, timeAt + TIME_DIGITS), 10) || 0;
    const isDelayed = isDelayedByKey(key, timeAt + TIME_DIGITS);
    return { id: idOf(key, this.waiting), key, revision, timeMs, isDelayed, stored: undefined };
  }

  waitingJobOf(entry: Entry): WaitingJob {
    const job = this.listedJobOf(entry.key, entry.revision);
    job.stored = this.jobOf(entry, this.waiting);
    return job;
  }

  /** Whether only its record can say if the job is due. */
  needsRecord({ timeMs, isDelayed }: WaitingJob, nowMs: number): boolean {
    return timeMs > nowMs && isDelayed === undefined;
  }

  isDue({ timeMs, isDelayed, stored }: WaitingJob, nowMs: number): boolean {
    if (timeMs <= nowMs) return true;
    return !(isDelayed ?? (stored === undefined || stored.record.delayed === true));
  }

  runningOf(worker: string): string {
    return `${this.running}${worker}/`;
  }

  /** The lock of the worker in whose folder the key is. */
  lockOf(runningKey: string): string {
    return this.workers + runningKey.slice(this.running.length).split('/', 1).join();
  }

  /** Reads a key of `waiting/` or `running/`, whose id follows the next slash. */
  jobOf(entry: Entry, folder: string): StoredJob {
    const { key, revision } = entry;
    const id = idOf(key, folder);
    const unfinishedAttempts = folder === this.running ? 1 : 0;
    let record: JobRecord | undefined;
    return {
      id,
      key,
      revision,
      // These are lazy, because most jobs of a page are left to other workers.
      get bytes() {
        return 2 * key.length + entry.size;
      },
      get record() {
        return (record ??= recordOf(entry));
      },
      get cause() {
        return causeOf(this.record, this.record.attempts - unfinishedAttempts);
      },
    };
  }

  /** The id in a key of `waiting/`, `running/` or `dead/`. */
  idOf(key: string): string | undefined {
    if (key.startsWith(this.dead)) return key.slice(this.dead.length);
    const folder = [this.waiting, this.running].find((each) => key.startsWith(each));
    return folder && idOf(key, folder);
  }

  /** Takes an id, with the `TIME-SEQUENCE` of its job as a hint. */
  putOfId(id: string, waitingKey: string): TransactionOperation {
    return putOperation(this.ids + id, waitingKey.slice(this.waiting.length, -id.length - 1));
  }

  /** The keys to try before a scan. `hint` is the value of the key in `ids/`. */
  likelyKeysOf(id: string, hint: string): string[] {
    return [...(HINT.test(hint) ? [`${this.waiting}${hint}/${id}`] : []), this.dead + id];
  }

  /** Puts a job into `waiting/` again. */
  requeue(id: string, record: JobRecord, timeMs?: number): TransactionOperation[] {
    const key = this.newWaitingKey(id, timeMs, record.delayed);
    const put = putOperation(key, record);
    return record.remember === undefined ? [put] : [put, this.putOfId(id, key)];
  }

  completion(job: StoredJob): Move {
    const { remember: ttl } = job.record;
    const key = this.ids + job.id;
    if (ttl === undefined) return { job, writes: [] };
    return { job, writes: [ttl > 0 ? putOperation(key, '', { ttl }) : { type: 'delete', key }] };
  }

  /** Returns a job with its attempt: no handler has seen it, or the store had no room for its writes. */
  unclaim(job: StoredJob, dueMs = FRONT_MS): Move {
    const record = { ...job.record, attempts: Math.max(job.record.attempts - 1, 0) };
    const writes = this.requeue(job.id, record, dueMs);
    return { job, writes, compactWrites: [this.#compactReturn(job.id, record, dueMs)] };
  }

  /** Without `dueMs`, the job is dead. */
  failure(job: StoredJob, why: JobError, dueMs: number | undefined): Move {
    const { id, record } = job;
    const delayed = dueMs ? true : undefined;
    const compact =
      dueMs === undefined
        ? putOperation(this.dead + id, { ...record, error: record.error ?? NO_ROOM })
        : this.#compactReturn(id, record, dueMs);
    const error = why.cause === 'handler-failed' ? why.message : ERROR_TEXTS[why.cause];
    const failure = { cause: why.cause, attempt: record.attempts };
    const failed = { ...record, error, failure, delayed };
    const writes =
      dueMs === undefined
        ? [putOperation(this.dead + id, failed)]
        : this.requeue(id, failed, dueMs);
    return { job, writes, compactWrites: [compact] };
  }

  /** A key without a sequence is as long as one in `running/`, and always waits for its time. */
  #compactReturn(id: string, record: JobRecord, dueMs: number): TransactionOperation {
    // The next claim has no room for another digit, so an attempt such as the ninth does not count.
    const attempts = record.attempts - Number(/^9+$/.test(String(record.attempts)));
    return putOperation(`${this.waitingAt(dueMs)}/${id}`, { ...record, attempts });
  }
}

function isDelayedByKey(key: string, timeEnd: number): boolean | undefined {
  const isCompact = key[timeEnd] === '/';
  const kind = key[timeEnd + 1];
  if (isCompact || kind === KIND_DIGITS.delayed) return true;
  return kind === KIND_DIGITS.immediate ? false : undefined;
}

function idOf(key: string, folder: string): string {
  return key.slice(Math.max(key.indexOf('/', folder.length) + 1, folder.length));
}

/** Any program can write these keys. A value that is not a job is kept as the data of a dead one. */
export function recordOf(entry: Entry): JobRecord {
  const text = entry.text();
  const record = entry.size > RECORD_BYTES_MAX ? undefined : tryParseJson(text);
  if (isJobRecord(record)) return record;
  return {
    data: text.slice(0, FOREIGN_TEXT_LENGTH_MAX),
    attempts: 0,
    error: ERROR_TEXTS['not-a-job'],
    failure: { cause: 'not-a-job', attempt: 0 },
  };
}

/** The record of a dead job that gets all its attempts again. */
export function revived(record: JobRecord): JobRecord {
  const cause = causeOf(record, record.attempts);
  return { ...record, attempts: 0, failure: cause && { cause, attempt: 0 } };
}

function causeOf({ failure, error }: JobRecord, lastAttempt: number): FailureCause | undefined {
  if (failure?.attempt === lastAttempt) return failure.cause;
  // The last attempt has left no cause: its worker was of 0.5.0, or the quota was full.
  if (error === ERROR_TEXTS['not-a-job']) return 'not-a-job';
  if (error === ERROR_TEXTS['worker-died']) return 'worker-died';
  return error === undefined ? undefined : 'handler-failed';
}

/** A record that cannot be written again would fail every transaction that moves it with other jobs. */
function isJobRecord(value: unknown): value is JobRecord {
  const { data, attempts, remember } = (value ?? {}) as Partial<JobRecord>;
  const isCount = (count: unknown) => Number.isSafeInteger(count) && Number(count) >= 0;
  if (data === undefined || !isCount(attempts) || !isCount(remember ?? 0)) return false;
  try {
    toJson(value);
  } catch {
    return false;
  }
  return (remember ?? 0) <= DURATION_DAYS_MAX * DAY_SECONDS;
}
