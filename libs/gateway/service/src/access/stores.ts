/**
 * Gives each caller its own view of the store. Protocols and operations get the store only from
 * here, so no request reaches the cluster without authorization.
 */
import type { KvCluster } from '@kvstore/cluster-client';
import type { Failure } from '@kvstore/contract';
import type { Caller } from '../auth/authenticator.ts';
import { KvApi } from '../kv/kv-api.ts';
import type { Access } from './access.ts';
import { Limits } from './rate-limits/limits.ts';
import type { OpenMeter } from './rate-limits/meter.ts';
import { GuardedClient } from './guard/guarded-client.ts';
import { type KeyMonitor, NO_KEY_MONITOR } from './guard/key-monitor.ts';
import { HistoryHorizon } from './history/history-horizon.ts';
import { Shares } from './shares/shares.ts';
import type { WriteGate } from './guard/write-gate.ts';

export interface Store {
  readonly caller: Caller;
  readonly client: GuardedClient;
  readonly kv: KvApi;
}

interface LimitOptions {
  readonly openMeter?: OpenMeter | undefined;
  readonly watchersMax?: number | undefined;
}

export class Stores {
  readonly #gate: WriteGate;
  readonly #client: KvCluster;
  readonly #kv: KvApi;
  readonly access: Access;
  readonly shares: Shares;
  readonly #limits: Limits;
  readonly #keyMonitor: KeyMonitor;
  readonly #horizon: HistoryHorizon;
  /** An entry lives as long as the authenticator keeps its caller. */
  readonly #byCaller = new WeakMap<Caller, Store>();

  /** `kv` is the gateway's own `KvApi` instance. All callers share its limits on large values. */
  constructor(
    client: KvCluster,
    kv: KvApi,
    access: Access,
    gate: WriteGate = client,
    keyMonitor = NO_KEY_MONITOR,
    limits: LimitOptions = {},
  ) {
    this.#client = client;
    this.#kv = kv;
    this.access = access;
    this.#limits = new Limits(access, client.definitionKinds, limits.openMeter);
    this.shares = new Shares(limits.watchersMax, limits.openMeter);
    this.#gate = gate;
    this.#keyMonitor = keyMonitor;
    this.#horizon = new HistoryHorizon(client);
  }

  /** Returns the store for one request, and counts that request against the user's rate limit. */
  admitRequest(caller: Caller): Store | Failure {
    const store = this.of(caller);
    return store.client.chargeRequest() ?? store;
  }

  of(caller: Caller): Store {
    let store = this.#byCaller.get(caller);
    if (store === undefined) {
      const client = new GuardedClient(
        this.#client,
        this.access,
        this.#limits,
        this.shares,
        this.#gate,
        this.#keyMonitor,
        this.#horizon,
        caller,
      );
      store = { caller, client, kv: new KvApi(client, this.#kv.values.within(client)) };
      this.#byCaller.set(caller, store);
    }
    return store;
  }
}
