/**
 * Batches the single-key calls of one event loop turn into as few requests as their options and
 * sizes allow. A lone call is sent unbatched if it has a `singleKeyCall`. The order within a batch
 * does not matter, because `CallOrder` holds back a write until earlier calls on its key have
 * finished.
 *
 * Each call reads its own token, and only calls with the same token share a request.
 *
 * If a whole batch is rejected, and one item may be the cause, each half is retried separately.
 * A full store admits deletes but no puts, so a batch with both is split into those two kinds.
 */
import { Credentials } from '../http/credentials.ts';
import type { Answer } from '../http/fetch.ts';
import type { HttpCall } from '../http/http-call.ts';
import type { InSpan } from '../http/tracing.ts';
import type { Transport } from '../http/transport.ts';
import { isStoreFull, KvError } from '../model/errors.ts';
import type { CallOptions } from '../model/options.ts';
import { rethrow } from '../runtime/rethrow.ts';
import type { Slots } from '../runtime/slots.ts';
import { Turns } from '../runtime/turns.ts';
import { copyOfError } from './call-errors.ts';

export interface BatchKind<Item> {
  /** The limits of one request. */
  readonly itemsMax: number;
  readonly bytesMax: number;
  readonly estimateBytes: (item: Item) => number;
  readonly buildRequest: (items: readonly Item[]) => HttpCall;
  /** Returns the results in item order, with an error for each rejected item. */
  readonly parseResults: (answer: Answer) => readonly unknown[];
}

export interface SingleKeyCall {
  readonly buildRequest: () => HttpCall;
  readonly parseResult: (answer: Answer) => unknown;
}

export interface BatchItem {
  readonly key: string;
  /**
   * Only items with the same scope are batched together. The scope names what a whole request
   * shares: the namespace, for writes the message, and for reads the consistency and the minimum
   * revision.
   */
  readonly scope: string;
  readonly options: CallOptions;
  /**
   * The single-key request to use whenever this item ends up as the only one in its batch. If
   * undefined, the item is sent as a batch of one.
   */
  readonly singleKeyCall: SingleKeyCall | undefined;
  /** Whether the item must never share a batch, as when it has a condition. */
  readonly needsOwnRequest: boolean;
  /** Whether the item has a large value. Only a few such items are sent concurrently. */
  readonly isLarge?: boolean;
  /** Whether the item is a delete, which a full store still admits. */
  readonly freesSpace?: true;
}

interface PendingItem<Item> {
  readonly item: Item;
  readonly caller: Credentials;
  readonly token: string | undefined;
  readonly inSpan: InSpan;
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: unknown) => void;
}

export class Batches<Item extends BatchItem> {
  readonly #transport: Transport;
  readonly #kind: BatchKind<Item>;
  /** Limits how many large items are sent concurrently. */
  readonly #slots: Slots;
  /** Collects the items of one event loop turn. */
  readonly #turnQueue: Turns<PendingItem<Item>>;

  constructor(transport: Transport, kind: BatchKind<Item>, slots: Slots) {
    this.#transport = transport;
    this.#kind = kind;
    this.#slots = slots;
    this.#turnQueue = new Turns(kind.itemsMax, (items) => this.#groupAndSend(items));
  }

  run(item: Item, credentials: Credentials): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const caller = credentials.ofCaller();
      const inSpan = this.#transport.tracing.currentSpan();
      const add = (token: string | undefined): void =>
        this.#turnQueue.add({ item, caller, token, inSpan, resolve, reject });
      const token = credentials.readWithin(
        this.#transport.timeoutOf(item.options),
        item.options.signal,
      );
      if (typeof token === 'object') token.then(add, reject);
      else add(token);
    });
  }

  #groupAndSend(all: readonly PendingItem<Item>[]): void {
    if (all.length === 1) return this.#startBatch(all);
    for (const ofOneToken of Map.groupBy(all, ({ token }) => token).values()) {
      for (const items of Map.groupBy(ofOneToken, ({ item }) => sharedSettingsOf(item)).values()) {
        for (const batch of this.#splitIntoBatches(items)) this.#startBatch(batch);
      }
    }
  }

  #startBatch(batch: readonly PendingItem<Item>[]): void {
    batch[0]?.inSpan(() => this.#sendBatch(batch)).catch(rethrow);
  }

  *#splitIntoBatches(items: readonly PendingItem<Item>[]): Iterable<readonly PendingItem<Item>[]> {
    const { estimateBytes: bytesOf, bytesMax } = this.#kind;
    let batch: PendingItem<Item>[] = [];
    let bytes = 0;
    for (const each of items) {
      if (each.item.needsOwnRequest) {
        yield [each];
        continue;
      }
      const itemBytes = bytesOf(each.item);
      if (batch.length > 0 && bytes + itemBytes > bytesMax) {
        yield batch;
        batch = [];
        bytes = 0;
      }
      batch.push(each);
      bytes += itemBytes;
    }
    if (batch.length > 0) yield batch;
  }

  async #sendBatch(all: readonly PendingItem<Item>[]): Promise<void> {
    /** The items that have no result yet. */
    let batch = withoutAborted(all);
    const [first] = batch;
    if (first === undefined) return;
    const { item } = first;
    // A large item may wait long for its slot, so it reads its token again.
    const credentials =
      item.isLarge === true
        ? first.caller
        : Credentials.ofBatch(
            first.token,
            batch.map(({ caller }) => caller),
          );
    try {
      if (batch.length === 1 && item.singleKeyCall !== undefined) {
        const { buildRequest, parseResult } = item.singleKeyCall;
        const send = () =>
          this.#transport.run(buildRequest(), credentials, item.options, parseResult);
        first.resolve(await (item.isLarge === true ? this.#slots.run(send) : send()));
        return;
      }
      // A request for several items gets no abort signal, because one caller must not cancel the
      // calls of the others.
      const { signal: _, ...shared } = item.options;
      const options = batch.length === 1 ? item.options : shared;
      const build = () => this.#kind.buildRequest(batch.map((each) => each.item));
      const request = build();
      // Only the unanswered reads are retried. Under a rate limit, the first items would otherwise
      // use up the allowance each time. A write must be retried unchanged.
      let call = request.isWrite ? request : { ...request, buildRetry: build };
      if (mixesDeletesAndPuts(batch)) call = { ...call, retryWhenFull: false };
      await this.#transport.run(call, credentials, options, (answer) => {
        const results = this.#kind.parseResults(answer);
        batch = settleFinal(batch, results);
        if (batch.length > 0) throw results.find(isRetryable);
      });
    } catch (thrown) {
      // One bad item can get the whole batch rejected. Retry each half separately, until only that
      // item fails. Two errors are excluded: after COMMIT_UNKNOWN the batch may have been applied,
      // and UNAUTHENTICATED concerns all items alike.
      const mayBeCausedByOneItem =
        KvError.is(thrown) &&
        !thrown.retryable &&
        !KvError.is(thrown, 'COMMIT_UNKNOWN', 'UNAUTHENTICATED');
      if (mayBeCausedByOneItem && batch.length > 1) {
        const half = batch.length >> 1;
        await this.#sendBatch(batch.slice(0, half));
        await this.#sendBatch(batch.slice(half));
      } else if (isStoreFull(thrown) && mixesDeletesAndPuts(batch)) {
        // The parts are sent concurrently, because the puts may wait for space until they time out.
        for (const part of Map.groupBy(batch, (each) => each.item.freesSpace).values())
          this.#startBatch(part);
      } else {
        for (const { reject } of batch) reject(batch.length === 1 ? thrown : copyOfError(thrown));
      }
    }
  }
}

/** Settles the items whose result is final, and returns the rest. */
function settleFinal<Item>(
  batch: readonly PendingItem<Item>[],
  results: readonly unknown[],
): PendingItem<Item>[] {
  return batch.filter(({ resolve, reject }, i) => {
    const result = results[i];
    if (isRetryable(result)) return true;
    if (result instanceof KvError) reject(result);
    else resolve(result);
    return false;
  });
}

function mixesDeletesAndPuts(batch: readonly PendingItem<BatchItem>[]): boolean {
  return batch.some(({ item }) => item.freesSpace !== batch[0]?.item.freesSpace);
}

function isRetryable(result: unknown): result is KvError {
  return result instanceof KvError && result.retryable;
}

function sharedSettingsOf({ scope, options }: BatchItem): string {
  return `${scope} ${String(options.timeout)} ${String(options.defaultTimeout)} ${options.retry}`;
}

/** Rejects the aborted items, and returns the rest. */
function withoutAborted<Item extends BatchItem>(
  all: readonly PendingItem<Item>[],
): PendingItem<Item>[] {
  return all.filter(({ item: { options }, reject }) => {
    if (options.signal?.aborted !== true) return true;
    reject(options.signal.reason);
    return false;
  });
}
