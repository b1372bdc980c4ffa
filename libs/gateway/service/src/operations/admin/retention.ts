/**
 * How much history is kept: `Retention` reads it, `SetRetention` changes it, `Compact` drops
 * history now.
 */
import type { Draft, RetentionResponse } from '@kvstore/api';
import { LINEARIZABLE } from '@kvstore/cluster-client';
import { isFailure } from '@kvstore/contract';
import { HISTORY_AGE_MS_MIN, type RetentionStatus } from '@kvstore/state-machine';
import { isCount } from '@kvstore/std';
import { DEFAULT_NAMESPACE } from '../../kv/kv-input.ts';
import { refuseField, revisionOf } from '../fields.ts';
import type { Handler } from '../operation.ts';
import { QueryRun } from '../query-run.ts';

/** Fields that every write must have, but that have no meaning here. */
const UNUSED_WRITE_FIELDS = { namespace: DEFAULT_NAMESPACE, idempotencyKey: undefined } as const;

export const retention: Handler<'Retention'> = async (_request, { client, timeoutMs }) =>
  retentionReply(await new QueryRun(client, LINEARIZABLE, timeoutMs).ask({ kind: 'retention' }));

export const setRetention: Handler<'SetRetention'> = async (request, context) => {
  const { kv, principal, timeoutMs } = context;
  const { age_seconds: age, revisions } = request;
  const ageMs = age * 1_000;
  if (ageMs !== 0 && ageMs < HISTORY_AGE_MS_MIN) {
    const min = HISTORY_AGE_MS_MIN / 1_000;
    refuseField(`age_seconds is ${age}: use at least ${min}, or 0 for no age limit`);
  }
  if (!isCount(ageMs)) refuseField(`age_seconds is ${age}, which is too large`);
  if (!isCount(revisions)) refuseField('revisions is above 2^53-1');
  const command = {
    kind: 'set-retention',
    ...UNUSED_WRITE_FIELDS,
    principal,
    ageMs,
    revisions,
  } as const;
  const outcome = await kv.write(command, timeoutMs);
  return isFailure(outcome) ? outcome : retentionReply(outcome);
};

export const compact: Handler<'Compact'> = async (request, { kv, principal, timeoutMs }) => {
  const revision =
    revisionOf(request.revision, 'revision') ??
    refuseField('revision is 0, but revisions start at 1');
  const outcome = await kv.write(
    { kind: 'compact', ...UNUSED_WRITE_FIELDS, principal, revision },
    timeoutMs,
  );
  if (isFailure(outcome)) return outcome;
  // The reply to `Compact` is that of `Retention` without the two limits.
  const { age_seconds: _, revisions: __, ...reply } = retentionReply(outcome);
  return reply;
};

function retentionReply(retained: RetentionStatus): Draft<RetentionResponse> {
  const { revision, oldest, oldestAt, ageMs, revisions } = retained;
  return {
    age_seconds: ageMs / 1_000,
    revisions,
    oldest,
    // `oldestAt` is 0 until some history has been dropped.
    oldest_at: oldestAt || undefined,
    revision,
  };
}
