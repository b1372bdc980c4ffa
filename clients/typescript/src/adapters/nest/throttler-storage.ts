/**
 * A storage for `@nestjs/throttler` 6. A window is one counter, which expires with it. The hit that
 * exceeds the limit moves that expiry to the end of the block. Only the store's clock is used.
 */
import { putOperation } from '../../keys/atomic.ts';
import type { KvClient } from '../../kv-client.ts';
import { checkBoolean, checkOptions, checkText, rule, type Rules } from '../../model/checks.ts';
import { checkTimeout } from '../../model/duration.ts';
import type { Entry } from '../../model/entry.ts';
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
  readonly windowSeconds: number;
  readonly blockSeconds: number;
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
const isWholeSeconds = (ms: unknown) => Number(ms) > 0 && Number(ms) % 1_000 === 0;
const checkWholeSeconds = rule('a positive multiple of 1000 milliseconds', isWholeSeconds);

export class KvThrottlerStorage {
  readonly #kv: KvClient;
  readonly #prefix: string;
  readonly #callOptions: AdapterCallOptions;
  readonly #lastBatches = new Map<string, Batch>();

  constructor(kv: KvClient, options: KvThrottlerOptions = {}) {
    checkOptions(options, RULES);
    const { prefix = 'throttler/', ...callOptions } = options;
    this.#kv = kv;
    this.#prefix = prefix;
    this.#callOptions = callOptions;
  }

  async increment(
    key: string,
    ttlMs: number,
    limit: number,
    blockMs: number,
    throttlerName: string,
  ): Promise<HitRecord> {
    checkWholeSeconds(ttlMs, 'the ttl of a throttler');
    if (blockMs !== 0) checkWholeSeconds(blockMs, 'the blockDuration of a throttler');
    const batch = this.#openBatch({
      key: `${this.#prefix}${throttlerName}/${key}`,
      limit,
      windowSeconds: ttlMs / 1_000,
      blockSeconds: blockMs / 1_000,
    });
    const position = ++batch.hits;
    const { earlierHits, secondsLeft } = await batch.count;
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

  /** Unlike `kv.increment`, a transaction also returns the expiry, which the guard's headers need. */
  async #count(throttle: Throttle, hits: number): Promise<Count> {
    const { key, limit, windowSeconds, blockSeconds } = throttle;
    const addition = this.#kv.atomic().add(key, hits, { ttl: windowSeconds }).get(key);
    const committed = await addition.commit(this.#callOptions);
    // A transaction without checks always succeeds.
    const counter = (committed.ok && committed.results[1]?.entry) as Entry;
    const totalHits = Number(counter.text());
    const earlierHits = totalHits - hits;
    if (blockSeconds > 0 && earlierHits <= limit && totalHits > limit) {
      await this.#block(counter, blockSeconds);
      return { earlierHits, secondsLeft: blockSeconds };
    }
    const leftMs = Number(counter.expiresAt) - Number(counter.updatedAt);
    return { earlierHits, secondsLeft: Math.max(Math.ceil(leftMs / 1_000), 1) };
  }

  /** Does nothing if the window has ended in the meantime. */
  async #block(counter: Entry, seconds: number): Promise<void> {
    const { key, createRevision } = counter;
    const request = {
      compare: [{ key, target: 'create_revision', number: createRevision } as const],
      success: [putOperation(key, counter.text(), { ttl: seconds })],
    };
    await this.#kv.call('Transaction', request, this.#callOptions);
  }
}
