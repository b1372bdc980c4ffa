/**
 * Limits how many tasks run at a time. The others start in order of arrival.
 *
 * The caller bounds the queue, for example by refusing work when `waiting` is too high.
 */
export class Semaphore {
  readonly #waiting: (() => void)[] = [];
  #permits: number;

  constructor(permits: number) {
    this.#permits = permits;
  }

  get waiting(): number {
    return this.#waiting.length;
  }

  /** If a permit is free, the task starts before this returns. */
  async run<Result>(task: () => Promise<Result>): Promise<Result> {
    if (this.#permits > 0) this.#permits -= 1;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      return await task();
    } finally {
      this.#release();
    }
  }

  /** Hands the permit directly to the next task, so that a new one cannot take it first. */
  #release(): void {
    const next = this.#waiting.shift();
    if (next === undefined) this.#permits += 1;
    else next();
  }
}
