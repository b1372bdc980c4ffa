/**
 * One watch of a client, in any protocol: opening, changes, progress, end. The edge provides an
 * output that writes to its connection, and calls `resume` when that has room again.
 *
 * Invariant: a client that reads gets a message at most `progressMs` after the last one.
 */
import type { Failure } from '@kvstore/contract';
import type { KvClient, Watch, WatchedRevision, WatchSink } from '@kvstore/cluster-client';
import type { Revision } from '@kvstore/std';
import { CurrentWatch } from './current-watch.ts';
import type { WatchTarget } from './watch-target.ts';
import type { WatchOutput } from './watch-output.ts';
import { WithPrevious } from './with-previous.ts';

export class Watching implements WatchSink {
  readonly #output: WatchOutput;
  readonly #watch: Watch;
  readonly #previous: WithPrevious | undefined;
  readonly #progressMs: number;
  #ticker: NodeJS.Timeout | undefined;
  readonly #onOver: () => void;

  /** `onOver` is called after the end or after `close`, perhaps twice. */
  constructor(
    client: KvClient,
    target: WatchTarget,
    timeoutMs: number,
    output: WatchOutput,
    onOver: () => void,
  ) {
    this.#onOver = onOver;
    const { range, after, previous, progressMs, current = false, waitsForStore = false } = target;
    this.#output = output;
    this.#progressMs = progressMs;
    this.#previous = previous
      ? new WithPrevious(client, output, () => this.#watch.resume())
      : undefined;
    const request = { range, after, timeoutMs, waitsForStore };
    this.#watch = current ? new CurrentWatch(client, request, this) : client.watch(request, this);
  }

  /** By the store. With `previous`, some of that may not have reached the output yet. */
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
    this.#onOver();
  }

  stop(why: Failure): void {
    const { delivered } = this.#watch;
    this.#watch.close();
    this.end(why, delivered);
  }

  open(revision: Revision): void {
    this.#previous?.open(revision);
    this.#output.open(revision);
    this.#ticker = setInterval(() => this.#tick(), this.#progressMs);
    this.#ticker.unref();
  }

  deliver(revision: WatchedRevision): boolean {
    this.#ticker?.refresh();
    return (this.#previous ?? this.#output).changes(revision);
  }

  end(why: Failure, delivered: Revision | undefined): void {
    clearInterval(this.#ticker);
    this.#onOver();
    if (this.#previous === undefined) this.#output.end(why, delivered);
    else this.#previous.end(why, delivered);
  }

  /** Progress also prevents proxies from closing a quiet connection. */
  #tick(): void {
    const { delivered } = this.#watch;
    if (this.#previous?.isBusy !== true && delivered !== undefined)
      this.#output.progress(delivered);
  }
}
