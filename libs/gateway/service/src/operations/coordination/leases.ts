/** The lease operations. The keys of a lease expire together unless a client keeps the lease alive. */
import { followUpOptions, type KvCluster } from '@kvstore/cluster-client';
import { type Failure, isFailure } from '@kvstore/contract';
import { isCount, type Revision } from '@kvstore/std';
import { footprint } from '../../answers/footprint.ts';
import type { LeasedOutcome, LeaseResult } from '@kvstore/state-machine';
import { leaseNotFound } from '../../kv/rejection.ts';
import { decodeKeys } from '../entry.ts';
import { validatedNamespace, refuseField } from '../fields.ts';
import type { Handlers } from '../operation.ts';
import { QueryRun } from '../query-run.ts';

export const leaseHandlers = {
  LeaseGrant: async (request, { kv, principal, timeoutMs }) => {
    const { idempotency_key: idempotencyKey, ttl_seconds: seconds } = request;
    const grant = {
      kind: 'lease-grant' as const,
      namespace: validatedNamespace(request),
      principal,
      idempotencyKey: idempotencyKey || undefined,
      ttlMs: seconds * 1_000,
    };
    const outcome = await kv.write(grant, timeoutMs);
    return isFailure(outcome) ? outcome : leasedReply(outcome);
  },
  LeaseKeepAlive: async (request, { kv, principal, timeoutMs }) => {
    const keepAlive = {
      kind: 'lease-keep-alive' as const,
      namespace: validatedNamespace(request),
      principal,
      idempotencyKey: undefined,
      lease: leaseIdOf(request),
    };
    const outcome = await kv.write(keepAlive, timeoutMs);
    return isFailure(outcome) ? outcome : leasedReply(outcome);
  },
  LeaseGet: async (request, { client, memory, timeoutMs }) => {
    const namespace = validatedNamespace(request);
    const lease = leaseIdOf(request);
    const options = { consistency: { kind: 'linearizable' as const }, minRevision: undefined };
    const run = new QueryRun(client, options, timeoutMs);
    const keys: string[] = [];
    // Read the lease's keys a page at a time.
    for (let from: Uint8Array = new Uint8Array(0); ;) {
      const query = { kind: 'lease', namespace, lease, from } as const;
      // `askReservingMemory` runs the query, and reserves memory for its result until the reply is
      // sent. `footprint` estimates the result's size.
      const { lease: found }: LeaseResult = await run.askReservingMemory(query, memory, footprint);
      if (found === undefined) return leaseNotFound(run.revision ?? 0);
      keys.push(...decodeKeys(found.keys));
      if (found.next === undefined) {
        const { ttlMs, endsAt: expiresAt } = found;
        return { ...leasedReply({ lease, ttlMs, expiresAt }), keys, revision: run.revision };
      }
      from = found.next;
    }
  },
  LeaseRevoke: async (request, { kv, principal, timeoutMs }) => {
    const revoke = {
      kind: 'lease-revoke' as const,
      namespace: validatedNamespace(request),
      principal,
      idempotencyKey: request.idempotency_key || undefined,
      lease: leaseIdOf(request),
    };
    const outcome = await kv.write(revoke, timeoutMs);
    return isFailure(outcome) ? outcome : { deleted: outcome.deleted, revision: outcome.revision };
  },
} satisfies Partial<Handlers>;

/**
 * Used by locks. Reads the lease at `revision` or later, and returns
 * LEASE_NOT_FOUND if it is gone. A failed read is ignored.
 */
export async function checkLeaseExists(
  namespace: string,
  lease: number,
  client: KvCluster,
  revision: Revision,
  timeoutMs: number,
): Promise<Failure | undefined> {
  const query = { kind: 'lease' as const, namespace, lease, from: new Uint8Array(0) };
  const answer = await client.query(query, followUpOptions(revision), Math.max(timeoutMs, 1));
  const isGone = answer.kind === 'answered' && answer.result.lease === undefined;
  return isGone ? leaseNotFound(answer.revision) : undefined;
}

export function leaseIdOf({ lease }: { readonly lease: number }): number {
  if (lease === 0) return refuseField('lease', 'is missing: set it to the id of a lease');
  return isCount(lease) ? lease : refuseField('lease', 'is above 2^53-1');
}

function leasedReply({ lease, ttlMs, expiresAt }: Omit<LeasedOutcome, 'kind'>) {
  return { lease, ttl_seconds: ttlMs / 1_000, expires_at: expiresAt };
}
