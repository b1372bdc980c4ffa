/** etcd's Lease service, built on the state machine's wide leases (leases with 64-bit ids). */
import { LINEARIZABLE } from '@kvstore/cluster-client';
import { isFailure, orThrow } from '@kvstore/contract';
import { footprint, type OperationContext, QueryRun } from '@kvstore/service';
import type { LeaseResult, LeasesResult } from '@kvstore/state-machine';
import { EtcdErrors } from './errors.ts';
import type { EtcdKeyspace } from './keyspace.ts';
import { NO_BYTES } from './kv/span.ts';
import type {
  LeaseId,
  LeaseResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
} from './messages.ts';
import { ifRegionIsCurrent } from './region-fence.ts';
import type { EtcdRegistry, EtcdStream } from './registry.ts';

/** Shorter TTLs are raised to this minimum, as in etcd. */
const TTL_SECONDS_MIN = 2;
export const TTL_SECONDS_MAX = 9_000_000_000;
/**
 * Maximum concurrent renewals per stream. A client renews all its leases on one stream, and each
 * renewal is a write.
 */
const CONCURRENT_RENEWALS_MAX = 256;
/** The memory reserved for each lease in a listing, including its encoded form. */
const LEASE_BYTES = 128;
/**
 * The memory reserved for a lease's keys, as a multiple of their size. The keys are all encoded at
 * once, and JSON encoding makes several copies.
 */
const KEY_COPIES = 4;

export function serveLeases(registry: EtcdRegistry): void {
  const { keyspace } = registry;
  registry.unary('LeaseGrant', async (request, context) => {
    if (request.TTL > TTL_SECONDS_MAX) return EtcdErrors.leaseTtlTooLarge;
    const TTL = Math.max(request.TTL, TTL_SECONDS_MIN);
    const lease = { ttlMs: TTL * 1_000, wide: { id: request.ID } };
    const grant = { kind: 'lease-grant', ...keyspace.commandFields(context), ...lease } as const;
    // The outcome for a wide lease has the field `wide`, with the lease's id and the store's
    // revision.
    const { wide } = orThrow(await context.kv.write(grant, context.timeoutMs));
    return { header: keyspace.header(wide?.revision ?? 0), ID: wide?.id, TTL };
  });
  registry.unary('LeaseRevoke', async ({ ID }, context) => {
    const revoke = { kind: 'lease-revoke', ...keyspace.commandFields(context), lease: ID } as const;
    const { revision } = orThrow(await context.kv.write(revoke, context.timeoutMs));
    return { header: keyspace.header(revision) };
  });
  registry.unary('LeaseTimeToLive', (request, context) =>
    ifRegionIsCurrent(context, timeToLive(keyspace, request, context)),
  );
  registry.unary('LeaseLeases', (_, context) =>
    ifRegionIsCurrent(context, listLeases(keyspace, context)),
  );
  serveKeepAlive(registry);
}

async function listLeases(keyspace: EtcdKeyspace, { client, memory, timeoutMs }: OperationContext) {
  const run = new QueryRun(client, LINEARIZABLE, timeoutMs);
  const leases: LeaseId[] = [];
  let from: number | undefined = 0;
  while (from !== undefined) {
    const page: LeasesResult = await run.askReservingMemory(
      { kind: 'leases', namespace: keyspace.namespace, from },
      memory,
      ({ ids }) => ids.length * LEASE_BYTES,
    );
    for (const ID of page.ids) leases.push({ ID });
    from = page.next;
  }
  return { header: keyspace.header(run.revision ?? 0), leases };
}

async function timeToLive(
  keyspace: EtcdKeyspace,
  { ID, keys: withKeys }: LeaseTimeToLiveRequest,
  { client, memory, timeoutMs }: OperationContext,
): Promise<LeaseTimeToLiveResponse> {
  const run = new QueryRun(client, LINEARIZABLE, timeoutMs);
  const query = {
    kind: 'lease',
    namespace: keyspace.namespace,
    lease: ID,
    withoutKeys: !withKeys,
  } as const;
  const keys: Uint8Array[] = [];
  let from = NO_BYTES;
  for (;;) {
    const { lease }: LeaseResult = await run.askReservingMemory(
      { ...query, from },
      memory,
      (page) => KEY_COPIES * footprint(page),
    );
    const header = keyspace.header(run.revision ?? 0);
    // As in etcd, a TTL of -1 means that the lease has expired or never existed.
    if (lease === undefined) return { header, ID, TTL: -1 };
    keys.push(...lease.keys);
    if (lease.next === undefined) {
      const leftMs = Math.max(0, Math.min(lease.endsAt - client.logTimeMs, lease.ttlMs));
      return { header, ID, TTL: seconds(leftMs), grantedTTL: seconds(lease.ttlMs), keys };
    }
    from = lease.next;
  }
}

/**
 * Serves the stream `LeaseKeepAlive`. Each message runs as a separate call named `LeaseRenew`, with
 * its own limits, metrics and audit record. Renewals run concurrently, but their responses are sent
 * in request order.
 */
function serveKeepAlive(registry: EtcdRegistry): void {
  const { keyspace } = registry;
  const renew = registry.streamRequestRunner<LeaseId, LeaseResponse>(
    'LeaseRenew',
    async ({ ID }, context) => {
      const command = {
        kind: 'lease-keep-alive',
        ...keyspace.commandFields(context),
        lease: ID,
      } as const;
      const done = await context.kv.write(command, context.timeoutMs);
      if (!isFailure(done))
        return { header: keyspace.header(done.wide?.revision ?? 0), ID, TTL: seconds(done.ttlMs) };
      if (done.code !== 'LEASE_NOT_FOUND') return done;
      // As in etcd, renewing a missing lease is not an error: the response has a TTL of 0.
      return { header: keyspace.header(Number(done.extra?.['revision'])), ID, TTL: 0 };
    },
  );
  registry.bidiStream('LeaseKeepAlive', (stream) => {
    // Resolves when all requests so far are answered. Chaining each response to this promise keeps
    // the order.
    let lastResponseSent = Promise.resolve();
    let pendingRenewals = 0;
    return {
      onMessage(request) {
        const renewing = renew(request, stream);
        lastResponseSent = lastResponseSent.then(async () => {
          const response = await renewing;
          if (isFailure(response)) stream.end(response);
          else if (!stream.send(response)) await drained(stream);
          pendingRenewals -= 1;
        });
        pendingRenewals += 1;
        // Backpressure: returning a promise holds back the stream's next message until it resolves.
        return pendingRenewals < CONCURRENT_RENEWALS_MAX ? undefined : lastResponseSent;
      },
      onHalfClose: () => lastResponseSent.then(() => stream.end()),
    };
  });
}

/** Resolves when the stream has room again, and never if the stream ends first. */
function drained(stream: EtcdStream<never>): Promise<void> {
  return new Promise((resolve) => (stream.onDrain = resolve));
}

function seconds(ms: number): number {
  return Math.floor(ms / 1_000);
}
