/**
 * Splits long work in a worker thread into slices, with pauses between them, so that the threads
 * that serve requests find a free core.
 *
 * Without pauses, on a machine with few cores, a serving thread may have to wait until the
 * operating system preempts the worker. One request passes through a dozen threads, so these delays
 * add up.
 *
 * When something waits for the worker's result, a flag in shared memory disables the pauses.
 */
const SLICE_MS = 1;
const PAUSE_MS = 2;
const THROTTLED = 0;
const UNTHROTTLED = 1;
const CANCELLED = 2;

/** The handle with which the requesting thread speeds up or cancels the work. */
export class WorkControl {
  readonly shared = new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT);
  readonly #state = new Int32Array(this.shared);

  /** Whether something is waiting for the work, so that it runs without pauses. */
  get isUnthrottled(): boolean {
    return Atomics.load(this.#state, 0) === UNTHROTTLED;
  }

  /** Begins a period without pauses, which lasts until `resumeThrottling`. Also cuts short a pause that is in progress. */
  unthrottle(): void {
    Atomics.compareExchange(this.#state, 0, THROTTLED, UNTHROTTLED);
    Atomics.notify(this.#state, 0);
  }

  /** Ends the period that `unthrottle` began. The work continues, with pauses. */
  resumeThrottling(): void {
    Atomics.compareExchange(this.#state, 0, UNTHROTTLED, THROTTLED);
  }

  /** Cancels the work, which fails at its next step. */
  cancel(): void {
    Atomics.store(this.#state, 0, CANCELLED);
    Atomics.notify(this.#state, 0);
  }
}

export class DutyCycle {
  readonly #state: Int32Array;
  #sliceStartMs = performance.now();

  /** `shared` is the memory of the `WorkControl`. */
  constructor(shared: SharedArrayBuffer) {
    this.#state = new Int32Array(shared);
  }

  /**
   * Pauses if the current slice is used up, and returns whether it did. Throws if the work was
   * cancelled. Must be called several times per millisecond of work.
   */
  pauseIfDue(): boolean {
    if (performance.now() - this.#sliceStartMs < SLICE_MS) return false;
    // Sleeps only if the state is THROTTLED. Otherwise the call returns 'not-equal' at once.
    const waitResult = Atomics.wait(this.#state, 0, THROTTLED, PAUSE_MS);
    if (Atomics.load(this.#state, 0) === CANCELLED) throw new Error('the work was cancelled');
    this.#sliceStartMs = performance.now();
    return waitResult !== 'not-equal';
  }
}
