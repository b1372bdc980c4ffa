/** How simulated clients reach the cluster: each by its gateway, whose death leaves it without an answer. */
import type { ClusterClient } from '@kvstore/cluster-client';
import type { Scheduler } from '../scheduler.ts';
import type { SimCluster, SimGateway } from '../sim-cluster.ts';
import type { SimProcess } from '../sim-process.ts';

const NO_GATEWAY_PAUSE_MS = 20;
/** Clients from this number on use the gateways on the nodes, in turn. */
export const AT_NODES = 1_000;

export interface LiveGateway {
  readonly process: SimProcess;
  readonly client: ClusterClient;
}

export class ClientAccess {
  readonly #scheduler: Scheduler;
  readonly #cluster: SimCluster;
  readonly #pending = new Map<SimProcess, Set<() => void>>();

  constructor(scheduler: Scheduler, cluster: SimCluster) {
    this.#scheduler = scheduler;
    this.#cluster = cluster;
  }

  get nowMs(): number {
    return this.#scheduler.nowMs;
  }

  /** Abandons the requests that are pending at this gateway. */
  gatewayDied(process: SimProcess): void {
    for (const abandon of this.#pending.get(process) ?? []) abandon();
    this.#pending.delete(process);
  }

  /** Undefined when the gateway dies before it answers. */
  ask<Result>(
    { process, client }: LiveGateway,
    request: (client: ClusterClient) => Promise<Result>,
  ): Promise<Result | undefined> {
    return new Promise((resolve, reject) => {
      const waiting = this.#pending.get(process) ?? new Set();
      this.#pending.set(process, waiting);
      const abandon = (): void => resolve(undefined);
      waiting.add(abandon);
      request(client).then((result) => {
        waiting.delete(abandon);
        if (process.isAlive) resolve(result);
      }, reject);
    });
  }

  async gateway(client: number): Promise<LiveGateway> {
    const { gateways, nodes } = this.#cluster;
    for (;;) {
      const gateway =
        (client < AT_NODES ? undefined : nodes[(client - AT_NODES) % nodes.length]?.gateway) ??
        gateways[client % gateways.length];
      const { process, client: kv } = gateway as SimGateway;
      if (process?.isAlive === true && kv !== undefined) return { process, client: kv };
      await this.pause(NO_GATEWAY_PAUSE_MS);
    }
  }

  pause(ms: number): Promise<void> {
    return new Promise((resolve) => void this.#scheduler.schedule(ms * 1000, undefined, resolve));
  }
}
