/** A call in the queue of its key, or of its lane. It is abandoned if it is aborted, or waits too long. */
import { KvError } from '../model/errors.ts';
import type { CallOptions } from '../model/options.ts';
import { addAbortListener, removeAbortListener } from '../runtime/abort.ts';
import { clearTimeout, nowMs, setTimeout } from '../runtime/clock.ts';

/** What a waiting call needs of the transport. */
export interface Progress {
  readonly lastProgressAt: number;
  timeoutOf(options: CallOptions): number;
}

export class WaitingCall<Result> {
  readonly #outcome = Promise.withResolvers<Result>();
  readonly result = this.#outcome.promise;
  readonly #transport: Progress;
  readonly #options: CallOptions;
  #hasEnded = false;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(transport: Progress, options: CallOptions) {
    this.#transport = transport;
    this.#options = options;
    if (options.signal?.aborted === true) this.#abort();
    else addAbortListener(options.signal, this.#abort);
  }

  /**
   * Limits the time until `start`. A call with its own timeout waits that long. Other calls wait as
   * long as the store keeps responding, because a long queue is not a failure.
   */
  limitWait(ahead = 'earlier calls on the same key'): void {
    if (this.#hasEnded) return;
    const limitMs = this.#transport.timeoutOf(this.#options);
    const check = (): void => {
      // The default timeout counts from `lastProgressAt`, when any call last got a result.
      const leftMs = this.#transport.lastProgressAt + limitMs - nowMs();
      if (this.#options.timeout === undefined && leftMs > 0) {
        this.#timer = setTimeout(check, Math.min(leftMs, limitMs));
        return;
      }
      const message = `the call was not sent: ${ahead} did not finish within ${limitMs} ms`;
      this.reject(new KvError('DEADLINE_EXCEEDED', message, { retryable: true }));
    };
    this.#timer = setTimeout(check, limitMs);
  }

  /** Ends the wait. Returns false if the call was abandoned, and must not be sent. */
  start(): boolean {
    clearTimeout(this.#timer);
    return !this.#hasEnded;
  }

  resolve(result: Result): void {
    this.#end();
    this.#outcome.resolve(result);
  }

  reject(reason: unknown): void {
    this.#end();
    this.#outcome.reject(reason);
  }

  #end(): void {
    this.#hasEnded = true;
    clearTimeout(this.#timer);
    removeAbortListener(this.#options.signal, this.#abort);
  }

  readonly #abort = (): void => this.reject(this.#options.signal?.reason);
}
