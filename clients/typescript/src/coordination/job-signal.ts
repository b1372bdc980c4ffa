/** The signal of one job, which follows its lock until the job ends. It is made at first use. */
import { addAbortListener, removeAbortListener } from '../runtime/abort.ts';

export class JobSignal {
  #lockSignal: AbortSignal | undefined;
  #controller: AbortController | undefined;

  constructor(lockSignal: AbortSignal) {
    this.#lockSignal = lockSignal;
  }

  get(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController();
      if (this.#lockSignal?.aborted === true) this.#abort();
      else addAbortListener(this.#lockSignal, this.#abort);
    }
    return this.#controller.signal;
  }

  /** Ends the job before its lock does. */
  abort(reason: unknown): void {
    (this.#controller ??= new AbortController()).abort(reason);
    this.detach();
  }

  /** A job that has looked at its signal, and returns after the abort, may have given up. */
  throwIfGivenUp(): void {
    this.#controller?.signal.throwIfAborted();
  }

  detach(): void {
    removeAbortListener(this.#lockSignal, this.#abort);
    if (this.#lockSignal?.aborted === false) this.#lockSignal = undefined;
  }

  readonly #abort = (): void => this.#controller?.abort(this.#lockSignal?.reason);
}
