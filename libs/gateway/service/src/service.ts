/**
 * Assembles the public API on top of one cluster client. `Service` provides everything that a
 * protocol needs.
 */
import type { FeedSource, KvCluster, RevisionWaits } from '@kvstore/cluster-client';
import type { GatewayThread } from '@kvstore/lifecycle';
import type { MetricRegistry } from '@kvstore/metrics';
import { assert, Instances } from '@kvstore/std';
import type { ProtectionMonitor } from './access/protection/protection-monitor.ts';
import { RestoreAccess, type RestoreAccessParts } from './access/restore/restore-access.ts';
import { Stores } from './access/stores.ts';
import { AnswerBudget } from './answers/answer-budget.ts';
import type { ApiHooks, FeatureWorker } from './api-feature.ts';
import type { RequestAudit } from './audit/request-audit.ts';
import { Calls, type CallsParts } from './call.ts';
import { KvApi } from './kv/kv-api.ts';
import { observeAnswers, observeValues } from './monitoring/client-metrics.ts';
import { clusterTracer } from './monitoring/cluster-spans.ts';
import type { RequestMonitor } from './monitoring/request-monitor.ts';
import type { GatewayIdentity } from './status/cluster-status.ts';
import { StoreIdentity } from './status/store-identity.ts';
import type { SharedState } from './threads/shared-state.ts';
import { Values } from './values/values.ts';
import { LockLines } from './kv/lock-lines.ts';
import { Waits } from './waits.ts';
import { Watches } from './watch/watches.ts';

export interface ServiceParts
  extends
    RestoreAccessParts,
    Pick<CallsParts, 'features' | 'identity' | 'monitor' | 'audit' | 'log'> {
  readonly client: KvCluster & FeedSource & RevisionWaits;
  readonly metrics: MetricRegistry;
  /** `thread` and `shared` are both undefined if the gateway has only one thread. */
  readonly thread?: GatewayThread | undefined;
  readonly shared?: SharedState | undefined;
  /** The memory budget for answers. The default suits a large machine. */
  readonly answers?: AnswerBudget;
  /** The most watches of all threads together. The default suits a large machine. */
  readonly watchersMax?: number | undefined;
  /** The memory limit of the process, divided by its gateway threads. Default: no limit. */
  readonly memoryBytes?: number | undefined;
  /** Undefined in the further gateway threads, whose main thread keeps the store's mark. */
  readonly protection?: ProtectionMonitor | undefined;
  /** The background workers of the features. A handler looks one up by its class in `featureState`. */
  readonly workers?: readonly FeatureWorker[];
}

export class Service {
  readonly answers: AnswerBudget;
  readonly calls: Calls;
  readonly watches: Watches;
  readonly stores: Stores;
  /**
   * An API without access checks. Use it for the gateway's health checks, never for a request.
   * The callers' APIs in `stores` share only its limits on large values.
   */
  readonly kv: KvApi;
  readonly identity: GatewayIdentity;
  readonly storeIdentity: StoreIdentity;
  readonly monitor: RequestMonitor;
  /** Records requests that a protocol refuses before they become calls. */
  readonly audit: RequestAudit | undefined;
  readonly featureState: Instances;
  readonly thread: GatewayThread | undefined;
  readonly protection: ProtectionMonitor | undefined;
  readonly #hooks: readonly ApiHooks[];
  readonly #waits = new Waits();
  readonly #lockLines = new LockLines();
  readonly #stop = new AbortController();

  constructor(parts: ServiceParts) {
    const { client, access, authenticator, identity, monitor, metrics } = parts;
    if (monitor.tracer !== undefined) client.tracer = clusterTracer(monitor.tracer);
    const { shared, workers = [], answers = new AnswerBudget() } = parts;
    this.answers = answers;
    this.#waits.onStop(() => client.endRevisionWaits());
    const featureContext = {
      client,
      identity,
      metrics,
      memoryBytes: parts.memoryBytes,
      thread: parts.thread,
      workers: new Instances(workers),
      stopping: this.#stop.signal,
    };
    // Open the features. Each may return hooks, through which it extends the API.
    const hooks = parts.features.flatMap((each) => each.open?.(featureContext) ?? []);
    // A feature may replace the cluster client that serves the callers' requests.
    const callersClient = soleHook(hooks, 'callersClient') ?? client;
    // If a feature provides a gate, every caller's write passes it after its access check, for
    // example to be validated against a schema.
    const gate = soleHook(hooks, 'openWriteGate')?.(callersClient);
    const states = hooks.flatMap(({ state }) => state ?? []);
    // Handlers can look up the gate in `featureState` too.
    if (gate !== undefined) states.push(gate);
    const featureState = new Instances([...workers, ...states]);
    this.featureState = featureState;
    this.#hooks = hooks;
    this.identity = identity;
    // The hook `relatives` names the stores that exchange keys with this one.
    this.storeIdentity = new StoreIdentity(client, soleHook(hooks, 'relatives'));
    this.monitor = monitor;
    this.audit = parts.audit;
    this.thread = parts.thread;
    this.protection = parts.protection;
    this.kv = new KvApi(client, new Values(client, shared?.shareValueBounds(client)));
    const keyMonitor = soleHook(hooks, 'keyMonitor');
    this.stores = new Stores(callersClient, this.kv, access, gate, keyMonitor, {
      openMeter: shared?.openMeter,
      watchersMax: parts.watchersMax,
    });
    this.watches = new Watches({
      stores: this.stores,
      identity: this.storeIdentity,
      authenticator,
      metrics,
      answers,
      audit: parts.audit,
      expiryLimit: soleHook(hooks, 'watchExpiryLimit'),
      resolveLiveQuery: soleHook(hooks, 'resolveLiveQuery'),
      failureOf: (error, requestId) => this.calls.handleException(error, requestId, 'Watch'),
    });
    const restoreAccess = new RestoreAccess(parts);
    const { stores } = this;
    this.calls = new Calls({
      ...parts,
      stores,
      restoreAccess,
      hooks,
      featureState,
      gateway: {
        answers,
        client,
        stores,
        stopping: this.#stop.signal,
        waits: this.#waits,
        lockLines: this.#lockLines,
      },
    });
    observeAnswers(metrics, answers, identity.gateway);
    observeValues(metrics, this.kv.values, identity.gateway);
  }

  /** Why requests should go to another gateway. Undefined if this one is ready. */
  get notReadyReason(): string | undefined {
    const { closure } = this.stores.access;
    return this.kv.notReadyReason ?? closure?.failure.detail ?? this.protection?.notReadyReason;
  }

  /** Ends the watches, and the requests that wait for changes. */
  stop(): void {
    this.#stop.abort();
    this.protection?.stop();
    this.#waits.stop();
    this.watches.stop();
  }

  /** Releases the resources of the features. Call it after the last request has ended. */
  async close(): Promise<void> {
    for (const each of this.#hooks) await each.close?.();
  }
}

/** Returns a hook that at most one feature may provide, or undefined if none does. */
function soleHook<Name extends keyof ApiHooks>(
  hooks: readonly ApiHooks[],
  name: Name,
): ApiHooks[Name] | undefined {
  const providers = hooks.filter((each) => each[name] !== undefined);
  assert(providers.length <= 1, `two features have the hook ${name}`);
  return providers[0]?.[name];
}
