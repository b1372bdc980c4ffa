/** Ends one request at its timeout, or when its caller aborts. */
import { KvError } from '../model/errors.ts';
import { addAbortListener, removeAbortListener } from '../runtime/abort.ts';
import { clearTimeout, nowMs, setTimeout } from '../runtime/clock.ts';

export class Deadline {
  /** True once the timeout has fired. An abort by the caller does not set it. */
  isOver = false;
  /** For a wire that needs no `signal`, which takes long to create. */
  onEnd: (() => void) | undefined;
  #controller: AbortController | undefined;
  readonly #timer: ReturnType<typeof setTimeout>;
  readonly #callerSignal: AbortSignal | undefined;

  constructor(ms: number, callerSignal?: AbortSignal) {
    this.#timer = setTimeout(() => {
      this.isOver = true;
      this.#end();
    }, ms);
    this.#callerSignal = callerSignal;
    addAbortListener(callerSignal, this.#end);
  }

  get signal(): AbortSignal {
    return (this.#controller ??= new AbortController()).signal;
  }

  stop(): void {
    clearTimeout(this.#timer);
    removeAbortListener(this.#callerSignal, this.#end);
  }

  readonly #end = (): void => {
    (this.#controller ??= new AbortController()).abort(this.#callerSignal?.reason);
    this.onEnd?.();
  };
}

/** Limits the wait for one step, such as a part of a streamed answer. The step itself goes on. */
export function withinTime<Result>(
  step: Promise<Result>,
  ms: number,
  signal: AbortSignal | undefined,
): Promise<Result> {
  const deadline = new Deadline(ms, signal);
  const message = `nothing was received for ${ms} ms`;
  return new Promise<Result>((resolve, reject) => {
    deadline.onEnd = () =>
      reject(
        deadline.isOver
          ? new KvError('DEADLINE_EXCEEDED', message, { retryable: true })
          : signal?.reason,
      );
    // A deadline does not notice an abort that came before it.
    if (signal?.aborted === true) reject(signal.reason);
    step.then(resolve, reject);
  }).finally(() => deadline.stop());
}

export function msUntil(time: number): number {
  return Math.max(Math.ceil(time - nowMs()), 1);
}
