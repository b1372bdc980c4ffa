/**
 * The requests that are waiting for an event, such as the release of a lock. They must end when the
 * gateway stops, or they would use up its grace period and then get no answer.
 *
 * This is no `AbortSignal`, because adding a listener to one takes time in proportion to its other
 * listeners, and there may be thousands.
 */
import { failure, type Failure } from '@kvstore/contract';

/** A change that is under way gets this long to finish, because most do. */
const FINISH_MS = 1_000;

const OUTCOME_UNKNOWN = failure(
  'COMMIT_UNKNOWN',
  'The gateway is stopping, and the change may be under way. Repeat the request, which is safe.',
);

export class Waits {
  readonly #endings = new Set<() => void>();
  #isStopped = false;

  /** Calls `end` when the gateway stops, but never synchronously. The result cancels that. */
  onStop(end: () => void): () => void {
    this.#endings.add(end);
    if (this.#isStopped) queueMicrotask(() => this.stop());
    return () => void this.#endings.delete(end);
  }

  /** Resolves like `change`, unless that outlasts the stop. The change must be safe to repeat. */
  async forChange<Result>(change: Promise<Result>): Promise<Result | Failure> {
    const givenUp = Promise.withResolvers<Failure>();
    let timer: NodeJS.Timeout | undefined;
    const cancel = this.onStop(
      () => (timer = setTimeout(givenUp.resolve, FINISH_MS, OUTCOME_UNKNOWN)),
    );
    try {
      return await Promise.race([change, givenUp.promise]);
    } finally {
      cancel();
      clearTimeout(timer);
    }
  }

  stop(): void {
    this.#isStopped = true;
    const endings = [...this.#endings];
    this.#endings.clear();
    for (const end of endings) end();
  }
}
