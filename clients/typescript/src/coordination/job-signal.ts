/**
 * The signal of one job, which follows its lock until the job ends. It is made at first use.
 *
 * A signal of `AbortSignal.any` is not collected while it has a listener. Given to a handler that
 * leaves one behind, it would keep the job in memory for as long as the worker runs.
 */
export class JobSignal {
  #lockSignal: AbortSignal | undefined;
  #controller: AbortController | undefined;
  /** Takes the listener in place of the lock's signal, on which Node.js would warn of more than ten. */
  #link: AbortSignal | undefined;

  constructor(lockSignal: AbortSignal) {
    this.#lockSignal = lockSignal;
  }

  get(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController();
      this.#link = this.#lockSignal && AbortSignal.any([this.#lockSignal]);
      if (this.#link?.aborted === true) this.#abort();
      else this.#link?.addEventListener('abort', this.#abort);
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
    this.#link?.removeEventListener('abort', this.#abort);
    if (this.#lockSignal?.aborted === false) this.#lockSignal = undefined;
  }

  readonly #abort = (): void => this.#controller?.abort(this.#link?.reason);
}
