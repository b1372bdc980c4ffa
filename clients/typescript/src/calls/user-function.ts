/** Waits for a function of the program within a call, which ends at its `signal` and its own `timeout`. */
import { millisecondsOf } from '../model/duration.ts';
import { KvError } from '../model/errors.ts';
import type { CallOptions } from '../model/options.ts';
import { addAbortListener, removeAbortListener } from '../runtime/abort.ts';
import { clearTimeout, setTimeout } from '../runtime/clock.ts';

/**
 * The function itself goes on, and its result is ignored. At the timeout, `pendingReads` may reject
 * with a better explanation.
 */
export async function awaitUserFunction<Result>(
  pending: Result | PromiseLike<Result>,
  { signal, timeout }: CallOptions,
  pendingReads?: () => Promise<unknown>,
): Promise<Result> {
  if (signal === undefined && timeout === undefined) return pending;
  const { promise, resolve, reject } = Promise.withResolvers<Result>();
  Promise.resolve(pending).then(resolve, reject);
  const abort = (): void => reject(signal?.reason);
  const giveUp = (): void => {
    const message = `nothing was changed: the function has not returned within the timeout, ${String(timeout)}. Give the call a longer timeout, or none`;
    const error = new KvError('DEADLINE_EXCEEDED', message, { retryable: true });
    Promise.resolve(pendingReads?.()).then(() => reject(error), reject);
  };
  const timer = timeout === undefined ? undefined : setTimeout(giveUp, millisecondsOf(timeout));
  if (signal?.aborted === true) abort();
  addAbortListener(signal, abort);
  try {
    return await promise;
  } finally {
    clearTimeout(timer);
    removeAbortListener(signal, abort);
  }
}
