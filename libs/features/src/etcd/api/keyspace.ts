/** The namespace that the etcd port serves, and what this gateway knows of the cluster behind it. */
import { createHash } from 'node:crypto';
import type { QueryOptions } from '@kvstore/cluster-client';
import type { GatewayIdentity } from '@kvstore/service';
import type { Revision } from '@kvstore/std';
import type { ResponseHeader } from './messages.ts';

/** As the gateway has last heard. */
export interface Leadership {
  readonly term: number;
  readonly leader: string | undefined;
}

export class EtcdKeyspace {
  readonly namespace: string;
  readonly memberId: number;
  readonly #clusterId: number;
  readonly #leadership: Leadership;
  #told = 0;

  constructor(namespace: string, identity: GatewayIdentity, leadership: Leadership) {
    this.namespace = namespace;
    this.#clusterId = stableId(identity.cluster);
    this.memberId = stableId(`${identity.cluster}/${identity.gateway}`);
    this.#leadership = leadership;
  }

  get hasLeader(): boolean {
    return this.#leadership.leader !== undefined;
  }

  /** The highest revision in a header of this gateway. */
  get told(): Revision {
    return this.#told as Revision;
  }

  /** For a read that need not ask the leader, and yet never goes back. */
  get serializable(): QueryOptions {
    return { consistency: { kind: 'session', minRevision: this.told }, minRevision: undefined };
  }

  /** The fields that every command has. */
  writeBy({ principal }: { readonly principal: string }) {
    return { namespace: this.namespace, principal, idempotencyKey: undefined };
  }

  /** `revision` is one that the store has reached. */
  header(revision: number): ResponseHeader {
    if (revision > this.#told) this.#told = revision;
    return {
      cluster_id: this.#clusterId,
      member_id: this.memberId,
      revision,
      raft_term: this.#leadership.term,
    };
  }
}

/** 48 bits, so that it is exact as a number. */
export function stableId(name: string): number {
  return createHash('sha256').update(name).digest().readUIntBE(0, 6);
}
