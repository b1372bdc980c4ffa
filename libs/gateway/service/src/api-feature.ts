/** The interface through which a feature extends the public API (`libs/features/DESIGN.md`). */
import type { FeedSource, KvCluster } from '@kvstore/cluster-client';
import type { GatewayThread } from '@kvstore/lifecycle';
import type { MetricRegistry } from '@kvstore/metrics';
import type { Instances } from '@kvstore/std';
import type { KeyMonitor } from './access/guard/key-monitor.ts';
import type { Stores } from './access/stores.ts';
import type { WriteGate } from './access/guard/write-gate.ts';
import type { AnswerBudget } from './answers/answer-budget.ts';
import type { coreHandlers } from './operations/handlers.ts';
import type {
  Call,
  Endpoint,
  Handler,
  HandlerName,
  Handlers,
  StatusSource,
} from './operations/operation.ts';
import type { TraitsByOperation } from './operations/traits.ts';
import type { GatewayIdentity } from './status/cluster-status.ts';
import type { RelatedStoresSource } from './status/store-identity.ts';
import type { WatchExpiryLimit } from './watch/region-watch.ts';
import type { LiveQueryResolver } from './watch/watch-target.ts';

export interface ApiFeature extends StatusSource {
  readonly handlers: Partial<Handlers>;
  readonly docs: FeatureDocs;
  /** Properties that change how the pipeline treats an operation, such as being long-running. */
  readonly traits?: TraitsByOperation;
  /** Called once for each thread of a gateway. */
  open?(gateway: GatewayParts): ApiHooks;
}

/** The details that the OpenAPI document needs besides the declaration in the proto. */
interface FeatureDocs {
  /** The group of the feature's operations: a new group, or the name of a core group. */
  readonly group: OperationGroup | string;
  /** The descriptions of the feature's path parameters, by `<collection>/<parameter>`. */
  readonly pathParameters?: Readonly<Record<string, string>>;
}

interface OperationGroup {
  readonly name: string;
  readonly description: string;
  /** The core group after which this group appears in the API documentation. */
  readonly after: string;
}

export type CoreHandlerName = keyof typeof coreHandlers;

export interface GatewayParts {
  /** A cluster client without access checks. */
  readonly client: KvCluster & FeedSource;
  readonly identity: GatewayIdentity;
  readonly metrics: MetricRegistry;
  /** Undefined if the gateway has one thread. */
  readonly thread?: GatewayThread | undefined;
  /** The memory limit of the process, divided by its gateway threads. Default: no limit. */
  readonly memoryBytes?: number | undefined;
  /** The objects that do the gateway's background work, looked up by class: `workers.find(RegionWorker)`. */
  readonly workers: Instances;
  /** Aborts when the gateway stops. */
  readonly stopping: AbortSignal;
}

/**
 * Background work of a feature. The gateway starts the worker once it is listening, and stops the
 * worker on shutdown.
 */
export interface FeatureWorker {
  start(host: WorkerHost): void;
  /** May be called without `start`. */
  stop(): Promise<void>;
}

export interface WorkerHost {
  readonly answers: AnswerBudget;
  readonly stores: Stores;
  readonly featureState: Instances;
}

/**
 * The hooks that a feature's `open` returns. `wrapHandler` and `wrapEndpoint` run once for each
 * route, not for each call, so a feature that is off costs a call nothing.
 */
export interface ApiHooks {
  /** Handlers find these objects by their class, in `OperationContext.featureState`. */
  readonly state?: readonly object[];
  /** Observes the keys that callers use. At most one feature may provide this hook. */
  readonly keyMonitor?: KeyMonitor;
  /**
   * Creates a write gate. Each write of a caller goes through the access check, then through the
   * gate, and then to `client`. Handlers look the gate up by class, like the objects in `state`. At
   * most one feature may provide this hook.
   */
  openWriteGate?(client: KvCluster): WriteGate;
  /**
   * The client used for callers' requests instead of `GatewayParts.client`. At most one feature may
   * provide it.
   */
  readonly callersClient?: KvCluster | undefined;
  /** Names the stores that exchange keys with this one. At most one feature may provide this hook. */
  readonly relatives?: RelatedStoresSource;
  /**
   * Returns the last revision whose key expiries a watch may report. A former primary region needs
   * this limit, because a key that expires there may still exist in the new primary. At most one
   * feature may provide this hook.
   */
  readonly watchExpiryLimit?: WatchExpiryLimit | undefined;
  /**
   * Looks up the index of a live query (a watch of an index), and returns the range to watch. At
   * most one feature may provide this hook.
   */
  readonly resolveLiveQuery?: LiveQueryResolver;
  /** Called after the gateway's last request has ended. */
  close?(): Promise<void>;
  /** Wraps the handler of each operation that our API declares. */
  wrapHandler?<Name extends HandlerName>(name: Name, handler: Handler<Name>): Handler<Name>;
  /** Wraps the whole pipeline of each route. */
  wrapEndpoint?<C extends Call, Answer>(endpoint: Endpoint<C, Answer>): Endpoint<C, Answer>;
}

/**
 * A compile-time check, which accepts a list of features only if these features and the core
 * together handle every declared operation.
 */
export type HandlingAll<Features extends readonly ApiFeature[]> = [Unhandled<Features>] extends [
  never,
]
  ? Features
  : { readonly missingHandler: Unhandled<Features> };

type Unhandled<Features extends readonly ApiFeature[]> = Exclude<
  HandlerName,
  CoreHandlerName | HandledBy<Features[number]>
>;
/**
 * The conditional type distributes over a union of features, and so yields the handler names of all
 * of them.
 */
type HandledBy<Feature> = Feature extends ApiFeature ? keyof Feature['handlers'] : never;
