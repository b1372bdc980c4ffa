/**
 * Request timeouts. One AbortController for both the timeout and the caller's signal costs less
 * than combining two signals.
 */
import { clearTimeout, setTimeout } from './clock.ts';

/** Keeps a timer from holding a Node.js process open. */
export function unref(timer: unknown): void {
  (timer as { readonly unref?: () => void }).unref?.();
}

export class Timer {
  readonly #controller = new AbortController();
  readonly #timer: ReturnType<typeof setTimeout>;
  readonly #callerSignal: AbortSignal | undefined;
  /** True once the timeout has fired. An abort by the caller does not set it. */
  isOver = false;

  constructor(ms: number, callerSignal: AbortSignal | undefined) {
    this.#timer = setTimeout(() => {
      this.isOver = true;
      this.#controller.abort();
    }, ms);
    this.#callerSignal = callerSignal;
    callerSignal?.addEventListener('abort', this.#abort);
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#callerSignal?.removeEventListener('abort', this.#abort);
  }

  readonly #abort = (): void => this.#controller.abort(this.#callerSignal?.reason);
}

/** If `signal` aborts, rejects with its reason. `onTimer` receives the timer, for example to `unref` it. */
export function sleep(
  ms: number,
  signal?: AbortSignal,
  onTimer?: (timer: unknown) => void,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const end = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', end);
      if (signal?.aborted === true) reject(signal.reason as Error);
      else resolve();
    };
    const timer = setTimeout(end, ms);
    onTimer?.(timer);
    signal?.addEventListener('abort', end);
    if (signal?.aborted === true) end();
  });
}
