/** Concurrent loops that write or read in the background while a test does something else. */

/** `loop` identifies the loop, and `turn` counts its steps. Both start at 0. */
type Step = (loop: number, turn: number) => Promise<unknown>;

export class Loops {
  /** Rejects as soon as a step fails. */
  readonly ended: Promise<unknown>;
  #isStopped = false;

  /** Each loop repeats `step` until it is stopped, or until the step rejects. */
  constructor(count: number, step: Step) {
    this.ended = Promise.all(Array.from({ length: count }, (_, loop) => this.#run(loop, step)));
    // A failure is ignored here, because `stop` and `during` report it.
    this.ended.catch(() => undefined);
  }

  /** Resolves when the steps in flight have ended. Rejects if any step has failed. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.ended;
  }

  /** Stops the loops when `work` settles. Rejects as soon as `work` or a step fails. */
  async during(work: Promise<unknown>): Promise<void> {
    await Promise.all([work.finally(() => (this.#isStopped = true)), this.ended]);
  }

  async #run(loop: number, step: Step): Promise<void> {
    for (let turn = 0; !this.#isStopped; turn++) await step(loop, turn);
  }
}
