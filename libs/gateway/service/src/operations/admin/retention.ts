/**
 * How much history is kept: `Retention` reads it, `SetRetention` changes it, `Compact` drops
 * history now.
 */
import type { Draft, RetentionResponse } from '@kvstore/api';
import { describeHold, LINEARIZABLE, newestStorageOf } from '@kvstore/cluster-client';
import { type Failure, failure, isFailure } from '@kvstore/contract';
import { HISTORY_AGE_MS_MIN, type RetentionStatus } from '@kvstore/state-machine';
import { isCount } from '@kvstore/std';
import { DEFAULT_NAMESPACE } from '../../kv/kv-input.ts';
import { failedAfterChange } from '../after-change.ts';
import { refuseField, revisionOf } from '../fields.ts';
import { namedChanges } from '../named-changes.ts';
import type { Handler } from '../operation.ts';
import { QueryRun } from '../query-run.ts';

/** Fields that every write must have, but that have no meaning here. */
const UNUSED_WRITE_FIELDS = { namespace: DEFAULT_NAMESPACE, idempotencyKey: undefined } as const;

/** A member that is down must not use up the request's timeout. */
const MEMBER_TIMEOUT_MS = 1_000;

type Context = Parameters<Handler<'Compact'>>[1];

export const retention: Handler<'Retention'> = async (_request, { client, timeoutMs }) =>
  retentionReply(await new QueryRun(client, LINEARIZABLE, timeoutMs).ask({ kind: 'retention' }));

export const setRetention: Handler<'SetRetention'> = async (request, context) => {
  const { kv, principal, timeoutMs } = context;
  const changes = namedChanges('SetRetention', request);
  // The command replaces the whole rule, so a request has to name both limits.
  const missing = ['age_seconds', 'revisions'].find((name) => !(name in changes));
  if (missing !== undefined) {
    refuseField(missing, 'is required: give it a value, or list it in clear for no limit');
  }
  const { age_seconds: age, revisions } = request;
  const ageMs = age * 1_000;
  if (ageMs !== 0 && ageMs < HISTORY_AGE_MS_MIN) {
    const min = HISTORY_AGE_MS_MIN / 1_000;
    refuseField('age_seconds', `is ${age}: use at least ${min}, or 0 for no age limit`);
  }
  if (!isCount(ageMs)) refuseField('age_seconds', `is ${age}, which is too large`);
  if (!isCount(revisions)) refuseField('revisions', 'is above 2^53-1');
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

export const compact: Handler<'Compact'> = async (request, context) => {
  const { kv, principal, timeoutMs } = context;
  const revision =
    revisionOf(request.revision, 'revision') ??
    refuseField('revision', 'is 0, but revisions start at 1');
  // The log goes first, because a disk that it has filled may not take the command below.
  const notReleased = request.discard_unarchived ? await discardUnarchived(context) : undefined;
  if (notReleased !== undefined) return notReleased;
  const outcome = await kv.write(
    { kind: 'compact', ...UNUSED_WRITE_FIELDS, principal, revision },
    timeoutMs,
  );
  if (isFailure(outcome)) {
    return request.discard_unarchived
      ? failedAfterChange('The members have given up the unarchived log', outcome)
      : outcome;
  }
  // The reply to `Compact` is that of `Retention` without the two limits.
  const { age_seconds: _, revisions: __, ...reply } = retentionReply(outcome);
  if (outcome.oldest >= revision) return reply;
  return { ...reply, warning: await explainShortfall(context, outcome.oldest, revision) };
};

async function discardUnarchived({ client, timeoutMs }: Context): Promise<Failure | undefined> {
  const nodes = await client.admin.releaseBackupHold(Math.min(timeoutMs / 3, MEMBER_TIMEOUT_MS));
  if (isFailure(nodes)) return nodes;
  if (nodes.some(({ consensus }) => consensus?.space !== undefined)) return undefined;
  // A member may have acted without answering in time.
  return failure(
    'COMMIT_UNKNOWN',
    'No member has confirmed that it has given up its unarchived log, but some may have. Repeat the request, which is safe.',
  );
}

/** Says why history was dropped only up to `oldest`. */
async function explainShortfall(
  { kv, timeoutMs }: Context,
  oldest: number,
  wanted: number,
): Promise<string> {
  const stopped = `Compaction stopped at revision ${oldest}, not ${wanted}.`;
  const nodes = await kv.status(Math.min(timeoutMs / 3, MEMBER_TIMEOUT_MS));
  const allHolds = isFailure(nodes) ? undefined : newestStorageOf(nodes)?.historyHolds;
  const holds = allHolds?.filter(({ cursor }) => cursor < wanted);
  const isStoppedByHold = holds?.some(({ cursor }) => cursor <= oldest) === true;
  return [
    stopped,
    ...(isStoppedByHold ? [] : ['The last two minutes are always kept: run it again later.']),
    ...(holds?.map(describeHold) ?? ['A sink may hold history too: see `kvstore sink list`.']),
  ].join(' ');
}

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
