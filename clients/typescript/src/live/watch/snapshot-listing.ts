/**
 * Takes the snapshot of a watch by listing its range. The listing starts only once the store has
 * accepted a temporary subscription, the probe. The probe has three purposes:
 *   - During an outage, it delays the listing until the store is back.
 *   - It gets the store's id, which shows whether this is still the same store.
 *   - It keeps the socket open to the same gateway during the listing.
 */
import { KvError } from '../../model/errors.ts';
import type { JsonPage } from '../../model/page.ts';
import { rethrow } from '../../runtime/rethrow.ts';
import { sleep } from '../../runtime/timer.ts';
import type { Subscription } from './subscription.ts';

/** What a listing needs of its watch. */
export interface ListingWatch {
  /** Its request has no revision while the watch takes a snapshot. */
  readonly subscription: Subscription;
  readonly list: (extraMs: number) => AsyncIterable<JsonPage>;
  readonly isDone: () => boolean;
  readonly subscribe: (probe: Subscription) => void;
  readonly onStart: (isOtherStore: boolean) => void;
  readonly onPage: (page: JsonPage, isFirst: boolean) => void;
  readonly waitForRoom: (revision: number) => Promise<void>;
  readonly onEnd: (revision: number) => void;
  readonly onFailure: (error: unknown) => void;
}

const RETRY_DELAY_MS = 200;
/**
 * The time that is added to each page's timeout after a listing has failed. It doubles with each
 * further failure: on a slow link a page would otherwise never arrive.
 */
const EXTRA_TIMEOUT_MS = { first: 30_000, max: 480_000 };

export class SnapshotListing {
  readonly #watch: ListingWatch;
  #extraTimeoutMs = 0;

  constructor(watch: ListingWatch) {
    this.#watch = watch;
  }

  begin(): void {
    const { subscription, isDone, subscribe, onStart, onFailure } = this.#watch;
    if (isDone()) return;
    let isListing = false;
    const probe: Subscription = {
      ...subscription,
      request: () => ({ ...subscription.request(), previous: false }),
      storeId: undefined,
      onSubscribed: () => {
        // The socket calls `onSubscribed` again after each reconnect, but the listing must start
        // only once.
        if (isListing) return;
        isListing = true;
        onStart(probe.storeId !== subscription.storeId);
        subscription.storeId = probe.storeId;
        // The real subscription replaces the accepted probe, so the socket must treat it as a
        // resumed watch.
        subscription.hasBegun = true;
        this.#list().catch(rethrow);
      },
      onChange: () => undefined,
      onProgress: () => undefined,
      onFailure: (error) => {
        // Ignore a failure of the probe during the listing. If the cause persists, the real
        // subscription fails in the same way afterwards.
        if (!isListing) onFailure(error);
      },
    };
    subscribe(probe);
  }

  async #list(): Promise<void> {
    const { list, isDone, onPage, waitForRoom, onEnd, onFailure } = this.#watch;
    let isFirst = true;
    try {
      for await (const page of list(this.#extraTimeoutMs)) {
        if (isDone()) return;
        onPage(page, isFirst);
        isFirst = false;
        if (page.nextCursor === undefined) {
          // In the same step, so that a reader has the new position with the last entry.
          this.#extraTimeoutMs = 0;
          return onEnd(page.revision);
        }
        await waitForRoom(page.revision);
        if (isDone()) return;
      }
    } catch (thrown) {
      const isTransient =
        KvError.is(thrown) && (thrown.retryable || thrown.code === 'REVISION_COMPACTED');
      return isTransient ? this.#beginAgain() : onFailure(thrown);
    }
  }

  async #beginAgain(): Promise<void> {
    this.#extraTimeoutMs =
      this.#extraTimeoutMs === 0
        ? EXTRA_TIMEOUT_MS.first
        : Math.min(2 * this.#extraTimeoutMs, EXTRA_TIMEOUT_MS.max);
    await sleep(RETRY_DELAY_MS);
    this.begin();
  }
}
