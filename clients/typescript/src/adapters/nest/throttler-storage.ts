/**
 * A storage for `@nestjs/throttler` 6. A window is one counter, which expires with it. The hit that
 * exceeds the limit moves that expiry to the end of the block. Only the store's clock is used.
 *
 * Keys expire after whole seconds. A hit that finds a counter in the rest of its last second deletes it.
 */
import type { TransactionOperation } from '../../gen/operations.ts';
import { putOperation } from '../../keys/atomic.ts';
import type { KvClient } from '../../kv-client.ts';
import { checkBoolean, checkOptions, checkText, rule, type Rules } from '../../model/checks.ts';
import { checkTimeout } from '../../model/duration.ts';
import type { Entry } from '../../model/entry.ts';
import { AdapterCalls, REQUEST_TIMEOUT_MS } from '../common/adapter-calls.ts';
import type { AdapterCallOptions } from '../common/adapter-client.ts';

export interface KvThrottlerOptions extends AdapterCallOptions {
  /** The keys begin with this. Default: `throttler/`. */
  readonly prefix?: string;
}

/** `ThrottlerStorageRecord`, with times in seconds. */
interface HitRecord {
  readonly totalHits: number;
  readonly timeToExpire: number;
  readonly isBlocked: boolean;
  readonly timeToBlockExpire: number;
}

interface Throttle {
  readonly key: string;
  readonly limit: number;
  readonly windowMs: number;
  readonly blockMs: number;
}

interface Count {
  readonly earlierHits: number;
  readonly secondsLeft: number;
}

/** The hits that arrive while a request for their counter is in flight. They share the next one. */
interface Batch {
  hits: number;
  isSent: boolean;
  readonly count: Promise<Count>;
}

const RULES: Rules = { prefix: checkText, timeout: checkTimeout, retry: checkBoolean };
const checkMs = rule(
  'a positive number of milliseconds',
  (ms) => Number(ms) > 0 && Number(ms) < Infinity,
);
/** Only a window that is shorter than a request can have ended again. The hits then count for it. */
const RESTARTS_MAX = 3;

export class KvThrottlerStorage {
  readonly #kv: KvClient;
  readonly #prefix: string;
  readonly #calls: AdapterCalls;
  readonly #lastBatches = new Map<string, Batch>();

  constructor(kv: KvClient, options: KvThrottlerOptions = {}) {
    checkOptions(options, RULES);
    this.#kv = kv;
    this.#prefix = options.prefix ?? 'throttler/';
    this.#calls = new AdapterCalls(kv, options, REQUEST_TIMEOUT_MS);
  }

  async increment(
    key: string,
    ttlMs: number,
    limit: number,
    blockMs: number,
    throttlerName: string,
  ): Promise<HitRecord> {
    checkMs(ttlMs, 'the ttl of a throttler');
    if (blockMs !== 0) checkMs(blockMs, 'the blockDuration of a throttler');
    const batch = this.#openBatch({
      key: `${this.#prefix}${throttlerName}/${key}`,
      limit,
      windowMs: ttlMs,
      blockMs,
    });
    const position = ++batch.hits;
    const { earlierHits, secondsLeft } = await this.#calls.run(() => batch.count);
    const totalHits = earlierHits + position;
    const isBlocked = totalHits > limit;
    return {
      totalHits,
      timeToExpire: secondsLeft,
      isBlocked,
      timeToBlockExpire: isBlocked ? secondsLeft : 0,
    };
  }

  #openBatch(throttle: Throttle): Batch {
    const id = JSON.stringify(throttle);
    const last = this.#lastBatches.get(id);
    if (last?.isSent === false) return last;
    const send = async (): Promise<Count> => {
      batch.isSent = true;
      try {
        return await this.#count(throttle, batch.hits);
      } finally {
        if (this.#lastBatches.get(id) === batch) this.#lastBatches.delete(id);
      }
    };
    const batch: Batch = {
      hits: 0,
      isSent: false,
      count: Promise.resolve(last?.count).then(send, send),
    };
    this.#lastBatches.set(id, batch);
    return batch;
  }

  async #count(throttle: Throttle, hits: number): Promise<Count> {
    const { key, limit, blockMs } = throttle;
    let counter = await this.#add(throttle, hits);
    for (let restart = 0; restart < RESTARTS_MAX && leftMsOf(counter, throttle) <= 0; restart++) {
      await this.#changeWindow(counter, { type: 'delete', key });
      counter = await this.#add(throttle, hits);
    }
    const totalHits = Number(counter.text());
    const earlierHits = totalHits - hits;
    if (blockMs > 0 && earlierHits <= limit && totalHits > limit) {
      const ttl = secondsOf(blockMs);
      await this.#changeWindow(counter, putOperation(key, totalHits, { ttl }));
      return { earlierHits, secondsLeft: ttl };
    }
    return { earlierHits, secondsLeft: Math.max(secondsOf(leftMsOf(counter, throttle)), 1) };
  }

  /** Unlike `kv.increment`, a transaction also returns the expiry, which the guard's headers need. */
  async #add({ key, windowMs }: Throttle, hits: number): Promise<Entry> {
    const addition = this.#kv
      .atomic()
      .add(key, hits, { ttl: secondsOf(windowMs) })
      .get(key);
    const committed = await addition.commit(this.#calls.options);
    // A transaction without checks always succeeds.
    return (committed.ok && committed.results[1]?.entry) as Entry;
  }

  /** Does nothing if the window has ended in the meantime. */
  async #changeWindow({ key, createRevision }: Entry, write: TransactionOperation): Promise<void> {
    const compare = [{ key, target: 'create_revision', number: createRevision } as const];
    await this.#kv.call('Transaction', { compare, success: [write] }, this.#calls.options);
  }
}

/** The time from the last hit until the end of the window, or of the block that has replaced it. */
function leftMsOf({ createdAt, updatedAt, expiresAt }: Entry, throttle: Throttle): number {
  const { windowMs, blockMs } = throttle;
  const isBlocked = Number(expiresAt) - Number(createdAt) !== 1_000 * secondsOf(windowMs);
  const lengthMs = isBlocked ? blockMs : windowMs;
  const roundingMs = 1_000 * secondsOf(lengthMs) - lengthMs;
  return Number(expiresAt) - roundingMs - Number(updatedAt);
}

function secondsOf(ms: number): number {
  return Math.ceil(ms / 1_000);
}
