/**
 * Reads keys from one state of the store, which the first read chooses. Each key is read once,
 * and the reads of one event loop turn share a request.
 *
 * A state is a revision and a log time. A read at a revision also finds keys that had expired but
 * were not yet removed, so their expiry is compared with the log time here.
 */
import type { UnfinishedWrites } from '../calls/unfinished-writes.ts';
import { entryOrError, type JsonResult } from '../calls/single-keys.ts';
import type { ReplyOf } from '../http/operation-call.ts';
import type { Check } from '../keys/atomic.ts';
import { describeValue } from '../model/checks.ts';
import { Entry } from '../model/entry.ts';
import { KvError } from '../model/errors.ts';
import type { CallOptions } from '../model/options.ts';
import { scheduleAfterTurn } from '../runtime/turns.ts';
import type { HostClient } from './host.ts';

/** The keys that a request has read. An absent key has undefined. */
type Found = ReadonlyMap<string, Entry | undefined>;

interface CurrentRead {
  readonly found: Found;
  readonly revision: number;
  readonly logTimeMs: number;
}

const BATCH_KEYS_MAX = 1_000;
const NOTHING: Found = new Map();

export class Snapshot {
  /** 0 until the first read is answered. */
  revision = 0;
  /** The error of a read that may succeed with a new snapshot. */
  interruption: KvError | undefined;
  readonly #kv: HostClient;
  readonly #options: CallOptions;
  /** The client's writes from before the transaction, which the snapshot may lack. */
  readonly #earlierWrites: UnfinishedWrites | undefined;
  readonly #reads = new Map<string, Promise<Entry | undefined>>();
  #first: Promise<CurrentRead> | undefined;
  /** The reads of this turn. */
  #batch: { readonly keys: string[]; readonly found: Promise<Found> } | undefined;

  constructor(kv: HostClient, options: CallOptions, earlierWrites: UnfinishedWrites | undefined) {
    this.#kv = kv;
    this.#options = options;
    this.#earlierWrites = earlierWrites;
  }

  get(key: string): Promise<Entry | undefined> {
    const read = this.#reads.get(key) ?? this.#read(key);
    this.#reads.set(key, read);
    return read;
  }

  /** Like `get`, but the commit does not check the key. */
  peek(key: string): Promise<Entry | undefined> {
    return this.#reads.get(key) ?? this.#read(key);
  }

  /** Lists keys at the revision of the snapshot. The commit does not check them. */
  async *keys(prefix: string): AsyncGenerator<string, void> {
    if (this.revision === 0) await this.peek(prefix);
    const { revision } = this;
    if (revision === 0) return;
    try {
      yield* this.#kv.keys(prefix, { ...this.#options, revision });
    } catch (thrown) {
      if (KvError.is(thrown, 'REVISION_COMPACTED')) this.interruption = thrown;
      throw thrown;
    }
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
    const batch = await this.#joinBatch(key);
    const first = await (this.#first as Promise<CurrentRead>);
    const isOfFirst = first.found.has(key);
    if (isOfFirst && first.found.get(key)?.hasValue !== false) return first.found.get(key);
    // Only the first read has waited for the writes of its keys.
    if (!isOfFirst && this.#earlierWrites?.includes(key) === true) {
      this.interruption = unfinishedWriteError(key);
      throw this.interruption;
    }
    // A store that was never written has revision 0, which in a request means the newest one.
    if (first.revision === 0) return undefined;
    // A request of its own fetches a large value, or the error of this key.
    const isComplete = batch.has(key) && batch.get(key)?.hasValue !== false;
    const entry = isComplete ? batch.get(key) : await this.#readAt(key, first.revision);
    if (entry?.expiresAt === undefined || isOfFirst) return entry;
    return entry.expiresAt.getTime() <= first.logTimeMs ? undefined : entry;
  }

  #joinBatch(key: string): Promise<Found> {
    if (this.#batch === undefined || this.#batch.keys.length === BATCH_KEYS_MAX) {
      const keys: string[] = [];
      // The callback of `then` keeps the caller's async context, on which its token may depend.
      const turnEnd = new Promise<void>((resolve) => scheduleAfterTurn(resolve));
      this.#batch = { keys, found: turnEnd.then(() => this.#readBatch(keys)) };
    }
    this.#batch.keys.push(key);
    return this.#batch.found;
  }

  async #readBatch(keys: readonly string[]): Promise<Found> {
    if (this.#batch?.keys === keys) this.#batch = undefined;
    const { found, revision } = await (this.#first ??= this.#readCurrent(keys));
    this.revision = revision;
    const unread = keys.filter((key) => !found.has(key));
    return revision === 0 ? NOTHING : this.#readManyAt(unread, revision);
  }

  async #readManyAt(keys: readonly string[], revision: number): Promise<Found> {
    if (keys.length < 2) return NOTHING;
    try {
      return foundIn(await this.#kv.call('BatchGet', { keys, revision }, this.#options), keys);
    } catch (thrown) {
      if (!KvError.is(thrown, 'INVALID_ARGUMENT')) throw thrown;
      // The values may be too large for one answer.
      const halves = [keys.slice(0, keys.length >> 1), keys.slice(keys.length >> 1)];
      const parts = await Promise.all(halves.map((half) => this.#readManyAt(half, revision)));
      return new Map(parts.flatMap((part) => [...part]));
    }
  }

  async #readAt(key: string, revision: number): Promise<Entry | undefined> {
    try {
      return await this.#kv.get(key, { ...this.#options, revision });
    } catch (thrown) {
      if (KvError.is(thrown, 'REVISION_COMPACTED')) this.interruption = thrown;
      throw thrown;
    }
  }

  /**
   * Reads the first key, and the others if they fit the same state and answer. Unlike `get`, a batch
   * returns the revision of the store, also for a missing key.
   */
  async #readCurrent(keys: readonly string[]): Promise<CurrentRead> {
    const reply = await this.#batchGet(keys);
    const { revision = 0, log_time: logTime } = reply;
    const entry = entryOrError(reply.results?.[0] as JsonResult);
    if (entry === undefined || entry instanceof Entry) {
      const logTimeMs = logTime ? Date.parse(logTime) : 0;
      return { found: foundIn(reply, keys), revision, logTimeMs };
    }
    if (entry.retryable || entry.code === 'REVISION_COMPACTED') this.interruption = entry;
    throw entry;
  }

  async #batchGet(keys: readonly string[]): Promise<ReplyOf<'BatchGet'>> {
    try {
      return await this.#kv.call('BatchGet', { keys, snapshot: true }, this.#options);
    } catch (thrown) {
      if (keys.length === 1 || !KvError.is(thrown, 'INVALID_ARGUMENT')) throw thrown;
      // The values may be too large for one answer.
      return this.#batchGet(keys.slice(0, 1));
    }
  }
}

/** Leaves out the keys whose read has failed. */
function foundIn({ results = [] }: ReplyOf<'BatchGet'>, keys: readonly string[]): Found {
  const found = new Map<string, Entry | undefined>();
  for (const [i, result] of results.entries()) {
    const entry = entryOrError(result as JsonResult);
    if (!(entry instanceof KvError)) found.set(keys[i] as string, entry);
  }
  return found;
}

function unfinishedWriteError(key: string): KvError {
  return new KvError(
    'CONDITION_FAILED',
    `nothing was changed: an earlier call was still writing ${describeValue(key)}. Await that call first`,
    { retryable: true, problem: { reason: 'mismatch' } },
  );
}
