/**
 * `DeleteRange`: deletes the keys that were in a range when the request started, in commands of at
 * most 1,000 keys. Each command is one revision. Later commands skip keys that were written after
 * the first command.
 */
import type { ReplyOf } from '@kvstore/api';
import type { RequestStep } from '@kvstore/cluster-client';
import { type Failure, failure, isFailure } from '@kvstore/contract';
import type { DeleteRangeCommand } from '@kvstore/state-machine';
import { plural, type Revision } from '@kvstore/std';
import { checkIdempotencyKey } from '../../kv/kv-input.ts';
import { namespaceOf, refuseField } from '../fields.ts';
import { boundsOf } from './bounds.ts';
import { partKey } from './idempotency.ts';
import type { Handler } from '../operation.ts';
import { TimeLeft } from '../time-left.ts';

export const deleteRange: Handler<'DeleteRange'> = async (request, context) => {
  const { kv, principal, timeoutMs } = context;
  // Check the request's idempotency key here, because each command carries only a key derived from
  // it (`partKey`). The second check applies the rules for guests.
  const refusal =
    checkIdempotencyKey(request.idempotency_key || undefined) ??
    context.client.refusalOfIdempotencyKey(request.idempotency_key);
  if (refusal !== undefined) return refusal;
  if (request.prefix === '' && request.start === '' && request.end === '')
    return refuseField('prefix', 'is empty: specify what to delete with prefix, start or end');
  const { from, to } = boundsOf(request);
  const time = new TimeLeft(timeoutMs);
  const totals = { deleted: 0, revision: 0, steps: 0 };
  let next: Uint8Array | undefined = from;
  let notAfter: Revision | undefined;
  while (next !== undefined) {
    const step: Omit<DeleteRangeCommand, 'digest'> & RequestStep = {
      kind: 'delete-range',
      namespace: namespaceOf(request),
      principal,
      message: request.message || undefined,
      idempotencyKey: partKey(request.idempotency_key, totals.steps),
      from: next,
      to,
      notAfter,
      isFollowUp: totals.steps > 0,
    };
    const outcome = await kv.write(step, Math.max(time.ms, 1));
    if (isFailure(outcome)) return totals.steps === 0 ? outcome : partlyDeleted(outcome, totals);
    // Later commands skip keys that are newer than the revision before the first command.
    notAfter ??= outcome.before;
    totals.deleted += outcome.deleted;
    totals.revision = outcome.revision;
    totals.steps += 1;
    next = outcome.next;
  }
  return totals;
};

/** Reports a partial deletion. The original failure would claim that nothing was written. */
function partlyDeleted({ detail }: Failure, totals: ReplyOf<'DeleteRange'>): Failure {
  const deleted = totals.deleted ?? 0;
  const message = `${plural(deleted, 'key was', 'keys were')} deleted, but others may remain: repeat the request. ${detail}`;
  return failure('COMMIT_UNKNOWN', message, { extra: { deleted } });
}
