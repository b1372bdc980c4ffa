/**
 * The main thread's side of the gateway threads (ADR 41): it starts them, passes connections to
 * them, answers their requests, relays their bus traffic, and stops them. A single-threaded gateway
 * loads nothing from this folder.
 */
import type { Transferable } from 'node:worker_threads';
import type { ClusterClient, ClusterClientOptions } from '@kvstore/cluster-client';
import type { FeatureConfig } from '@kvstore/features/options';
import type { GatewayThread } from '@kvstore/lifecycle';
import type { MetricRegistry } from '@kvstore/metrics';
import {
  type HealthQuery,
  type HealthRegistry,
  type ServiceStart,
  ServiceThread,
} from '@kvstore/process';
import type { GatewayIdentity } from '@kvstore/service';
import { assert } from '@kvstore/std';
import { ClusterBoard } from './cluster-board.ts';
import {
  cloneableOptions,
  type GatewayThreadData,
  IDENTITY_CALLS,
  type IdentityReply,
  shareClientState,
  type ToGatewayThread,
  Topic,
} from './messages.ts';
import type { PortName, PortNumbers, ServingThreads } from './ports.ts';
import { ServedLanes } from './served-lanes.ts';
import { SharedPort } from './shared-port.ts';

interface MainGateway {
  readonly cluster: ClusterClientOptions;
  /** The memory of the node's `LeaseBoard`, which holds the Raft leader's lease for reads. */
  readonly leases?: SharedArrayBuffer;
  readonly client: ClusterClient;
  readonly identity: GatewayIdentity;
  readonly health: HealthRegistry;
  readonly metrics: MetricRegistry;
}

export class GatewayThreads implements ServingThreads {
  readonly #serviceStart: ServiceStart<FeatureConfig>;
  readonly #mainThread: GatewayThread;
  /** Facts that the threads share through memory, such as the session of each thread. */
  readonly #board: ClusterBoard;
  readonly #ports: Readonly<Record<PortName, SharedPort>>;
  /** Element `i` is thread `i + 1`, because thread 0 is the main thread. */
  readonly #workers: readonly ServiceThread<ToGatewayThread, never>[];
  #isNatsConnected: boolean | undefined;

  /** Starts the threads. All shared memory must have been allocated. */
  constructor(start: ServiceStart<FeatureConfig>, main: MainGateway) {
    const { config, memory, thread, threadLinks = [] } = start;
    const { identity, health, metrics } = main;
    assert(thread?.index === 0, 'gateway threads must be started by the main thread');
    this.#serviceStart = start;
    this.#mainThread = thread;
    this.#board = new ClusterBoard(thread);
    this.#ports = {
      http: this.#createPort('http', metrics),
      grpc: this.#createPort('grpc', metrics),
      etcd: this.#createPort('etcd', metrics),
    };
    shareClientState(main.client, thread, this.#board);
    thread.channel(Topic.health, (question: HealthQuery) => health.answer(question));
    // Only the main thread can run these functions of `identity`. The other threads call each one
    // through a channel of the same name.
    const identityCalls = IDENTITY_CALLS.filter((name) => identity[name] !== undefined);
    for (const name of identityCalls) {
      thread.channel<number, IdentityReply>(name, (timeoutMs) => identity[name]?.(timeoutMs));
    }
    // Start passing messages to the handlers above. This call creates no thread.
    thread.start();
    // The threads reach the bus through the main thread's lanes. The callback runs for each
    // announcement or beacon, and so serves as a periodic check of the NATS connection.
    const lanes = new ServedLanes(main.cluster, this.#board, () =>
      this.#publishNatsStateIfChanged(identity),
    );
    const program = new URL('../../../../dist/gateway/main.js', import.meta.url);
    this.#workers = threadLinks.map((links) => {
      const data: GatewayThreadData = {
        config,
        memory,
        ports: lanes.openPortsForThread(links.index),
        links,
        cluster: cloneableOptions(main.cluster),
        leases: main.leases,
        identityCalls,
      };
      return new ServiceThread(`gateway-${links.index}`, program, data, () => undefined);
    });
  }

  get notReadyReason(): string | undefined {
    return this.#board.hasAllSessions ? undefined : 'a gateway thread has no session yet';
  }

  /** Starts each thread's cluster client. */
  async startClients(): Promise<void> {
    await this.#mainThread.channel(Topic.connect).askOthers(undefined);
  }

  /** Resolves when every thread has answered or exited. */
  async ping(): Promise<void> {
    await this.#mainThread.channel(Topic.ping).askOthers(undefined);
  }

  /** Makes the threads ready to serve connections, then binds the public ports. */
  async listen(): Promise<PortNumbers> {
    const { config, log } = this.#serviceStart;
    const { host, httpPort, grpcPort, etcdPort } = config;
    const { http, grpc, etcd } = this.#ports;
    await this.#mainThread.channel(Topic.serve).askOthers(undefined);
    const bound = {
      http: await http.listen(host, httpPort),
      grpc: await grpc.listen(host, grpcPort),
      etcd: etcdPort === undefined ? undefined : await etcd.listen(host, etcdPort),
    };
    log.event('info', `${this.#mainThread.count} gateway threads serve the connections`);
    return bound;
  }

  /** Makes the threads report not ready ahead of a shutdown. They keep serving requests. */
  leave(): void {
    for (const worker of this.#workers) worker.post({ kind: 'leave' });
  }

  async close(): Promise<void> {
    for (const port of Object.values(this.#ports)) port.close();
    const stopped = await Promise.allSettled(this.#workers.map((worker) => worker.stop()));
    // Wait for the stopped threads' last messages, such as audit records, which may still be
    // queued. A ping resolves only after those messages are handled.
    await this.ping();
    for (const result of stopped) if (result.status === 'rejected') throw result.reason;
  }

  #createPort(port: PortName, metrics: MetricRegistry): SharedPort {
    const { config, log } = this.#serviceStart;
    return new SharedPort(port, {
      thread: this.#mainThread,
      connectionsMax: config.maxConnections,
      transfer: (index, socket) => {
        // The Node.js typings do not list sockets as transferable yet.
        const transferList = [socket as unknown as Transferable];
        this.#workers[index - 1]?.post({ kind: 'connection', port, socket }, transferList);
      },
      metrics,
      log,
    });
  }

  #publishNatsStateIfChanged(identity: GatewayIdentity): void {
    const nats = identity.nats();
    if (nats?.connected === this.#isNatsConnected) return;
    this.#isNatsConnected = nats?.connected;
    for (const worker of this.#workers) worker.post({ kind: 'nats', nats });
  }
}
