/** The remaining time of a request that has several steps. */
export class TimeLeft {
  readonly #endMs: number;

  constructor(timeoutMs: number) {
    this.#endMs = performance.now() + timeoutMs;
  }

  /** The remaining whole milliseconds. Less than 1 once the deadline has passed. */
  get ms(): number {
    return Math.floor(this.#endMs - performance.now());
  }
}
