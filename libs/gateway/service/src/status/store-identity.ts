/**
 * Which store this gateway serves, for clients that must not mix up two stores (`KV-Store-Id`).
 * The id of a store is the first 13 hex digits of its `cluster_id`, as in the status of mirrors.
 *
 * Invariant: a request that lists store ids is served only by one of those stores. The protocols
 * check this before authentication, because another store has different users.
 *
 * Related stores are those in other regions that exchange keys with this one. The gateway reports
 * their ids, but does not accept them in place of its own. A client must therefore know and list
 * the id of every region that it is willing to use.
 */
import type { FeedSource } from '@kvstore/cluster-client';
import { type Failure, failure, FailureException } from '@kvstore/contract';

export const STORE_ID_HEADER = 'kv-store-id';

/**
 * The header value of a client that knows no store id yet. The client then learns the ids from the
 * WRONG_STORE reply. While the gateway does not know them either, it serves the request.
 */
const NONE = 'none';
const ID = /^[\da-f]{13}$/;
const ID_LIST = /^[\da-f]{13}(?:, ?[\da-f]{13})*$/;

/** `clusterTag` is the store's id as a number. */
type Cluster = Pick<FeedSource, 'clusterTag'>;

export interface RelatedStoresSource {
  /** The ids of the stores that exchange keys with this one. Undefined if not known yet. */
  readonly relatedStores: readonly string[] | undefined;
}

export class StoreIdentity {
  readonly #cluster: Cluster;
  readonly #relatedSource: RelatedStoresSource | undefined;
  /**
   * The last accepted header. Clients send the same header every time, so most requests cost two
   * comparisons.
   */
  #accepted: { readonly expected: string; readonly clusterTag: number } | undefined;
  /** The cached id, because watches read it for each change. */
  #cachedId: { readonly id: string; readonly clusterTag: number } | undefined;

  constructor(cluster: Cluster, relatives: RelatedStoresSource | undefined) {
    this.#cluster = cluster;
    this.#relatedSource = relatives;
  }

  /**
   * The store's id, or undefined if it is not known yet. It changes if a gateway without a disk
   * follows a new cluster.
   */
  get id(): string | undefined {
    const { clusterTag } = this.#cluster;
    if (clusterTag === undefined) return undefined;
    if (this.#cachedId?.clusterTag !== clusterTag)
      this.#cachedId = { clusterTag, id: idOf(clusterTag) };
    return this.#cachedId.id;
  }

  /**
   * This store's id followed by the ids of related stores, separated by commas. Undefined if not
   * known yet.
   */
  get ownAndRelatedIds(): string | undefined {
    const { clusterTag } = this.#cluster;
    const related = this.#relatedSource === undefined ? [] : this.#relatedSource.relatedStores;
    if (clusterTag === undefined || related === undefined) return undefined;
    return [idOf(clusterTag), ...related].join(',');
  }

  /**
   * Checks `expected`, the `KV-Store-Id` header of a request. Returns undefined if the request may
   * be served.
   */
  refusalOf(expected: string | undefined): Failure | undefined {
    if (expected === undefined) return undefined;
    const { clusterTag } = this.#cluster;
    if (expected === this.#accepted?.expected && clusterTag === this.#accepted.clusterTag) {
      return undefined;
    }
    if (expected !== NONE && !ID_LIST.test(expected)) {
      const detail = 'KV-Store-Id must be ids of 13 lower-case hex digits, separated by commas.';
      return failure('INVALID_ARGUMENT', detail);
    }
    if (clusterTag === undefined || !expected.includes(idOf(clusterTag))) {
      return this.#refusalOfMismatch(expected);
    }
    this.#accepted = { expected, clusterTag };
    return undefined;
  }

  #refusalOfMismatch(expected: string): Failure | undefined {
    const { ownAndRelatedIds } = this;
    if (ownAndRelatedIds === undefined) {
      // The client asks for the ids, but the gateway does not know them yet, as in a cluster that
      // has never had a leader. Serve the request anyway, because the status of such a cluster must
      // be readable.
      if (expected === NONE) return undefined;
      return failure('UNAVAILABLE', 'This gateway does not know yet which store it serves.');
    }
    const detail = `Nothing was done: this gateway serves the store ${ownAndRelatedIds.slice(0, 13)}, and the request expects ${expected}. Check the address.`;
    return failure('WRONG_STORE', detail, { extra: { store_ids: ownAndRelatedIds } });
  }
}

export function isStoreId(value: unknown): value is string {
  return typeof value === 'string' && ID.test(value);
}

/** Returns the store's id. Throws `FailureException` if it is not known yet. */
export function requireStoreId({ clusterTag }: Cluster): string {
  if (clusterTag !== undefined) return idOf(clusterTag);
  throw new FailureException(failure('UNAVAILABLE', 'No leader is known yet.'));
}

function idOf(clusterTag: number): string {
  return clusterTag.toString(16).padStart(13, '0');
}
