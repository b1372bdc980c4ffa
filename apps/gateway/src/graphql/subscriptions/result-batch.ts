/**
 * Collects the results that one subscription gets within a tick, so that its transport frames and
 * writes them together. A separate write would cost more than producing the result.
 */

/**
 * A batch is written immediately when it reaches this size, so that it counts toward the
 * connection's unread bytes.
 */
const BYTES_MAX = 16 * 1024;

export class ResultBatch {
  readonly #write: (results: readonly Buffer[]) => void;
  #results: Buffer[] = [];
  #bytes = 0;

  constructor(write: (results: readonly Buffer[]) => void) {
    this.#write = write;
  }

  add(result: Buffer): void {
    this.#results.push(result);
    if (this.#results.length === 1) process.nextTick(() => this.flush());
    this.#bytes += result.length;
    if (this.#bytes >= BYTES_MAX) this.flush();
  }

  flush(): void {
    const results = this.#results;
    this.discard();
    if (results.length > 0) this.#write(results);
  }

  discard(): void {
    this.#results = [];
    this.#bytes = 0;
  }
}
