/**
 * The cluster client for callers at a gateway without `mirror.peer` or `follow`. The role is stored,
 * and outlasts those options. So the first reads after a start pass a `RoleGate`. Once the store is
 * known to be a primary, reads go straight to the cluster.
 */
import type { KvCluster, Watch, WatchRequest, WatchSink } from '@kvstore/cluster-client';
import { isFailure, Limits } from '@kvstore/contract';
import type { FeatureWorker } from '@kvstore/service';
import { crash } from '@kvstore/std';
import { ClientDecorator } from './client-decorator.ts';
import { RoleGate } from './role-gate.ts';
import { RoleReads } from './role-reads.ts';

export class PeerlessRegion extends ClientDecorator implements KvCluster, FeatureWorker {
  readonly #client: KvCluster;
  readonly #gate: KvCluster;
  readonly #roles: RoleReads;
  #role: 'unknown' | 'asking' | 'primary' | 'other' = 'unknown';

  constructor(client: KvCluster) {
    super(client);
    this.#roles = new RoleReads(client);
    this.#client = client;
    this.#gate = new RoleGate(client, {
      polledState: () => undefined,
      isReplaced: () => false,
      checkPeer: undefined,
    });
  }

  readonly write: KvCluster['write'] = (request, timeoutMs, allowedBy) =>
    this.#client.write(request, timeoutMs, allowedBy);

  readonly get: KvCluster['get'] = (request, timeoutMs) => this.#reader().get(request, timeoutMs);

  readonly query: KvCluster['query'] = (query, options, timeoutMs) =>
    this.#reader().query(query, options, timeoutMs);

  watch(request: WatchRequest, sink: WatchSink): Watch {
    return this.#reader().watch(request, sink);
  }

  /** Checks the role for each read from now on. */
  gateReads(): void {
    this.#role = 'other';
  }

  /** It has no background work. As a worker, handlers and hooks can find it. */
  start(): void {}

  async stop(): Promise<void> {}

  #reader(): KvCluster {
    if (this.#role === 'primary') return this.#client;
    if (this.#role === 'unknown') this.#readRole().catch(crash);
    return this.#gate;
  }

  /** The read is linearizable, because a storage that replays its log may show an earlier role. */
  async #readRole(): Promise<void> {
    this.#role = 'asking';
    const answer = await this.#roles.read('linearizable', Limits.timeoutMsDefault);
    if (this.#role !== 'asking') return;
    if (isFailure(answer)) this.#role = 'unknown';
    else this.#role = answer.result.role === 'primary' ? 'primary' : 'other';
  }
}
