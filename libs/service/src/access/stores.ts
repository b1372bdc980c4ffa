/**
 * The store as each caller may use it. Edges and operations get it from here, and nowhere else: so
 * nothing reaches the cluster without a judgement.
 */
import type { KvClient } from '@kvstore/cluster-client';
import type { Failure } from '@kvstore/contract';
import type { Caller } from '../auth/authenticator.ts';
import { KvApi } from '../kv/kv-api.ts';
import type { Access } from './access.ts';
import { Limits } from './limits.ts';
import { GuardedClient } from './guarded-client.ts';
import { type KeyMonitor, NO_KEY_MONITOR } from './key-monitor.ts';
import type { WriteGate } from './write-gate.ts';

export interface Store {
  readonly caller: Caller;
  readonly client: GuardedClient;
  readonly kv: KvApi;
}

export class Stores {
  readonly #gate: WriteGate;
  readonly #client: KvClient;
  readonly #kv: KvApi;
  readonly access: Access;
  readonly #limits: Limits;
  readonly #keyMonitor: KeyMonitor;
  /** As long as an authenticator keeps its callers. */
  readonly #known = new WeakMap<Caller, Store>();

  /** `kv`: of the gateway itself, whose limits all share. */
  constructor(
    client: KvClient,
    kv: KvApi,
    access: Access,
    gate: WriteGate = client,
    keyMonitor = NO_KEY_MONITOR,
  ) {
    this.#client = client;
    this.#kv = kv;
    this.access = access;
    this.#limits = new Limits(access);
    this.#gate = gate;
    this.#keyMonitor = keyMonitor;
  }

  /** For one request, which counts for the limits of its user. */
  enter(caller: Caller): Store | Failure {
    const store = this.of(caller);
    return store.client.refusalOfRequest() ?? store;
  }

  of(caller: Caller): Store {
    let store = this.#known.get(caller);
    if (store === undefined) {
      const client = new GuardedClient(
        this.#client,
        this.access,
        this.#limits,
        this.#gate,
        this.#keyMonitor,
        caller,
      );
      store = { caller, client, kv: new KvApi(client, this.#kv.values) };
      this.#known.set(caller, store);
    }
    return store;
  }
}
