/**
 * One watch of a client, in any protocol: opening, changes, progress, end. The edge provides an
 * output that writes to its connection, and calls `resume` when that has room again.
 *
 * Invariants
 *   1. A client that reads gets a message at most `progressMs` after the last one.
 *   2. All its revisions are of the store that `open` has named.
 */
import { type Failure, failure } from '@kvstore/contract';
import type { KvClient, Watch, WatchedRevision, WatchSink } from '@kvstore/cluster-client';
import type { Revision } from '@kvstore/std';
import { CurrentWatch } from './current-watch.ts';
import { RegionWatch, type WatchExpiryLimit } from './region-watch.ts';
import type { WatchTarget } from './watch-target.ts';
import type { WatchOutput } from './watch-output.ts';
import { WithPrevious } from './with-previous.ts';

export class Watching implements WatchSink {
  readonly #output: WatchOutput;
  readonly #target: WatchTarget;
  readonly #watchAfter: (after: Revision | undefined) => Watch;
  #watch: Watch;
  #storeId: string | undefined;
  /** The last revision that was passed on. */
  #lastSent: Revision | undefined;
  readonly #previous: WithPrevious | undefined;
  #ticker: NodeJS.Timeout | undefined;
  readonly #onClosed: () => void;

  /** `onClosed` is called after the end or after `close`, perhaps twice. */
  constructor(
    client: KvClient,
    target: WatchTarget,
    timeoutMs: number,
    output: WatchOutput,
    onClosed: () => void,
    expiryLimit?: WatchExpiryLimit,
  ) {
    this.#onClosed = onClosed;
    const { range, previous, current = false, waitsForStore = false } = target;
    this.#output = output;
    this.#target = target;
    this.#previous = previous
      ? new WithPrevious(client, output, () => this.#watch.resume())
      : undefined;
    this.#watchAfter = (after) => {
      const request = { range, after, timeoutMs, waitsForStore };
      const open = (sink: WatchSink): Watch =>
        current ? new CurrentWatch(client, request, sink) : client.watch(request, sink);
      return expiryLimit ? new RegionWatch(open, this, expiryLimit) : open(this);
    };
    this.#watch = this.#watchAfter(target.after);
  }

  /**
   * What the store has delivered. With `previous`, some of it may not have reached the output yet.
   */
  get delivered(): Revision | undefined {
    return this.#watch.delivered;
  }

  /** The connection has room again. */
  resume(): void {
    if (this.#previous === undefined) this.#watch.resume();
    else this.#previous.resume();
  }

  /** The client has gone. */
  close(): void {
    clearInterval(this.#ticker);
    this.#previous?.close();
    this.#watch.close();
    this.#onClosed();
  }

  stop(why: Failure): void {
    const { delivered } = this.#watch;
    this.#watch.close();
    this.end(why, delivered);
  }

  open(revision: Revision): void {
    this.#storeId = this.#target.store?.id;
    const { after, afterStore = this.#storeId } = this.#target;
    const hasResumed = revision > 0 && revision === after;
    if (hasResumed && afterStore !== this.#storeId) return this.#discardPosition();
    this.#lastSent = revision;
    this.#previous?.open(revision);
    this.#output.open(revision, this.#storeId);
    this.#ticker = setInterval(() => this.#tick(), this.#target.progressMs);
    this.#ticker.unref();
  }

  deliver(revision: WatchedRevision): boolean {
    if (this.#endIfReplaced()) return false;
    this.#lastSent = revision.revision;
    this.#ticker?.refresh();
    return (this.#previous ?? this.#output).changes(revision);
  }

  end(why: Failure, delivered: Revision | undefined): void {
    clearInterval(this.#ticker);
    this.#onClosed();
    if (this.#previous === undefined) this.#output.end(why, delivered);
    else this.#previous.end(why, delivered);
  }

  #discardPosition(): void {
    const { current, afterStore } = this.#target;
    this.#watch.close();
    if (current === true) {
      this.#watch = this.#watchAfter(undefined);
      return;
    }
    const detail = `The revision belongs to the store ${afterStore}, and this is the store ${this.#storeId}. List the keys, and watch from the revision of the listing.`;
    this.end(failure('REVISION_COMPACTED', detail), undefined);
  }

  /** The client then reconnects, and learns the id of the new store. */
  #endIfReplaced(): boolean {
    if (this.#target.store?.id === this.#storeId) return false;
    this.#watch.close();
    this.end(failure('UNAVAILABLE', 'This gateway serves another store now.'), this.#lastSent);
    return true;
  }

  /** Progress also prevents proxies from closing a quiet connection. */
  #tick(): void {
    if (this.#endIfReplaced()) return;
    const { delivered } = this.#watch;
    if (this.#previous?.isBusy === true || delivered === undefined) return;
    this.#lastSent = delivered;
    this.#output.progress(delivered);
  }
}
