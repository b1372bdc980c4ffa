/**
 * Writes the keys of an import in batches. If a key occurs twice, the last value wins, or the first
 * with `ifAbsent`. A batch is a set of concurrent puts, which the client library combines into a
 * few requests.
 */
import { type KvClient, KvError } from '@kvstore/client';
import { CommandError } from '../../command-error.ts';
import { quoted } from '../json-scanner.ts';
import type { Progress } from '../progress.ts';
import type { StoreClock } from '../store-clock.ts';
import { needsTransaction, writeFailedError } from './checks.ts';
import type { Imported } from './imported.ts';

/** The number of keys written concurrently, across several requests. */
const BATCH_KEYS = 4_000;
const BATCH_BYTES = 8_388_608;
/** After a timeout, the batch size is divided by this number. */
const RETRY_DIVISOR = 16;
const LISTED_FAILURES_MAX = 10;

type WriteResult = PromiseSettledResult<void>;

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
    const results = await this.#writeAll(batch);
    const firstRejection = results.find((result) => result.status === 'rejected');
    if (firstRejection === undefined) return;
    const [firstFailedRecord, ...otherFailedRecords] = batch.filter(
      (_, i) => results[i]?.status === 'rejected',
    );
    // A record's `place` is its location in the input, for messages.
    const lastRecord = batch.at(-1) as Imported;
    const { message, exitCode, code } = writeFailedError(
      firstFailedRecord as Imported,
      firstRejection.reason,
    );
    const sentences = [message.replace(/[.]$/, '')];
    if (otherFailedRecords.length > 0) sentences.push(`Also failed: ${listOf(otherFailedRecords)}`);
    const hasLaterSuccess = results
      .slice(results.indexOf(firstRejection))
      .some(({ status }) => status === 'fulfilled');
    if (hasLaterSuccess) sentences.push(`The other keys up to ${lastRecord.place} were imported`);
    throw new CommandError(sentences.join('. '), exitCode, code);
  }

  /**
   * Returns one result per record. A large batch can time out if its keys update many indexes, so
   * writes that time out are retried in smaller batches.
   */
  async #writeAll(records: readonly Imported[]): Promise<readonly WriteResult[]> {
    const results: WriteResult[] = [];
    const pendingIndexes = [...records.keys()];
    let batchSize = records.length;
    while (pendingIndexes.length > 0) {
      const recordIndexes = pendingIndexes.splice(0, batchSize);
      const settled = await Promise.allSettled(
        recordIndexes.map((recordIndex) => this.#write(records[recordIndex] as Imported)),
      );
      for (const [at, recordIndex] of recordIndexes.entries())
        results[recordIndex] = settled[at] as WriteResult;
      const timedOut = recordIndexes.filter((recordIndex) =>
        hasTimedOut(results[recordIndex] as WriteResult),
      );
      if (timedOut.length === 0) continue;
      // Give up if even a small batch times out. Records that are still waiting keep the timeout of
      // their earlier attempt as their result.
      if (batchSize <= RETRY_DIVISOR) break;
      batchSize = Math.ceil(batchSize / RETRY_DIVISOR);
      pendingIndexes.unshift(...timedOut);
    }
    return results;
  }

  async #write(record: Imported): Promise<void> {
    const { key, value, contentType = 'application/octet-stream', contentEncoding, tags } = record;
    const { expiresAt, ttlMs } = record;
    if (record.isLeased === true) {
      this.leasedCount++;
      return;
    }
    const remainingMs = expiresAt === undefined ? undefined : await this.#clock.msUntil(expiresAt);
    if (remainingMs !== undefined && remainingMs <= 0) {
      this.expiredCount++;
      return;
    }
    // Round to whole seconds, as an export does, because only whole seconds can be sent in a
    // combined request.
    const ttl = remainingMs === undefined ? ttlMs && ttlMs / 1_000 : Math.ceil(remainingMs / 1_000);
    const options = {
      contentType,
      ...(contentEncoding !== undefined && { contentEncoding }),
      ...(tags && { tags }),
      ...(ttl !== undefined && { ttl }),
    };
    try {
      // A plain put cannot express every record: for example, its URL cannot hold the key `..`. In
      // both branches, comparing with 0 means that the key must not exist.
      if (needsTransaction(record)) {
        const checks = this.#ifAbsent ? [{ key, revision: 0 }] : [];
        const { ok } = await this.#kv
          .atomic()
          .check(...checks)
          .set(key, value, options)
          .commit();
        if (!ok) {
          this.existingCount++;
          return;
        }
      } else {
        await this.#kv.put(key, value, { ...options, ...(this.#ifAbsent && { ifVersion: 0 }) });
      }
      this.#progress.add(1);
    } catch (error) {
      if (this.#ifAbsent && KvError.is(error, 'CONDITION_FAILED')) this.existingCount++;
      else throw error;
    }
  }
}

function hasTimedOut(result: WriteResult): boolean {
  return (
    result.status === 'rejected' && KvError.is(result.reason, 'DEADLINE_EXCEEDED', 'COMMIT_UNKNOWN')
  );
}

function listOf(records: readonly Imported[]): string {
  const named = records
    .slice(0, LISTED_FAILURES_MAX)
    .map(({ place, key }) => `${quoted(key)} (${place})`);
  const more =
    records.length > LISTED_FAILURES_MAX
      ? `, and ${records.length - LISTED_FAILURES_MAX} more`
      : '';
  return `${named.join(', ')}${more}`;
}
