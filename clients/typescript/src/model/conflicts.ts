/** The rule of every read-modify-write loop: what is retried, and after which pause. */
import { Backoff, withJitter } from '../runtime/backoff.ts';
import { KvError } from './errors.ts';

/**
 * Whether a conditional write was refused because another write came first. No other refusal is
 * retried, because it would only be repeated.
 */
export function isLostRace(error: unknown): boolean {
  return KvError.is(error, 'CONDITION_FAILED') && error.reason === 'mismatch';
}

/** The pauses after lost races. Every attempt is an entry in the store's log, even if it fails. */
export class ConflictBackoff extends Backoff {
  constructor() {
    super({ pauseMsMin: 5, pauseMsMax: 1_000 });
  }

  override nextMs(): number {
    return withJitter(super.nextMs());
  }
}
