/**
 * Reads keys from one state of the store, which the first read chooses. Each key is read once.
 *
 * A state is a revision and a log time. A read at a revision also finds keys that had expired but
 * were not yet removed, so their expiry is compared with the log time here.
 */
import type { UnfinishedWrites } from '../calls/call-order.ts';
import { entryOrError, type JsonResult } from '../calls/single-keys.ts';
import type { ReplyOf } from '../http/operation-call.ts';
import type { Check } from '../keys/atomic.ts';
import { describeValue } from '../model/checks.ts';
import { lacksField } from '../model/earlier-release.ts';
import { Entry } from '../model/entry.ts';
import { KvError } from '../model/errors.ts';
import type { CallOptions } from '../model/options.ts';
import type { HostClient } from './host.ts';

interface CurrentRead {
  readonly key: string;
  readonly entry: Entry | undefined;
  readonly revision: number;
  /** Undefined with a gateway of 0.5.0 or earlier. */
  readonly logTimeMs: number | undefined;
}

/** The clients that have reached a gateway without the field `snapshot`, and no longer send it. */
const withEarlierGateway = new WeakSet<HostClient>();

export class Snapshot {
  /** The error of a read that may succeed with a new snapshot. */
  interruption: KvError | undefined;
  /** A log time that is known to have passed, for the next snapshot of this transaction. */
  passedTimeMs: number;
  /** A log time that had passed before the first read. */
  readonly #logTimeMsMin: number;
  readonly #kv: HostClient;
  readonly #options: CallOptions;
  /** The client's writes from before the transaction, which the snapshot may lack. */
  readonly #earlierWrites: UnfinishedWrites | undefined;
  readonly #reads = new Map<string, Promise<Entry | undefined>>();
  #first: Promise<CurrentRead> | undefined;

  constructor(
    kv: HostClient,
    options: CallOptions,
    earlierWrites: UnfinishedWrites | undefined,
    passedTimeMs: number,
  ) {
    this.passedTimeMs = passedTimeMs;
    this.#logTimeMsMin = passedTimeMs;
    this.#kv = kv;
    this.#options = options;
    this.#earlierWrites = earlierWrites;
  }

  get(key: string): Promise<Entry | undefined> {
    const read = this.#reads.get(key) ?? this.#read(key);
    this.#reads.set(key, read);
    return read;
  }

  /** Rejects if any read has failed, because that key could not be checked. */
  checks(): Promise<Check[]> {
    return Promise.all(
      Array.from(this.#reads, async ([key, read]) => ({
        key,
        revision: (await read)?.revision ?? 0,
      })),
    );
  }

  async #read(key: string): Promise<Entry | undefined> {
    const first = await (this.#first ??= this.#readCurrent(key));
    if (first.key === key && first.entry?.hasValue !== false) return first.entry;
    // Only the first read has waited for the writes of its key.
    if (first.key !== key && this.#earlierWrites?.includes(key) === true) {
      this.interruption = unfinishedWriteError(key);
      throw this.interruption;
    }
    // A store that was never written has revision 0, which in a request means the newest one.
    if (first.revision === 0) return undefined;
    const entry = await this.#readAt(key, first.revision);
    if (entry?.expiresAt === undefined || first.key === key) return entry;
    const expiresAtMs = entry.expiresAt.getTime();
    if (expiresAtMs <= (first.logTimeMs ?? this.#logTimeMsMin)) return undefined;
    if (first.logTimeMs === undefined) await this.#confirmUnexpired(entry, expiresAtMs);
    return entry;
  }

  /**
   * Without the log time, only a key that still exists is known not to have expired by then.
   * Otherwise the transaction needs a new snapshot.
   */
  async #confirmUnexpired(entry: Entry, expiresAtMs: number): Promise<void> {
    const current = await this.#readCurrent(entry.key);
    if (current.entry?.createRevision === entry.createRevision) return;
    // A key that is gone but not removed has expired. The next run need not wait for its removal.
    const stored = await this.#readAt(entry.key, current.revision);
    if (stored?.revision === entry.revision)
      this.passedTimeMs = Math.max(this.passedTimeMs, expiresAtMs);
    this.interruption = removedKeyError(entry.key);
    throw this.interruption;
  }

  async #readAt(key: string, revision: number): Promise<Entry | undefined> {
    try {
      return await this.#kv.get(key, { ...this.#options, revision });
    } catch (thrown) {
      if (KvError.is(thrown, 'REVISION_COMPACTED')) this.interruption = thrown;
      throw thrown;
    }
  }

  /** Unlike `get`, a batch returns the revision of the store, also for a missing key. */
  async #readCurrent(key: string): Promise<CurrentRead> {
    const reply = await this.#batchGet([key]);
    const { revision = 0, log_time: logTime } = reply;
    const entry = entryOrError(reply.results?.[0] as JsonResult);
    if (entry === undefined || entry instanceof Entry)
      return { key, entry, revision, logTimeMs: logTime ? Date.parse(logTime) : undefined };
    if (entry.retryable || entry.code === 'REVISION_COMPACTED') this.interruption = entry;
    throw entry;
  }

  async #batchGet(keys: string[]): Promise<ReplyOf<'BatchGet'>> {
    if (!withEarlierGateway.has(this.#kv)) {
      try {
        return await this.#kv.call('BatchGet', { keys, snapshot: true }, this.#options);
      } catch (thrown) {
        if (!lacksField(thrown, 'snapshot')) throw thrown;
        withEarlierGateway.add(this.#kv);
      }
    }
    return this.#kv.call('BatchGet', { keys }, this.#options);
  }
}

function removedKeyError(key: string): KvError {
  return new KvError(
    'CONDITION_FAILED',
    `nothing was changed: ${describeValue(key)} has expired or was deleted while the transaction was reading. Try again`,
    { retryable: true, problem: { reason: 'mismatch' } },
  );
}

function unfinishedWriteError(key: string): KvError {
  return new KvError(
    'CONDITION_FAILED',
    `nothing was changed: an earlier call was still writing ${describeValue(key)}. Await that call first`,
    { retryable: true, problem: { reason: 'mismatch' } },
  );
}
