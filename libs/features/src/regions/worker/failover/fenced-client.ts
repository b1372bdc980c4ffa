/**
 * The cluster client for user requests while failover is enabled. A region that is cut off may have
 * been replaced as the primary without knowing it, and must then stop serving. So a gateway needs a
 * lease: the time-limited right to serve as the primary, which each round of the failover protocol
 * renews. A "fenced" request is refused without one.
 *
 * Invariant: writes, and reads of the current state, are sent and acknowledged only while the
 * gateway holds a lease. A watch is closed within one round after the lease expires. Requests about
 * this cluster itself, such as for its status or its definitions, are always served, and so are
 * reads that may be stale: `eventual` reads and watches, reads at a revision, and the change feed.
 */
import type { KvCluster, Watch, WatchRequest, WatchSink } from '@kvstore/cluster-client';
import { type Failure, failure, isFailure } from '@kvstore/contract';
import { ClientDecorator } from '../../api/client-decorator.ts';
import { acceptsCopy, isLocalQuery, revisionOfQuery } from '../../api/read-rules.ts';

const LEASE_LOST_DURING_WRITE = failure(
  'COMMIT_UNKNOWN',
  'This region may have been replaced while the write was in progress. The write may or may not have reached the new primary.',
);

export class FencedClient extends ClientDecorator implements KvCluster {
  readonly #client: KvCluster;
  readonly #refusal: () => Failure | undefined;
  readonly #endWatchCallbacks = new Set<(why: Failure) => void>();

  /** `refusal` returns undefined while the gateway holds a lease. */
  constructor(client: KvCluster, refusal: () => Failure | undefined) {
    super(client);
    this.#client = client;
    this.#refusal = refusal;
  }

  readonly write: KvCluster['write'] = async (request, timeoutMs, allowedBy) => {
    const refusal = this.#refusal();
    if (refusal !== undefined) return refusal;
    const result = await this.#client.write(request, timeoutMs, allowedBy);
    if (isFailure(result) || this.#refusal() === undefined) return result;
    // The lease was lost during the write. A rejected write changed nothing, so it can simply be
    // refused. An applied write may or may not have reached a new primary.
    if (result.outcome.kind !== 'rejected') return LEASE_LOST_DURING_WRITE;
    // The rejection itself is returned only if the lease is valid again by now.
    return this.#refusal() ?? result;
  };

  readonly get: KvCluster['get'] = (request, timeoutMs) => {
    const read = () => this.#client.get(request, timeoutMs);
    const mayBeStale = acceptsCopy(request) || request.atRevision !== undefined;
    return mayBeStale ? read() : this.#fenced(read);
  };

  readonly query: KvCluster['query'] = (query, options, timeoutMs) => {
    const read = () => this.#client.query(query, options, timeoutMs);
    const mayBeStale = acceptsCopy(options) || revisionOfQuery(query) !== undefined;
    return mayBeStale || isLocalQuery(query) ? read() : this.#fenced(read);
  };

  /**
   * Opens a watch, which stays in `#endWatchCallbacks` until it finishes in one of three ways:
   *   - The caller closes it. The sink is not notified.
   *   - The underlying client ends it.
   *   - The gateway has no lease: `endWithoutLease` closes the watch, and notifies the sink.
   */
  watch(request: WatchRequest, sink: WatchSink): Watch {
    if (request.consistency?.kind === 'eventual') return this.#client.watch(request, sink);
    const refusal = this.#refusal();
    let watch: Watch | undefined;
    const close = (): void => {
      this.#endWatchCallbacks.delete(endWithoutLease);
      watch?.close();
    };
    const endWithoutLease = (why: Failure): void => {
      const isOpen = this.#endWatchCallbacks.has(endWithoutLease);
      if (!isOpen) return;
      const delivered = watch?.delivered;
      close();
      sink.end(why, delivered);
    };
    this.#endWatchCallbacks.add(endWithoutLease);
    // Deferred, so that the caller receives the watch before being notified of its end.
    if (refusal !== undefined) queueMicrotask(() => endWithoutLease(refusal));
    else {
      watch = this.#client.watch(request, {
        open: (revision) => sink.open(revision),
        deliver: (revision) => sink.deliver(revision),
        end: (why, delivered) => {
          this.#endWatchCallbacks.delete(endWithoutLease);
          sink.end(why, delivered);
        },
      });
    }
    return {
      get delivered() {
        return watch?.delivered;
      },
      resume: () => watch?.resume(),
      close,
    };
  }

  /** Ends all open watches. Called after a round that leaves the gateway without a lease. */
  endWatches(why: Failure): void {
    for (const end of this.#endWatchCallbacks) end(why);
  }

  /** Checks the lease both before and after the read, because it may expire in between. */
  async #fenced<Result>(read: () => Promise<Result>): Promise<Result | Failure> {
    const refusalBeforeRead = this.#refusal();
    const result = refusalBeforeRead ?? (await read());
    return this.#refusal() ?? result;
  }
}
