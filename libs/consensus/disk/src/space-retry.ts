/**
 * Retries an operation that was refused for lack of disk space or of resources (memory, file
 * descriptors), every second or as soon as `retryNow` is called. It waits without limit, because
 * the process still serves reads. Other errors are passed on.
 *
 * A retried operation must repeat its writes, not just the sync. After a sync that failed for lack
 * of space, the kernel may have dropped earlier writes, and another sync alone would still report
 * success.
 */
import { type DiskError, isShortage, type Timer, type Timers } from '@kvstore/std';
import { LogError } from '@kvstore/sequencer';

const RETRY_MS = 1000;

interface WaitingOperation {
  error: DiskError;
  wake: (() => void) | undefined;
}

export class SpaceRetry {
  readonly #timers: Timers;
  readonly #waiting = new Set<WaitingOperation>();
  readonly #pauseListeners = new Set<() => void>();
  #stopped = false;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** The error of an operation that waits. Undefined if none waits. */
  get spaceError(): string | undefined {
    return this.#waiting.values().next().value?.error.message;
  }

  /** After `stop`, rejects with LOG_CLOSED instead of waiting. */
  async run<Result>(operation: () => Promise<Result>): Promise<Result> {
    let waiter: WaitingOperation | undefined;
    try {
      for (;;) {
        try {
          return await operation();
        } catch (error) {
          if (!isShortage(error)) throw error;
          waiter ??= { error, wake: undefined };
          waiter.error = error;
          this.#waiting.add(waiter);
        }
        await this.#pause(waiter);
      }
    } finally {
      if (waiter !== undefined) this.#waiting.delete(waiter);
    }
  }

  /** Retries all waiting operations now. */
  retryNow(): void {
    for (const waiter of this.#waiting) waiter.wake?.();
  }

  /** Resolves when `work` is done or when any operation begins to wait, whichever comes first. */
  async waitUntilDoneOrPaused(work: Promise<void>): Promise<void> {
    let onPause = (): void => undefined;
    const paused = new Promise<void>((resolve) => {
      onPause = resolve;
    });
    this.#pauseListeners.add(onPause);
    try {
      await Promise.race([work, paused]);
    } finally {
      this.#pauseListeners.delete(onPause);
    }
  }

  stop(): void {
    this.#stopped = true;
    this.retryNow();
  }

  async #pause(waiter: WaitingOperation): Promise<void> {
    for (const notifyPaused of this.#pauseListeners) notifyPaused();
    let timer: Timer | undefined;
    if (!this.#stopped) {
      await new Promise<void>((resolve) => {
        waiter.wake = resolve;
        timer = this.#timers.after(RETRY_MS, resolve);
      });
    }
    timer?.cancel();
    waiter.wake = undefined;
    if (this.#stopped) {
      throw new LogError(
        'LOG_CLOSED',
        'the log was closed while it waited for space',
        waiter.error,
      );
    }
  }
}
