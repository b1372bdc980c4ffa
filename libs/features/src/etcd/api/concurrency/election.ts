/**
 * etcd's Election service. Each candidate writes a key below the election's name. These keys form a
 * `CandidateQueue`, and the candidate with the oldest key (the queue's "holder") is the leader.
 *
 * The winner of `Campaign` gets its key, and the create revision of that key as `rev`. Later
 * requests prove their leadership with these two.
 */
import { GrpcStatus } from '@kvstore/contract';
import type { OperationContext, WatchMemory } from '@kvstore/service';
import { etcdError, EtcdErrors } from '../errors.ts';
import type { KvService } from '../kv/kv-service.ts';
import type { EtcdRegistry, EtcdStream } from '../registry.ts';
import { defaultMessage } from '../schema.ts';
import { hasKey, type Holder, CandidateQueue } from './queue.ts';
import * as m from '../messages.ts';

const { unknown } = GrpcStatus;
const NO_LEADER = etcdError('KEY_NOT_FOUND', 'election: no leader', unknown);
const NOT_LEADER = etcdError('CONDITION_FAILED', 'election: not leader', unknown);
const NO_LEADER_KEY = etcdError('INVALID_ARGUMENT', '"leader" field must be provided', unknown);

/** The last leader sent to an observer. The value is not kept, because it may be as large as 16 MiB. */
interface Announced {
  readonly revision: number;
  /** The leader's key, or undefined if there was no leader at `revision`. */
  readonly key: Uint8Array | undefined;
  /** Set if the stream's buffer is full. Resolves when it has drained. */
  readonly drained: Promise<void> | undefined;
}

export function serveElection(registry: EtcdRegistry, kv: KvService): void {
  const queueOf = (name: Uint8Array, context: OperationContext): CandidateQueue =>
    new CandidateQueue(kv, registry.keyspace, name, context);
  registry.blockingUnary('Campaign', async ({ name, lease, value }, context, signal) => {
    const { header, kv: candidate } = await queueOf(name, context).acquire(lease, value, signal);
    // The candidate's key was removed during the wait, as happens when its lease ends.
    if (candidate === undefined) return EtcdErrors.leaseNotFound;
    return {
      header,
      leader: { name, key: candidate.key, rev: candidate.create_revision, lease: candidate.lease },
    };
  });
  registry.unary('Proclaim', async ({ leader, value }, context) => {
    if (leader === undefined) return NO_LEADER_KEY;
    // Leadership is checked by comparing the key's create revision with `rev`. A missing key has
    // create revision 0, so `rev` 0 would wrongly pass.
    if (leader.rev === 0) return NOT_LEADER;
    const request_put = {
      ...defaultMessage(m.PutRequest),
      key: leader.key,
      lease: leader.lease,
      value,
    };
    const { header, succeeded } = await kv.txn(txnIfStillLeader(leader, { request_put }), context);
    return succeeded === true ? { header } : NOT_LEADER;
  });
  registry.unary('Resign', async ({ leader }, context) => {
    if (leader === undefined) return NO_LEADER_KEY;
    const request_delete_range = { ...defaultMessage(m.DeleteRangeRequest), key: leader.key };
    return kv.txn(txnIfStillLeader(leader, { request_delete_range }), context);
  });
  registry.unary('Leader', async ({ name }, context) => {
    const holder = await queueOf(name, context).readHolder();
    return holder.kv === undefined ? NO_LEADER : holder;
  });
  registry.serverStream('Observe', async ({ name }, stream) => {
    const queue = queueOf(name, stream.context);
    const { memory } = registry.watches;
    const first = announce(await queue.readHolder(), stream, memory);
    observe(queue, first, stream, memory).catch((error: unknown) =>
      stream.end(stream.failureOf(error)),
    );
  });
}

/** Builds a Txn that runs `operation` only if the leader's key still exists with create revision `rev`. */
function txnIfStillLeader({ key, rev }: m.LeaderKey, operation: m.RequestOp): m.TxnRequest {
  const compare = {
    ...defaultMessage(m.Compare),
    key,
    target: m.CompareTarget.CREATE,
    create_revision: rev,
  };
  return { compare: [compare], success: [operation], failure: [] };
}

/**
 * Sends the leader whenever it or its value changes. Never returns: when the stream ends,
 * `waitForChange` throws.
 */
async function observe(
  queue: CandidateQueue,
  first: Announced,
  stream: EtcdStream<m.LeaderResponse>,
  memory: WatchMemory,
): Promise<void> {
  let { revision, key, drained } = first;
  for (;;) {
    await drained;
    // Wait for a change of the leader's key. If there is no leader, wait for any change in the
    // queue.
    revision = await queue.waitForChange(
      revision,
      (change) => key === undefined || hasKey(change, key),
      stream.signal,
    );
    ({ key, drained } = await queue
      .readHolder(revision)
      .then((holder) => announce(holder, stream, memory)));
  }
}

/**
 * Sends the leader, if there is one: `holder.kv` is the leader's key-value pair. If `stream.send`
 * returns false, the stream's buffer is full, and the unsent bytes count toward the memory of
 * watches.
 */
function announce(
  holder: Holder,
  stream: EtcdStream<m.LeaderResponse>,
  memory: WatchMemory,
): Announced {
  const { header, kv } = holder;
  const announced = { revision: header?.revision ?? 0, key: kv && Uint8Array.from(kv.key) };
  if (kv === undefined) return { ...announced, drained: undefined };
  const hasRoom = stream.send(holder);
  if (hasRoom) return { ...announced, drained: undefined };
  memory.chargeUnsentBytes(stream.connection);
  return { ...announced, drained: new Promise((resolve) => (stream.onDrain = resolve)) };
}
