/**
 * Writes the keys of an import in batches. If a key occurs twice, the last value wins, or the first
 * with `ifAbsent`. A batch is a set of concurrent puts, which the client library combines into a
 * few requests.
 */
import type { KvClient } from '@kvstore/client';
import { CommandError } from '../../command-error.ts';
import { ExitCode } from '../exit-codes.ts';
import { quoted } from '../quoted.ts';
import type { Progress } from '../progress.ts';
import { isRateLimited, LIMIT_WAITS_MAX, waitForLimit } from '../rate-limit.ts';
import type { StoreClock } from '@kvstore/client/folders';
import { writeFailedError } from './checks.ts';
import type { Imported } from './imported.ts';
import { KeyWrite } from './key-write.ts';

/** The number of keys written concurrently, across several requests. */
const BATCH_KEYS = 4_000;
const BATCH_BYTES = 8_388_608;
/** After a timeout, the batch size is divided by this number. */
const RETRY_DIVISOR = 16;
const LISTED_FAILURES_MAX = 10;

export class ImportWriter {
  readonly #kv: KvClient;
  readonly #ifAbsent: boolean;
  readonly #progress: Progress;
  readonly #clock: StoreClock;
  /** The batch that is being collected, by key. */
  #batch = new Map<string, Imported>();
  #batchBytes = 0;
  /** The number of keys skipped because `ifAbsent` is set and they already exist. */
  existingCount = 0;
  /** The number of keys skipped because they were attached to a lease. */
  leasedCount = 0;
  /** The number of keys skipped because their expiry time has passed. */
  expiredCount = 0;

  constructor(kv: KvClient, ifAbsent: boolean, progress: Progress, clock: StoreClock) {
    this.#clock = clock;
    this.#kv = kv;
    this.#ifAbsent = ifAbsent;
    this.#progress = progress;
  }

  async add(record: Imported): Promise<void> {
    const isFull = this.#batch.size === BATCH_KEYS || this.#batchBytes >= BATCH_BYTES;
    // The writes of a batch run concurrently, so a repeated key goes into the next batch.
    if (isFull || this.#batch.has(record.key)) await this.flush();
    this.#batch.set(record.key, record);
    this.#batchBytes += record.value.length;
  }

  /** Waits for every write, even if one fails, so that the counts are accurate. */
  async flush(): Promise<void> {
    const batch = [...this.#batch.values()];
    this.#batch = new Map();
    this.#batchBytes = 0;
    const prepared = await Promise.all(batch.map((record) => this.#prepare(record)));
    const writes = prepared.filter((write) => write !== undefined);
    await this.#writeAll(writes);
    throwIfIncomplete(writes);
  }

  /** Returns undefined for a key that is skipped. */
  async #prepare(record: Imported): Promise<KeyWrite | undefined> {
    const { expiresAt, ttlMs } = record;
    if (record.isLeased === true) {
      this.leasedCount++;
      return undefined;
    }
    const remainingMs = expiresAt === undefined ? undefined : await this.#clock.msUntil(expiresAt);
    if (remainingMs !== undefined && remainingMs <= 0) {
      this.expiredCount++;
      return undefined;
    }
    // Round to whole seconds, as an export does, because only whole seconds can be sent in a
    // combined request.
    const ttl = remainingMs === undefined ? ttlMs && ttlMs / 1_000 : Math.ceil(remainingMs / 1_000);
    return new KeyWrite(record, ttl, this.#ifAbsent);
  }

  /**
   * A large batch can exceed a rate limit, or time out if its keys update many indexes. Such writes
   * are retried in smaller rounds, unless that could apply one twice. Those that are given up keep
   * the error of their last attempt.
   */
  async #writeAll(writes: readonly KeyWrite[]): Promise<void> {
    const pending = [...writes];
    let roundSize = writes.length;
    let fruitlessWaits = 0;
    while (pending.length > 0) {
      const round = pending.splice(0, roundSize);
      await Promise.all(round.map((write) => this.#attempt(write)));
      const retries = round.filter((write) => write.mayRetry);
      const settledCount = round.length - retries.length;
      if (settledCount > 0) fruitlessWaits = 0;
      if (retries.length === 0) continue;
      const refusal = retries.map(({ error }) => error).find(isRateLimited);
      if (refusal === undefined) {
        if (roundSize <= RETRY_DIVISOR) return;
        roundSize = Math.ceil(roundSize / RETRY_DIVISOR);
      } else {
        if (fruitlessWaits++ === LIMIT_WAITS_MAX) return;
        // Send as many at once as the limit has admitted within one timeout.
        if (settledCount > 0) roundSize = Math.max(settledCount, RETRY_DIVISOR);
        await waitForLimit(refusal);
      }
      pending.unshift(...retries);
    }
  }

  async #attempt(write: KeyWrite): Promise<void> {
    const result = await write.attempt(this.#kv);
    if (result === 'written') this.#progress.add(1);
    if (result === 'existed') this.existingCount++;
  }
}

function throwIfIncomplete(writes: readonly KeyWrite[]): void {
  const [first, ...others] = writes.filter(({ error }) => error !== undefined);
  if (first === undefined) return;
  const { message, exitCode, code } = writeFailedError(first.record, first.error);
  const refused = others.filter(({ isUnknown }) => !isUnknown);
  const unknown = writes.filter(({ isUnknown }) => isUnknown);
  const sentences = [message.replace(/[.]$/, '')];
  if (refused.length > 0) sentences.push(`Also failed: ${listOf(refused)}`);
  if (unknown.length > 0) sentences.push(`May have been written: ${listOf(unknown)}`);
  if (writes.slice(writes.indexOf(first)).some(({ error }) => error === undefined)) {
    sentences.push(`The other keys up to ${writes.at(-1)?.record.place} were imported`);
  }
  const text = sentences.join('. ');
  if (unknown.length > 0) throw new CommandError(text, ExitCode.unknown, 'COMMIT_UNKNOWN');
  throw new CommandError(text, exitCode, code);
}

function listOf(writes: readonly KeyWrite[]): string {
  const named = writes
    .slice(0, LISTED_FAILURES_MAX)
    .map(({ record: { place, key } }) => `${quoted(key)} (${place})`);
  const more =
    writes.length > LISTED_FAILURES_MAX ? `, and ${writes.length - LISTED_FAILURES_MAX} more` : '';
  return `${named.join(', ')}${more}`;
}
