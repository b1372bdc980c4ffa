/** etcd's Lock service. */
import { GrpcStatus } from '@kvstore/contract';
import { etcdError } from '../errors.ts';
import type { KvService } from '../kv/kv-service.ts';
import { NO_BYTES } from '../kv/span.ts';
import type { EtcdRegistry } from '../registry.ts';
import { CandidateQueue } from './queue.ts';

const EXPIRED = etcdError('LEASE_NOT_FOUND', 'mutex: session is expired', GrpcStatus.unknown);

export function serveLock(registry: EtcdRegistry, kv: KvService): void {
  registry.blockingUnary('Lock', async ({ name, lease }, context, signal) => {
    const queue = new CandidateQueue(kv, registry.keyspace, name, context);
    // Wait to be first in the queue. The result has no `kv` if the caller's key was removed
    // meanwhile.
    const { header, kv: ownEntry } = await queue.acquire(lease, NO_BYTES, signal);
    // `lease` is for the audit log. It is not a field of the response, and is not sent.
    return ownEntry === undefined ? EXPIRED : { header, key: ownEntry.key, lease: ownEntry.lease };
  });
  registry.unary('Unlock', ({ key }, context) =>
    kv.deleteRange({ key, range_end: NO_BYTES, prev_kv: false }, context),
  );
}
