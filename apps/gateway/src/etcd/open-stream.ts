/**
 * An open stream on the etcd port, as its handler sees it. The transport passes in the client's
 * requests (`Inbox`). They are queued here for the receiver, which the handler supplies with
 * `deliverTo`.
 *
 * Invariants
 *   1. The receiver gets the requests in order, one at a time, and none after the end.
 *   2. The queue of pending requests is bounded. A client that sends more is cut off.
 */
import type { Failure } from '@kvstore/contract';
import {
  EtcdErrors,
  type EtcdStream,
  type Layout,
  type Message,
  type StreamReceiver,
} from '@kvstore/features/etcd/api';
import type { OperationContext, WatchConnection } from '@kvstore/service';
import { assert } from '@kvstore/std';
import type { Inbox, StreamExchange } from './exchange.ts';

const QUEUED_BYTES_MAX = 16 * 1024 * 1024;
/** The memory that a queued request uses in addition to its bytes. */
const OVERHEAD_BYTES = 256;

export interface OpenStreamOptions {
  readonly request: Layout;
  readonly response: Layout;
  /** Maps an exception to the error for the client, and logs it if it is unexpected. */
  failureOf(error: unknown, requestId: string): Failure;
}

interface QueuedRequest {
  /** Undefined if the client has half-closed the stream. */
  readonly request: Message | undefined;
  readonly bytes: number;
}

export class OpenStream implements EtcdStream<object>, Inbox {
  readonly exchange: StreamExchange;
  onDrain: (() => void) | undefined;
  readonly #options: OpenStreamOptions;
  readonly #ended = new AbortController();
  readonly #failed = Promise.withResolvers<Failure>();
  #context: OperationContext | undefined;
  /** Undefined before `deliverTo`, and while the receiver is busy. */
  #idleReceiver: StreamReceiver<object> | undefined;
  readonly #queue: QueuedRequest[] = [];
  #queuedBytes = 0;

  constructor(exchange: StreamExchange, options: OpenStreamOptions) {
    this.exchange = exchange;
    this.#options = options;
    exchange.onDrain = () => this.onDrain?.();
    exchange.onEnd = () => this.#ended.abort();
  }

  get context(): OperationContext {
    assert(this.#context !== undefined, 'a stream is used before its caller is known');
    return this.#context;
  }

  get connection(): WatchConnection {
    return this.exchange;
  }

  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  /** Resolves only if the server ends the stream with an error. */
  get failed(): Promise<Failure> {
    return this.#failed.promise;
  }

  setContext(context: OperationContext): void {
    this.#context = context;
  }

  deliverTo(receiver: StreamReceiver<object>): void {
    this.#idleReceiver = receiver;
    this.#deliver().catch((error: unknown) => this.#abandon(error));
  }

  send(response: object): boolean {
    return !this.signal.aborted && this.exchange.send(this.#options.response, response);
  }

  /** Sends the only response, and ends the stream. */
  answer(response: object): void {
    if (this.signal.aborted) return;
    this.exchange.answer(this.#options.response, response);
    this.#ended.abort();
  }

  end(why?: Failure): void {
    if (this.signal.aborted) return;
    if (why === undefined) this.exchange.end();
    else {
      this.exchange.fail(why);
      this.#failed.resolve(why);
    }
    this.#ended.abort();
  }

  failureOf(error: unknown): Failure {
    return this.#options.failureOf(error, this.exchange.requestId);
  }

  message(decode: (layout: Layout) => Message, bytes: number): void {
    try {
      this.#enqueue({ request: decode(this.#options.request), bytes: bytes + OVERHEAD_BYTES });
    } catch (error) {
      this.end(this.failureOf(error));
    }
  }

  onHalfClose(): void {
    this.#enqueue({ request: undefined, bytes: 0 });
  }

  /**
   * The last resort if ending the stream has itself thrown: aborts the call. `failureOf` is called
   * only because it logs unexpected errors.
   */
  #abandon(error: unknown): void {
    this.failureOf(error);
    this.exchange.disconnect();
  }

  #enqueue(queued: QueuedRequest): void {
    if (this.signal.aborted) return;
    this.#queuedBytes += queued.bytes;
    if (this.#queuedBytes > QUEUED_BYTES_MAX) return this.end(EtcdErrors.tooManyRequests);
    this.#queue.push(queued);
    this.#deliver().catch((error: unknown) => this.#abandon(error));
  }

  /**
   * Passes the queued requests to the receiver. `#idleReceiver` is cleared meanwhile, so that a
   * concurrent call returns at once (invariant 1). If the stream ends during the delivery, the
   * field need not be restored.
   */
  async #deliver(): Promise<void> {
    const receiver = this.#idleReceiver;
    if (receiver === undefined) return;
    this.#idleReceiver = undefined;
    try {
      while (this.#queue.length > 0) {
        for (const { request, bytes } of this.#queue.splice(0)) {
          if (this.signal.aborted) return;
          await (request === undefined ? receiver.onHalfClose() : receiver.onMessage(request));
          this.#queuedBytes -= bytes;
        }
      }
      this.#idleReceiver = receiver;
    } catch (error) {
      this.end(this.failureOf(error));
    }
  }
}
