/** Follows the locks of a queue's workers, to learn when one has died. */
import { mergedBatches } from '../../live/watch/watch.ts';
import { rethrow } from '../../runtime/rethrow.ts';
import type { HostClient } from '../host.ts';
import { OutageBackoff } from '../outages.ts';

interface RosterListener {
  /** `hasDeparture` is also true for a new snapshot, which may have missed a worker. */
  readonly onChange: (hasDeparture: boolean) => void;
  readonly onError: (error: unknown) => void;
}

/** The position of a worker among all workers of its queue. */
export interface Place {
  readonly rank: number;
  readonly workers: number;
}

export class Roster {
  readonly #workers = new Set<string>();
  readonly #ready = Promise.withResolvers<void>();
  #hasStarted = false;

  get size(): number {
    return Math.max(this.#workers.size, 1);
  }

  placeOf(lockName: string): Place {
    const rank = [...this.#workers].filter((name) => name < lockName).length;
    return { rank, workers: this.size };
  }

  /** Follows until `signal` aborts. Settles with the first snapshot, or the first error. */
  start(
    kv: HostClient,
    prefix: string,
    signal: AbortSignal,
    listener: RosterListener,
  ): Promise<void> {
    this.#follow(kv, prefix, signal, listener).then(this.#ready.resolve, rethrow);
    return this.#ready.promise;
  }

  async #follow(kv: HostClient, prefix: string, signal: AbortSignal, listener: RosterListener) {
    const backoff = new OutageBackoff();
    while (!signal.aborted) {
      this.#workers.clear();
      try {
        const watch = kv.watch(prefix, { current: true, signal });
        for await (const { events } of mergedBatches(watch)) {
          const isSnapshot = this.#workers.size === 0;
          for (const { type, key } of events) this.#workers[type === 'put' ? 'add' : 'delete'](key);
          listener.onChange(isSnapshot || events.some(({ type }) => type !== 'put'));
          this.#hasStarted = true;
          this.#ready.resolve();
        }
      } catch (error) {
        if (!this.#hasStarted) return this.#ready.reject(error);
        listener.onError(error);
      }
      await backoff.pause(signal);
    }
  }
}
