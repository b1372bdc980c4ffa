/** The public API over one client of the cluster: all that a protocol needs. */
import type { FeedSource, KvClient } from '@kvstore/cluster-client';
import type { MetricRegistry } from '@kvstore/metrics';
import { assert, Instances } from '@kvstore/std';
import { RestoreAccess, type RestoreAccessParts } from './access/restore-access.ts';
import { Stores } from './access/stores.ts';
import type { ApiHooks } from './api-feature.ts';
import type { RequestAudit } from './audit/request-audit.ts';
import { Calls, type CallsParts } from './call.ts';
import { KvApi } from './kv/kv-api.ts';
import { expiryLimitOfWatches } from '../../features/src/regions/api/expiry-limit.ts';
import { observeValues } from './monitoring/client-metrics.ts';
import { clusterTracer } from './monitoring/cluster-spans.ts';
import type { RequestMonitor } from './monitoring/request-monitor.ts';
import type { GatewayIdentity } from './status/cluster-status.ts';
import { StoreIdentity } from './status/store-identity.ts';
import { Watches } from './watch/watches.ts';

export interface ServiceParts
  extends
    RestoreAccessParts,
    Pick<CallsParts, 'features' | 'identity' | 'monitor' | 'audit' | 'log'> {
  readonly client: KvClient & FeedSource;
  /** Undefined: sinks have no destinations here. */
  readonly sinks?: { readonly destinations: readonly string[] } | undefined;
  readonly metrics: MetricRegistry;
  /** Objects of the features' background work that their handlers need. See `ApiHooks.state`. */
  readonly workers?: readonly object[];
}

export class Service {
  readonly calls: Calls;
  readonly watches: Watches;
  readonly stores: Stores;
  /** Without access checks: for the health of the gateway, never for a request. */
  readonly kv: KvApi;
  readonly identity: GatewayIdentity;
  readonly storeIdentity: StoreIdentity;
  readonly monitor: RequestMonitor;
  /** For requests that a protocol refuses before they become calls. */
  readonly audit: RequestAudit | undefined;
  readonly #hooks: readonly ApiHooks[];
  readonly #stop = new AbortController();

  constructor(parts: ServiceParts) {
    const { client, access, authenticator, identity, monitor, metrics } = parts;
    if (monitor.tracer !== undefined) client.tracer = clusterTracer(monitor.tracer);
    const { workers = [] } = parts;
    const gateway = {
      client,
      identity,
      metrics,
      workers: new Instances(workers),
      stopping: this.#stop.signal,
    };
    const hooks = parts.features.flatMap((each) => each.open?.(gateway) ?? []);
    const callersClient = identity.failover?.client ?? client;
    const gates = hooks.flatMap((each) => each.openWriteGate?.(callersClient) ?? []);
    const keyMonitors = hooks.flatMap((each) => each.keyMonitor ?? []);
    assert(gates.length <= 1 && keyMonitors.length <= 1, 'two features use the same port');
    const states = hooks.flatMap(({ state }) => state ?? []);
    const featureState = new Instances([...workers, ...gates, ...states]);
    this.#hooks = hooks;
    this.identity = identity;
    this.storeIdentity = new StoreIdentity(client, identity.mirror?.follower);
    this.monitor = monitor;
    this.audit = parts.audit;
    this.kv = new KvApi(client);
    this.stores = new Stores(callersClient, this.kv, access, gates[0], keyMonitors[0]);
    this.watches = new Watches(
      this.stores,
      this.storeIdentity,
      authenticator,
      metrics,
      parts.audit,
      expiryLimitOfWatches(identity),
    );
    const restoreAccess = new RestoreAccess(parts);
    const { stores } = this;
    const destinations = parts.sinks?.destinations ?? [];
    const sinks = { client, stores, destinations, stopping: this.#stop.signal };
    this.calls = new Calls({ ...parts, stores, restoreAccess, hooks, featureState, sinks });
    observeValues(metrics, this.kv.values, identity.gateway);
  }

  /** Ends the watches, and the requests that wait for changes. */
  stop(): void {
    this.#stop.abort();
    this.watches.stop();
  }

  /** Releases the resources of the features. Call it after the last request has ended. */
  async close(): Promise<void> {
    for (const each of this.#hooks) await each.close?.();
  }
}
