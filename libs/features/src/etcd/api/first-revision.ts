/**
 * Ensures that the store's history has at least one change before the etcd port serves its first
 * call.
 *
 * Two etcd clients need this. Kubernetes rejects revision 0. Patroni watches from the current
 * revision, and a new or restored store has no event for that revision. Such a store therefore gets
 * a put and a delete in an internal namespace (`ETCD_PORT_NAMESPACE`). A standby cannot write, and
 * serves without them.
 */
import { type KvCluster, LINEARIZABLE } from '@kvstore/cluster-client';
import {
  ETCD_PORT_NAMESPACE,
  failure,
  FailureException,
  isFailure,
  Limits,
  orThrow,
} from '@kvstore/contract';
import { KvApi } from '@kvstore/service';
import { ownPrincipal } from '@kvstore/state-machine';
import type { EtcdKeyspace } from './keyspace.ts';
import { plainPut } from './kv/kv-service.ts';

const PRINCIPAL = ownPrincipal('etcd-port');

export class FirstRevision {
  /** Stays false on a standby without any change, even though `ensureReached` resolves. */
  isReached = false;
  readonly #client: KvCluster;
  readonly #keyspace: EtcdKeyspace;
  #reaching: Promise<void> | undefined;

  /** `client` has no access checks. */
  constructor(client: KvCluster, keyspace: EtcdKeyspace) {
    this.#client = client;
    this.#keyspace = keyspace;
  }

  /**
   * Ensures that the first revision exists. Throws `FailureException`, in which case the next call
   * retries.
   */
  ensureReached(): Promise<void> {
    this.#reaching ??= this.#ensureFirstRevision().finally(() => {
      this.#reaching = undefined;
    });
    return this.#reaching;
  }

  async #ensureFirstRevision(): Promise<void> {
    const { timeoutMsDefault: timeoutMs } = Limits;
    // The read must be linearizable. A weaker read could reach a storage that has yet to replay its
    // log, and an existing store would then look new.
    const { result } = orThrow(
      await this.#client.query({ kind: 'retention' }, LINEARIZABLE, timeoutMs),
    );
    let { revision } = result;
    // The history has no change if the current revision is also the oldest one.
    if (revision === result.oldest) {
      const done = await this.#putAndDelete(timeoutMs);
      if (isFailure(done)) {
        // A standby cannot write, and serves reads without this step.
        if (done.code === 'NOT_PRIMARY') return;
        throw new FailureException(
          failure('UNAVAILABLE', `The store has no first revision yet. ${done.detail}`),
        );
      }
      revision = done.revision;
    }
    // Later serializable reads must see at least this revision.
    this.#keyspace.recordRevision(revision);
    this.isReached = true;
  }

  async #putAndDelete(timeoutMs: number) {
    const kv = new KvApi(this.#client);
    const key = Buffer.from(crypto.randomUUID());
    const put = plainPut(ETCD_PORT_NAMESPACE, PRINCIPAL, key, Buffer.alloc(0));
    // The time to live removes the key if the delete fails.
    const written = await kv.write({ ...put, ttlMs: Limits.timeoutMsMax }, timeoutMs);
    return isFailure(written) ? written : kv.write({ ...put, kind: 'delete' }, timeoutMs);
  }
}
