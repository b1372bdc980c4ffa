/**
 * A gateway as a thread of a node. `GatewayThreads` starts it, and passes connections to it. Its
 * bus connections and health checks go through the main thread, which also tells it when to
 * connect, serve and stop.
 */
import { flushCompileCache } from 'node:module';
import { parentPort, workerData } from 'node:worker_threads';
import { PortBus } from '@kvstore/bus';
import { BUSY_READS_MIN, type ClusterClientOptions } from '@kvstore/cluster-client';
import { LeaseBoard, type NatsAnswer } from '@kvstore/contract';
import {
  type GatewayThread,
  runMain,
  sharedClock,
  shrinkAfterStart,
  systemClock,
  systemTimers,
} from '@kvstore/lifecycle';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { MetricRegistry, observeThread } from '@kvstore/metrics';
import { startModules } from '@kvstore/nest-kit';
import {
  type CheckResult,
  type HealthQuery,
  joinThreads,
  limitGarbage,
  statelessThreadStart,
  stopOn,
  systemRandom,
} from '@kvstore/process';
import type { GatewayIdentity } from '@kvstore/service';
import { assert, crash } from '@kvstore/std';
import { GatewayModule } from '../gateway.module.ts';
import { GatewayService } from '../gateway-service.ts';
import { ClusterBoard } from './cluster-board.ts';
import {
  type GatewayThreadData,
  shareClientState,
  type ToGatewayThread,
  Topic,
} from './messages.ts';
import { ThreadConnections } from './thread-connections.ts';

const MAIN_THREAD_INDEX = 0;
/**
 * A gateway with `busyReadsMin` recent reads counts as busy, and its ReadIndex requests wait to be
 * batched with others (ADR 41). For a thread, that threshold is `BUSY_READS_MIN` divided by the
 * number of threads. With many threads, a single client could then make a thread busy, so the
 * threshold never falls below this value.
 */
const THREAD_BUSY_READS_MIN = 4;

await runMain(async () => {
  assert(parentPort !== null, 'this module must run in a worker thread');
  const data = workerData as GatewayThreadData;
  const start = statelessThreadStart(data);
  const { log, shutdown } = start;
  const thread = joinThreads(data.links, log);
  shutdown.add('messages', async () => thread.close());
  limitGarbage(start.memory);
  // Facts about the cluster that the gateway threads exchange through shared memory.
  const board = new ClusterBoard(thread);
  const metrics = new MetricRegistry();
  observeThread(metrics, { thread: `gateway-thread-${thread.index}` });
  let natsStatus: NatsAnswer | null = null;
  const module = await GatewayModule.register(
    { ...start, thread },
    {
      cluster: clusterOptions(data, board, log),
      identity: { ...identityCalls(data, thread), nats: () => natsStatus },
      metrics,
    },
  );
  const gateway = (await startModules([module], log)).get(GatewayService);
  const { server, client, health } = gateway;
  shareClientState(client, thread, board);
  const healthChannel = thread.channel<HealthQuery, readonly CheckResult[]>(Topic.health);
  health.delegateTo((question) => healthChannel.ask(MAIN_THREAD_INDEX, question));
  const connections = new ThreadConnections(thread, await server.createAcceptors());
  gateway.stopAtShutdown(() => connections.untilDrained());

  // Register the handlers for the main thread's requests. The empty reply to a ping shows that this
  // thread is running.
  thread.channel(Topic.connect, () => client.start());
  thread.channel(Topic.serve, () => server.startWithoutListening());
  thread.channel(Topic.ping, () => undefined);
  thread.start();
  // 'leave' announces a shutdown, while the thread keeps serving. 'stop' begins the shutdown.
  parentPort.on('message', (message: ToGatewayThread | { readonly kind: 'stop' }) => {
    if (message.kind === 'connection') connections.serve(message.port, message.socket);
    else if (message.kind === 'nats') natsStatus = message.nats;
    else if (message.kind === 'leave') server.reportNotReady();
    else shutdown.run('the node is stopping', 0).catch(crash);
  });
  flushCompileCache();
  shrinkAfterStart();
});

function clusterOptions(
  { cluster, ports, leases, memory }: GatewayThreadData,
  board: ClusterBoard,
  log: EventLog,
): ClusterClientOptions {
  const leaseBoard = leases && new LeaseBoard(sharedClock, leases);
  return {
    ...cluster,
    lanes: { data: new PortBus(ports.data), control: new PortBus(ports.control) },
    busyReadsMin: Math.max(THREAD_BUSY_READS_MIN, BUSY_READS_MIN / memory.gatewayThreads),
    diskTag: () => board.diskTag,
    ...(leaseBoard && { lease: () => leaseBoard.readLeasedIndex() }),
    clock: systemClock,
    timers: systemTimers,
    random: systemRandom(),
    onFatal: stopOn(log),
  };
}

/**
 * Builds a stub for each named method of `GatewayIdentity`, which forwards the call to the main
 * thread.
 */
function identityCalls(data: GatewayThreadData, thread: GatewayThread): Partial<GatewayIdentity> {
  return Object.fromEntries(
    data.identityCalls.map((name) => [
      name,
      (timeoutMs?: number) =>
        thread.channel<unknown, unknown>(name).ask(MAIN_THREAD_INDEX, timeoutMs),
    ]),
  );
}
