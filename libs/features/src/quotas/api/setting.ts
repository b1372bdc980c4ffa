/** What setting a quota of a namespace and setting one for folders have in common. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Definitions } from '@kvstore/cluster-client';
import { isFailure } from '@kvstore/contract';
import { checkedCount, type OperationContext, refuseField, type TimeLeft } from '@kvstore/service';
import type { DefinitionId, FoundDefinition } from '@kvstore/state-machine';
import type { QuotaLimits } from '../apply/quota.ts';

const COUNTING_POLL_MS = 50;

/** Throws `FailureException`. */
export function limitsOf({ keys, bytes }: QuotaLimits): QuotaLimits {
  if (keys === undefined && bytes === undefined) {
    refuseField('keys or bytes is required: to remove both limits, delete the quota');
  }
  // `checkedCount` refuses a number that is too large. An unset limit and a limit of 0 pass unchanged.
  return { keys: keys && checkedCount(keys, 'keys'), bytes: bytes && checkedCount(bytes, 'bytes') };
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
