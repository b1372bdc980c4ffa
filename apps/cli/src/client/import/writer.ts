/** Writes the keys of an import in batches. If a key occurs twice, the last value wins. */
import { type KvClient, KvError } from '@kvstore/client';
import { CommandError } from '../../command-error.ts';
import { quoted } from '../json-scanner.ts';
import type { Progress } from '../progress.ts';
import type { StoreClock } from '../store-clock.ts';
import { needsTransaction, writeError } from './checks.ts';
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
  readonly #written: Progress;
  readonly #clock: StoreClock;
  /** The batch that is being collected, by key. */
  #part = new Map<string, Imported>();
  #bytes = 0;
  /** The number of keys skipped because `ifAbsent` is set and they already exist. */
  existed = 0;
  /** The number of keys skipped because they were attached to a lease. */
  leased = 0;
  /** The number of keys skipped because their expiry time has passed. */
  expired = 0;

  constructor(kv: KvClient, ifAbsent: boolean, written: Progress, clock: StoreClock) {
    this.#clock = clock;
    this.#kv = kv;
    this.#ifAbsent = ifAbsent;
    this.#written = written;
  }

  async add(record: Imported): Promise<void> {
    const isFull = this.#part.size === BATCH_KEYS || this.#bytes >= BATCH_BYTES;
    // The writes of a batch run concurrently, so a repeated key goes into the next batch.
    if (isFull || this.#part.has(record.key)) await this.flush();
    this.#part.set(record.key, record);
    this.#bytes += record.value.length;
  }

  /** Waits for every write, even if one fails, so that the counts are accurate. */
  async flush(): Promise<void> {
    const part = [...this.#part.values()];
    this.#part = new Map();
    this.#bytes = 0;
    const results = await this.#writeAll(part);
    const first = results.find((result) => result.status === 'rejected');
    if (first === undefined) return;
    const [failed, ...others] = part.filter((_, i) => results[i]?.status === 'rejected');
    // A record's `place` is its location in the input, for messages.
    const last = part.at(-1) as Imported;
    const { message, exitCode, code } = writeError(failed as Imported, first.reason);
    const sentences = [message.replace(/[.]$/, '')];
    if (others.length > 0) sentences.push(`Also failed: ${listOf(others)}`);
    const hasLaterSuccess = results
      .slice(results.indexOf(first))
      .some(({ status }) => status === 'fulfilled');
    if (hasLaterSuccess) sentences.push(`The other keys up to ${last.place} were imported`);
    throw new CommandError(sentences.join('. '), exitCode, code);
  }

  /**
   * Returns one result per record. A large batch can time out if its keys update many indexes, so
   * writes that time out are retried in smaller batches.
   */
  async #writeAll(records: readonly Imported[]): Promise<readonly WriteResult[]> {
    const results: WriteResult[] = [];
    const waiting = [...records.keys()];
    let size = records.length;
    while (waiting.length > 0) {
      const recordIndexes = waiting.splice(0, size);
      const settled = await Promise.allSettled(
        recordIndexes.map((n) => this.#write(records[n] as Imported)),
      );
      for (const [at, n] of recordIndexes.entries()) results[n] = settled[at] as WriteResult;
      const timedOut = recordIndexes.filter((n) => hasTimedOut(results[n] as WriteResult));
      if (timedOut.length === 0) continue;
      // Give up if even a small batch times out. Records that are still waiting keep the timeout of
      // their earlier attempt as their result.
      if (size <= RETRY_DIVISOR) break;
      size = Math.ceil(size / RETRY_DIVISOR);
      waiting.unshift(...timedOut);
    }
    return results;
  }

  async #write(record: Imported): Promise<void> {
    const { key, value, contentType = 'application/octet-stream', contentEncoding, tags } = record;
    const { expiresAt, ttlMs } = record;
    if (record.isLeased === true) return void this.leased++;
    const remainingMs = expiresAt === undefined ? undefined : await this.#clock.msUntil(expiresAt);
    if (remainingMs !== undefined && remainingMs <= 0) return void this.expired++;
    // Round to whole seconds, as an export does, because only whole seconds can be sent in a batch.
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
        if (!ok) return void this.existed++;
      } else {
        await this.#kv.put(key, value, { ...options, ...(this.#ifAbsent && { ifVersion: 0 }) });
      }
      this.#written.add(1);
    } catch (error) {
      if (this.#ifAbsent && KvError.is(error, 'CONDITION_FAILED')) return void this.existed++;
      throw error;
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
