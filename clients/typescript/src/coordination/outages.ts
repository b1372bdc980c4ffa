/** How long-running work waits for a store that is down. */
import { KvError } from '../model/errors.ts';
import { Backoff, withJitter } from '../runtime/backoff.ts';
import { sleep } from '../runtime/timer.ts';
import type { HostClient } from './host.ts';
import type { Lock } from './locks/lock.ts';

/**
 * Only for the errors of a lock or a completion. An error that the application's function throws is
 * never an outage, whatever its code. A lost lock counts, because its holder can take it again.
 */
export function isOutage(error: unknown): boolean {
  return (
    (KvError.is(error) && error.retryable) || KvError.is(error, 'COMMIT_UNKNOWN', 'LEASE_NOT_FOUND')
  );
}

/** A commit with `holding` can notice the loss of the lock before the lock's signal aborts. */
export async function isFencedOff(
  kv: HostClient,
  { name, revision }: Lock,
  error: unknown,
  signal: AbortSignal,
): Promise<boolean> {
  if (!KvError.is(error, 'LEASE_NOT_FOUND')) return false;
  try {
    return (await kv.get(name, { omitLarge: true, signal }))?.createRevision !== revision;
  } catch (thrown) {
    // A holder that may not read the lock gets the error of its job.
    if (KvError.is(thrown, 'PERMISSION_DENIED')) return false;
    throw thrown;
  }
}

/** Carries the error of the application's function past the handler of outages. */
export interface JobFailure {
  readonly kind: 'job-failed';
  readonly error: unknown;
}

export class OutageBackoff extends Backoff {
  constructor() {
    super({ pauseMsMin: 100, pauseMsMax: 2_000 });
  }

  /** Resolves early if `signal` aborts. */
  async pause(signal: AbortSignal): Promise<void> {
    await sleep(withJitter(this.nextMs()), signal).catch(() => undefined);
  }
}
