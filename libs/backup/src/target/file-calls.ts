/**
 * Calls to a file system that may hang, as that of a network drive does while its server is away.
 *
 * Each call blocks a thread of the pool that all files of the process share, also those of the
 * database. So there is one at a time. After the time limit it is an error, and until it returns no
 * other one is made.
 */
import { crash } from '@kvstore/std';
const LIMIT_MS = 5 * 60_000;

export class FileCalls {
  readonly #limitMs: number;
  /** Resolves when the call settles, whatever its result. Rejects on timeout. */
  #current: Promise<void> | undefined;

  constructor(limitMs = LIMIT_MS) {
    this.#limitMs = limitMs;
  }

  /** `call` makes its own calls one after the other. */
  async run<Result>(call: () => Promise<Result>): Promise<Result> {
    while (this.#current) await this.#current;
    const result = call();
    const end = result.then(
      () => undefined,
      () => undefined,
    );
    const current = this.#withTimeout(end);
    current.catch(() => undefined);
    this.#current = current;
    end
      .then(() => {
        this.#current = undefined;
      })
      .catch(crash);
    await current;
    return result;
  }

  #withTimeout(end: Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        reject(new Error(`the file system has not answered for ${this.#limitMs / 1000} s`));
      }, this.#limitMs);
      end
        .then(() => {
          clearTimeout(timer);
          resolve();
        })
        .catch(crash);
    });
  }
}
