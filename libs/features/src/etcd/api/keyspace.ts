/**
 * The namespace that the etcd port serves, and what this gateway knows about the cluster behind it.
 * This includes the highest revision sent to any client, so that a read that skips the leader never
 * goes back behind an earlier response.
 */
import { createHash } from 'node:crypto';
import type { QueryOptions } from '@kvstore/cluster-client';
import type { GatewayIdentity } from '@kvstore/service';
import type { Revision } from '@kvstore/std';
import type { ResponseHeader } from './messages.ts';

/** The last term and leader known to this gateway. */
export interface Leadership {
  readonly term: number;
  readonly leader: string | undefined;
}

export class EtcdKeyspace {
  readonly namespace: string;
  readonly memberId: number;
  readonly #clusterId: number;
  readonly #leadership: Leadership;
  /**
   * The highest revision that any gateway thread of this node has sent. Undefined without shared
   * memory.
   */
  readonly #sharedHighestRevision: BigUint64Array | undefined;
  /** The highest revision that this thread has sent. */
  #threadHighestRevision = 0;

  /** `revisionMemory`: eight bytes in which the gateway threads of a node share `highestRevision`. */
  constructor(
    namespace: string,
    identity: GatewayIdentity,
    leadership: Leadership,
    revisionMemory?: SharedArrayBuffer,
  ) {
    this.#sharedHighestRevision = revisionMemory && new BigUint64Array(revisionMemory);
    this.namespace = namespace;
    this.#clusterId = stableId(identity.cluster);
    this.memberId = stableId(`${identity.cluster}/${identity.gateway}`);
    this.#leadership = leadership;
  }

  get hasLeader(): boolean {
    return this.#leadership.leader !== undefined;
  }

  /** The highest revision that this gateway has sent in a header. */
  get highestRevision(): Revision {
    const shared = this.#sharedHighestRevision;
    return (shared ? Number(Atomics.load(shared, 0)) : this.#threadHighestRevision) as Revision;
  }

  /** Options for a read that skips the leader, but is never older than an earlier response. */
  get serializableReadOptions(): QueryOptions {
    return {
      consistency: { kind: 'session', minRevision: this.highestRevision },
      minRevision: undefined,
    };
  }

  /** The fields that every command has. */
  commandFields({ principal }: { readonly principal: string }) {
    return { namespace: this.namespace, principal, idempotencyKey: undefined };
  }

  /** Raises `highestRevision` to `revision`. The store must have reached that revision. */
  recordRevision(revision: number): void {
    if (revision > this.#threadHighestRevision) {
      this.#threadHighestRevision = revision;
      if (this.#sharedHighestRevision) atomicMax(this.#sharedHighestRevision, BigInt(revision));
    }
  }

  /** Builds a response header, and records its revision (see `recordRevision`). */
  header(revision: number): ResponseHeader {
    this.recordRevision(revision);
    return {
      cluster_id: this.#clusterId,
      member_id: this.memberId,
      revision,
      raft_term: this.#leadership.term,
    };
  }
}

function atomicMax(cell: BigUint64Array, value: bigint): void {
  for (let seen = Atomics.load(cell, 0); seen < value; seen = Atomics.load(cell, 0)) {
    Atomics.compareExchange(cell, 0, seen, value);
  }
}

/** Hashes a name to 48 bits, which a number holds exactly. */
export function stableId(name: string): number {
  return createHash('sha256').update(name).digest().readUIntBE(0, 6);
}
