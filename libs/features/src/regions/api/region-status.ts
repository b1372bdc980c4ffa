/**
 * The region section of the `Status` reply. It is read afresh for each request, so it reflects a
 * command that has just succeeded. Without a quorum, when status matters most, the reply falls back
 * to this gateway's last poll.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { isFailure } from '@kvstore/contract';
import type { FeatureStatus, OperationContext } from '@kvstore/service';
import { regionOf } from './region-worker.ts';

const QUORUM_WAIT_MS = 2_000;

export async function regionStatus(context: OperationContext): Promise<FeatureStatus> {
  const { mirror, active } = await documentsOf(context);
  const { failover } = regionOf(context);
  return {
    mirror: mirror ?? null,
    failover: failover?.summary ?? null,
    isFailoverImpaired: failover?.isImpaired ?? false,
    active: active ?? [],
  };
}

async function documentsOf(context: OperationContext): Promise<FeatureStatus> {
  const { client, gateway, timeoutMs } = context;
  const follower = regionOf(context).mirror?.follower;
  if (follower === undefined) return {};
  // `refusalOfStatus` is set if the caller lacks the permission `cluster:read`.
  const mayRead =
    client.refusalOfStatus === undefined && gateway.client.notReadyReason === undefined;
  if (mayRead) {
    const timeout = delay(Math.min(timeoutMs, QUORUM_WAIT_MS), undefined, { ref: false });
    const fresh = await Promise.race([follower.readDocuments(), timeout]);
    if (fresh !== undefined && !isFailure(fresh)) return fresh;
  }
  return { mirror: follower.document, active: follower.activeExchange.documents };
}
