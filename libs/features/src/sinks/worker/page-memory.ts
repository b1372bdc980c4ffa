/**
 * Reserves memory for the pages (batches of events) that one sink pushes to its receiver. A
 * reservation lasts from reading the page until the receiver acknowledges it. Failing sinks use a
 * separate pool, so that they do not delay the others.
 *
 * A page's size is known only once it has been read. If it does not fit, the sink drops the page,
 * waits until its reservation (a `Hold` of the pool) is granted, and reads the page again.
 */
import { type AnswerBudget, type Hold, jsonLengthOf, MemoryPool } from '@kvstore/service';
import type { Page } from '../../feed/api/index.ts';

export interface SinkPools {
  readonly working: MemoryPool;
  readonly failing: MemoryPool;
}

/** A page of a few small events needs no reservation. */
const UNRESERVED_BYTES_MAX = 4 * 1024;
/** The estimated memory for an event object and its envelope. */
const EVENT_BYTES = 1024;
/** An event is encoded as a string, and then as bytes. */
const JSON_COPIES = 2;

export function sinkPoolsOf(budget: AnswerBudget): SinkPools {
  return {
    working: new MemoryPool(budget, budget.bytesPerThread / 4),
    failing: new MemoryPool(budget, budget.bytesPerThread / 16),
  };
}

export class PageMemory {
  readonly #pools: SinkPools;
  readonly #held = new Map<Page, { readonly hold: Hold; readonly bytes: number }>();
  /** The reservation for a page that did not fit. The next `tryReserve` uses it, once granted. */
  #pendingHold: Hold | undefined;

  constructor(pools: SinkPools) {
    this.#pools = pools;
  }

  get isEmpty(): boolean {
    return this.#held.size === 0;
  }

  /**
   * Returns a copy of the page that holds no view of a storage's reply, and so keeps no more memory
   * alive than is reserved. The caller sends the copy, and then passes it to `release`. Returns
   * undefined if there is no room: the caller must then drop the page and read it again after
   * `waitForRoom`.
   */
  tryReserve(page: Page, isFailing: boolean): Page | undefined {
    const bytes = bytesOf(page);
    if (bytes <= UNRESERVED_BYTES_MAX && this.#pendingHold === undefined)
      return withCopiedValues(page);
    const pool = isFailing ? this.#pools.failing : this.#pools.working;
    this.#pendingHold ??= pool.hold(bytes);
    const hold = this.#pendingHold;
    if (!hold.isGranted) return undefined;
    this.#pendingHold = undefined;
    // A page that was read again may differ in size from the one for which the memory was
    // requested.
    hold.resize(bytes);
    const kept = withCopiedValues(page);
    this.#held.set(kept, { hold, bytes });
    return kept;
  }

  async waitForRoom(): Promise<void> {
    await this.#pendingHold?.granted;
  }

  release(page: Page): void {
    this.#held.get(page)?.hold.release();
    this.#held.delete(page);
  }

  /**
   * After a failed delivery, releases the pages' memory and requests it again from the `failing`
   * pool. Sinks that already wait for that pool are served first. Returns false if a page got no
   * memory, in which case the pages must be dropped.
   */
  moveToFailingPool(): boolean {
    const pages = [...this.#held];
    this.releaseAll();
    for (const [page, { bytes }] of pages)
      this.#held.set(page, { hold: this.#pools.failing.hold(bytes), bytes });
    return [...this.#held.values()].every(({ hold }) => hold.isGranted);
  }

  /** Gives up the pending reservation for a page that did not fit. */
  cancelWait(): void {
    this.#pendingHold?.release();
    this.#pendingHold = undefined;
  }

  releaseAll(): void {
    this.cancelWait();
    for (const page of this.#held.keys()) this.release(page);
  }
}

function bytesOf({ events }: Page): number {
  let bytes = 0;
  for (const { key, value, tags, author, message } of events) {
    // The key counts twice, because the event's envelope repeats it in the field `subject`.
    const json =
      2 * JSON.stringify(key).length +
      (tags ? JSON.stringify(tags).length : 0) +
      (author?.length ?? 0) +
      (message ? JSON.stringify(message).length : 0) +
      (value ? jsonLengthOf(value) : 0);
    bytes += EVENT_BYTES + (value?.length ?? 0) + JSON_COPIES * json;
  }
  return bytes;
}

/** Copies the values. Each is a view of a storage's reply, and would keep that whole reply in memory. */
function withCopiedValues(page: Page): Page {
  const events = page.events.map((event) =>
    event.value ? { ...event, value: new Uint8Array(event.value) } : event,
  );
  return { ...page, events };
}
