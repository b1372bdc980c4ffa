/** What setting a quota of a namespace and setting one for folders have in common. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { RequestOf } from '@kvstore/api';
import { Definitions } from '@kvstore/cluster-client';
import { type Failure, failure, isFailure } from '@kvstore/contract';
import {
  checkedCount,
  namedChanges,
  type OperationContext,
  refuseField,
  type TimeLeft,
} from '@kvstore/service';
import type { DefinitionId, FoundDefinition } from '@kvstore/state-machine';
import { decodeQuotaLimits, encodeQuotaLimits, type QuotaLimits } from '../apply/quota.ts';

const COUNTING_POLL_MS = 50;
const TRIES_MAX = 20;
const RETRY_AFTER_MS = 1_000;
const NO_LIMITS: QuotaLimits = { keys: undefined, bytes: undefined };

export const DELETED_WARNING = 'The quota has no limit left, so it no longer exists.';

/**
 * Changes the limits that the request names, and keeps the other one, by compare-and-swap. Returns
 * the new limits, or undefined if none is left and the quota was deleted. Throws `FailureException`.
 */
export async function changeLimits(
  id: DefinitionId,
  request: RequestOf<'QuotaSet'>,
  time: TimeLeft,
  context: OperationContext,
): Promise<QuotaLimits | undefined | Failure> {
  const changes = changesOf(request);
  const namesBoth = 'keys' in changes && 'bytes' in changes;
  const definitions = definitionsOf(context);
  // The first try assumes that there is no quota. Its write checks the caller's permission, so the
  // reads after it are the gateway's own: a caller who may only write can change one limit too.
  const ownDefinitions = new Definitions(context.gateway.client, context.principal);
  let stored: FoundDefinition | undefined;
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const limits = { ...(stored ? decodeQuotaLimits(stored.body) : NO_LIMITS), ...changes };
    const hasLimit = limits.keys !== undefined || limits.bytes !== undefined;
    const ifVersion = namesBoth ? undefined : (stored?.version ?? 0);
    const done = await (hasLimit
      ? definitions.set(id, encodeQuotaLimits(limits), ifVersion, Math.max(time.ms, 1))
      : definitions.delete(id, ifVersion, Math.max(time.ms, 1)));
    if (!isFailure(done)) return hasLimit ? limits : undefined;
    if (done.code !== 'CONDITION_FAILED') return done;
    const found = await ownDefinitions.get(id, Math.max(time.ms, 1));
    if (found !== undefined && isFailure(found)) return found;
    stored = found;
  }
  const detail = 'Other requests kept changing the quota. Nothing was changed. Try again.';
  return failure('UNAVAILABLE', detail, { retryAfterMs: RETRY_AFTER_MS });
}

function changesOf(request: RequestOf<'QuotaSet'>): Partial<QuotaLimits> {
  const changes = namedChanges('QuotaSet', request);
  if (Object.keys(changes).length === 0) {
    refuseField('keys', 'or bytes is required: to remove a limit, list it in clear');
  }
  for (const name of ['keys', 'bytes'] as const) checkedCount(changes[name] ?? 0, name);
  return changes;
}

/**
 * Reads a quota that was just set. Waits until its keys are counted, for up to half of the time
 * limit. Returns a warning as a string if the quota cannot be read.
 */
export async function readWhenCounted(
  id: DefinitionId,
  isCounting: (found: FoundDefinition) => boolean,
  time: TimeLeft,
  context: OperationContext,
): Promise<FoundDefinition | string> {
  const definitions = definitionsOf(context);
  for (;;) {
    const found = await definitions.get(id, Math.max(time.ms, 1));
    if (found === undefined || isFailure(found)) {
      const why = found?.detail ?? 'Another request has since deleted it.';
      return `The quota was set, but its usage cannot be read. ${why}`;
    }
    const isLate = time.ms < context.timeoutMs / 2 || context.gateway.stopping.aborted;
    if (!isCounting(found) || isLate) return found;
    await sleep(COUNTING_POLL_MS);
  }
}

export function definitionsOf({ client, principal }: OperationContext): Definitions {
  return new Definitions(client, principal);
}
