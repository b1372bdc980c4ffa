/**
 * Serializes calls to a file system that may hang, such as a network drive whose server is down.
 *
 * Each call blocks a thread of the pool shared by all file I/O of the process, including the
 * database's. So only one call runs at a time. A call that times out is reported as failed, but
 * still blocks its thread. Until that call really returns, all other calls fail at once with the
 * same error.
 */
import { crash } from '@kvstore/std';
const TIMEOUT_MS = 5 * 60_000;

export class FileCalls {
  readonly #timeoutMs: number;
  /**
   * The promise for the running call. Resolves when the call settles, whatever its result, and
   * rejects on timeout. The field is cleared only when the call settles, so after a timeout every
   * `run` awaits this rejected promise and fails.
   */
  #current: Promise<void> | undefined;

  constructor(timeoutMs = TIMEOUT_MS) {
    this.#timeoutMs = timeoutMs;
  }

  /** `call` must make its file system calls sequentially. */
  async run<Result>(call: () => Promise<Result>): Promise<Result> {
    // All waiting calls wake together. The first takes its turn, and the others wait again.
    while (this.#current) await this.#current;
    const result = call();
    const settled = result.then(
      () => undefined,
      () => undefined,
    );
    const settledOrTimedOut = this.#withTimeout(settled);
    settledOrTimedOut.catch(() => undefined);
    this.#current = settledOrTimedOut;
    settled
      .then(() => {
        this.#current = undefined;
      })
      .catch(crash);
    await settledOrTimedOut;
    return result;
  }

  #withTimeout(settled: Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        reject(new Error(`the file system has not answered for ${this.#timeoutMs / 1000} s`));
      }, this.#timeoutMs);
      settled
        .then(() => {
          clearTimeout(timer);
          resolve();
        })
        .catch(crash);
    });
  }
}
