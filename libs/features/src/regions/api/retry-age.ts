/**
 * Refuses the retry of a write that may have been applied in the former primary. Idempotency keys
 * are not mirrored, so this store would apply it a second time.
 *
 * With a retry, the client sends the write's age: the milliseconds since its first attempt. A write
 * first sent after the promotion cannot be among the writes copied from the former primary, so its
 * retry is safe. This check needs no shared clock, and works behind a load balancer.
 */
import { type Failure, failure, isFailure } from '@kvstore/contract';
import type { OperationContext } from '@kvstore/service';
import { readMirrorState } from '../worker/mirror/roles.ts';
import { regionOf } from './region-worker.ts';

/** Covers the time that the retry itself spent in transit. */
const MARGIN_MS = 10_000;

export async function refusalOfRetry(
  age: string,
  context: OperationContext,
): Promise<Failure | undefined> {
  if (!/^\d{1,12}$/.test(age)) {
    return failure('INVALID_ARGUMENT', 'KV-Retry-Age must be a whole number of milliseconds.');
  }
  const state = await readMirrorState(context.gateway.client, context.timeoutMs);
  if (isFailure(state)) return state;
  // This store has not copied from another one.
  if (state.source === '') return undefined;
  // A mirror would reject the write anyway, but it might be promoted between this check and the
  // write. So refuse now.
  if (state.role !== 'primary')
    return failure('NOT_PRIMARY', 'Nothing was changed: this store is a mirror.');
  // The time since this store became the primary. An unknown time counts as 0, so the retry is
  // refused.
  const primaryMs = regionOf(context).mirror?.follower.msInRole(state) ?? 0;
  // This store has been the primary for longer than the write has existed, so the first attempt
  // came after the promotion.
  if (primaryMs > Number(age) + MARGIN_MS) return undefined;
  const detail =
    'This region became the primary at about the time of the first attempt, which may have been applied in the other region. The write was not applied again: read the key to find out.';
  return failure('COMMIT_UNKNOWN', detail, { extra: { promoted: true } });
}
