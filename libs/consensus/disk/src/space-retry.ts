/**
 * Retries an operation that was refused for lack of disk space or of resources (memory, file
 * descriptors), every second or as soon as `retryNow` is called. It waits for space without limit,
 * and for resources for a minute. Other errors are passed on.
 *
 * A retried operation must repeat its writes, not just the sync. After a sync that failed for lack
 * of space, the kernel may have dropped earlier writes, and another sync alone would still report
 * success.
 */
import { DiskError } from '@kvstore/std';
import type { Timer, Timers } from '@kvstore/std';
import { LogError } from '@kvstore/sequencer';

const RETRY_MS = 1000;
/**
 * Attempts before a lack of resources is passed on as an error. The process then exits, which frees
 * its own resources.
 */
const RESOURCE_TRIES = 60;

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

  /** The error of an operation that waits for space. Undefined if none waits. */
  get spaceError(): string | undefined {
    for (const { error } of this.#waiting) if (error.code === 'DISK_FULL') return error.message;
    return undefined;
  }

  /** After `stop`, rejects with LOG_CLOSED instead of waiting. */
  async run<Result>(operation: () => Promise<Result>): Promise<Result> {
    let waiter: WaitingOperation | undefined;
    let consecutiveShortages = 0;
    try {
      for (;;) {
        try {
          return await operation();
        } catch (error) {
          if (!(error instanceof DiskError && error.retryable)) throw error;
          consecutiveShortages = error.code === 'NO_RESOURCES' ? consecutiveShortages + 1 : 0;
          if (consecutiveShortages === RESOURCE_TRIES) throw error;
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
