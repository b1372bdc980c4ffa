/**
 * Opens watches for all protocols, counts and charges them, and ends them when the gateway stops.
 *
 * Invariant: a watch ends at most `VERIFY_MS` after its credentials become invalid.
 */
import { tooManyWatchers } from '@kvstore/cluster-client';
import {
  type Failure,
  failure,
  FailureException,
  isFailure,
  Limits,
  orThrow,
} from '@kvstore/contract';
import type { MetricRegistry } from '@kvstore/metrics';
import { crash } from '@kvstore/std';
import type { GuardedClient } from '../access/guard/guarded-client.ts';
import type { Stores } from '../access/stores.ts';
import type { AnswerBudget } from '../answers/answer-budget.ts';
import type { RequestAudit, Sender } from '../audit/request-audit.ts';
import type { Subject } from '../audit/subject.ts';
import type { Caller, Credentials, Authenticator } from '../auth/authenticator.ts';
import { checkTimeout } from '../kv/kv-input.ts';
import type { OperationContext } from '../operations/operation.ts';
import type { StoreIdentity } from '../status/store-identity.ts';
import { LeaseRenewal } from './lease-renewal.ts';
import { WatchMemory } from './memory/watch-memory.ts';
import type { WatchExpiryLimit } from './region-watch.ts';
import {
  type LiveQueryResolver,
  type WatchCall,
  type WatchTarget,
  watchTargetOf,
} from './watch-target.ts';
import type { WatchOutput } from './watch-output.ts';
import { holdWatchMemory, type RetainedOperation } from './watch-share.ts';
import { Watching } from './watching.ts';

export type WatchProtocol = 'sse' | 'websocket' | 'grpc' | 'graphql' | 'etcd';

/** A watch is a single long request, so its credentials are verified again at this interval. */
const VERIFY_MS = 60_000;

/** The caller and the request that opened a watch. */
interface Opener {
  readonly caller: Caller;
  readonly credentials: Credentials;
  readonly client: GuardedClient;
  readonly timeoutMs: number;
  readonly requestId: string;
  readonly retained?: RetainedOperation | undefined;
}

export interface WatchesParts {
  readonly stores: Stores;
  readonly identity: StoreIdentity;
  readonly authenticator: Authenticator;
  readonly metrics: MetricRegistry;
  readonly answers: AnswerBudget;
  readonly audit?: RequestAudit | undefined;
  readonly expiryLimit?: WatchExpiryLimit | undefined;
  readonly resolveLiveQuery?: LiveQueryResolver | undefined;
  /** Converts a thrown error to the failure that the client gets. See `Calls.handleException`. */
  readonly failureOf: (error: unknown, requestId: string) => Failure;
}

export class Watches {
  readonly memory: WatchMemory;
  readonly #parts: WatchesParts;
  readonly #watchesByProtocol: Readonly<Record<WatchProtocol, Map<Watching, Opener>>> = {
    sse: new Map(),
    websocket: new Map(),
    grpc: new Map(),
    graphql: new Map(),
    etcd: new Map(),
  };
  readonly #reverifyTimer: NodeJS.Timeout;

  constructor(parts: WatchesParts) {
    const { authenticator, metrics, answers } = parts;
    this.#parts = parts;
    this.memory = new WatchMemory(answers);
    authenticator.onRevoked(() => this.#endRevoked());
    this.#reverifyTimer = setInterval(
      () => void this.reverifyCredentials().catch(crash),
      VERIFY_MS,
    ).unref();
    metrics.observedCounter(
      'kvstore_gateway_watch_disconnects_total',
      'Connections that were closed because their watchers read nothing while memory was short.',
      () => this.memory.backlogs.disconnects,
    );
    metrics.additiveGauge(
      'kvstore_gateway_watch_window_bytes',
      'Memory for the keys of watches with a limit.',
      () => this.memory.windows.bytes,
    );
    const help = `Open watches, by protocol: ${Object.keys(this.#watchesByProtocol).join(', ')}.`;
    for (const [protocol, watches] of Object.entries(this.#watchesByProtocol)) {
      metrics.additiveGauge('kvstore_gateway_watches', help, () => watches.size, { protocol });
    }
  }

  /** Throws `FailureException`. `timeoutMs` limits the time until the watch is open. */
  watch(
    protocol: WatchProtocol,
    sender: Sender,
    request: WatchCall,
    output: WatchOutput,
    timeoutMs: number = Limits.timeoutMsDefault,
  ): Watching {
    const { credentials } = sender;
    const auditedCall = this.#parts.audit?.forOperation(protocol, 'Watch').begin(sender);
    try {
      const caller = this.#parts.authenticator.admit(credentials);
      auditedCall?.setAuthentication(caller);
      if (isFailure(caller)) throw new FailureException(caller);
      const { client } = this.#parts.stores.of(caller);
      auditedCall?.setInput(request, client);
      // GraphQL clients treat every subscription error as final, so their watches wait out an
      // outage instead of failing.
      const waitsForStore = protocol === 'graphql';
      const target = { ...watchTargetOf(request), waitsForStore, store: this.#parts.identity };
      orThrow(checkTimeout(timeoutMs));
      // The cluster client enforces this limit too, but it counts a watch only once the watch has
      // reached it. Before that, a watch may have to look up the index of its live query, or renew
      // its lease.
      const { watchersMax } = this.#parts.stores.shares;
      if (this.#watchesByProtocol[protocol].size >= watchersMax)
        throw new FailureException(tooManyWatchers(watchersMax));
      const { retained } = request;
      const opener = {
        caller,
        credentials,
        client,
        timeoutMs,
        requestId: sender.requestId,
        retained,
      };
      return this.#start(protocol, opener, target, auditedCall?.wrapWatchOutput(output) ?? output);
    } catch (error) {
      if (error instanceof FailureException) auditedCall?.end(error.failure);
      throw error;
    }
  }

  /** Opens a watch within a stream of etcd's API. The stream has authenticated the caller. */
  watchInEtcdStream(
    { call, client, timeoutMs }: OperationContext,
    target: WatchTarget,
    output: WatchOutput,
    subjectOf: () => Subject,
  ): Watching {
    const auditedCall = this.#parts.audit?.forOperation('etcd', 'Watch', { subjectOf }).begin(call);
    auditedCall?.setInput(target, client);
    const { credentials, requestId } = call;
    const opener = { caller: client.caller, credentials, client, timeoutMs, requestId };
    return this.#start('etcd', opener, target, auditedCall?.wrapWatchOutput(output) ?? output);
  }

  /** Ends all watches. Clients resume at another gateway, or at this one when it is back. */
  stop(): void {
    clearInterval(this.#reverifyTimer);
    const why: Failure = failure('UNAVAILABLE', 'the gateway is stopping');
    for (const watches of Object.values(this.#watchesByProtocol))
      for (const watching of watches.keys()) watching.endAtCurrentPosition(why);
  }

  /**
   * Verifies the credentials of all watches, one at a time because there may be thousands. The
   * results are not needed here: the authenticator revokes the callers that it refuses, and
   * `#endRevoked` then ends their watches.
   */
  async reverifyCredentials(): Promise<void> {
    const openers = Object.values(this.#watchesByProtocol).flatMap((watches) => [
      ...watches.values(),
    ]);
    const distinctCredentials = new Set(openers.map(({ credentials }) => credentials));
    for (const credentials of distinctCredentials)
      await this.#parts.authenticator.verify(credentials);
  }

  #start(
    protocol: WatchProtocol,
    opener: Opener,
    target: WatchTarget,
    output: WatchOutput,
  ): Watching {
    const watches = this.#watchesByProtocol[protocol];
    const { lease, range } = target;
    const holding = holdWatchMemory(opener.client, opener.retained);
    const parts = {
      refusal: isFailure(holding) ? holding : undefined,
      charge: () => opener.client.chargeWatch(range.namespace),
      client: opener.client,
      times: opener.client.times,
      share: opener.client.share,
      timeoutMs: opener.timeoutMs,
      memory: this.memory,
      expiryLimit: this.#parts.expiryLimit,
      resolveLiveQuery: this.#parts.resolveLiveQuery,
      renewal:
        lease === undefined
          ? undefined
          : new LeaseRenewal(this.#parts.stores.of(opener.caller), range.namespace, lease),
      failureOf: (error: unknown) => this.#parts.failureOf(error, opener.requestId),
      onClosed: (): void => {
        if (isFailure(holding) || !watches.delete(watching)) return;
        unpin?.();
        holding.release();
      },
    };
    const watching = new Watching(parts, target, output);
    // A refused watch is about to end, and must not count toward the limit of all callers.
    if (isFailure(holding)) return watching;
    // Keep the caller in the cache of logins until the watch closes. Eviction from that cache would
    // revoke the caller, and so end the watch.
    const unpin = opener.caller.pin?.();
    watches.set(watching, opener);
    return watching;
  }

  #endRevoked(): void {
    for (const watches of Object.values(this.#watchesByProtocol)) {
      for (const [watching, { caller }] of watches) {
        if (caller.revoked !== undefined) watching.endAtCurrentPosition(caller.revoked);
      }
    }
  }
}
