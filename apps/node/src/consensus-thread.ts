/**
 * The consensus thread, which also owns this node's connections to the other nodes.
 * `ConsensusProcess` starts it.
 *
 * On a separate thread, heartbeats are not delayed by slow requests or by garbage collection on the
 * main thread.
 *
 * This thread routes the messages between three parties:
 *   - Consensus, which runs here.
 *   - The main thread, with the gateway and the storage. It is connected through message ports.
 *   - The other nodes, over the network.
 *
 * Consensus and the main thread reach each other through one in-process bus. Each gets a
 * `JoinedBus` per lane (`data` and `control`), which combines that bus with the network.
 *
 * The main thread also sends requests outside the bus, such as for metrics or archived entries
 * (`thread-messages.ts`). This thread pings the main thread, and kills the process if that hangs.
 */
import { flushCompileCache } from 'node:module';
import { parentPort, workerData } from 'node:worker_threads';
import { JoinedBus, MemoryBus, PortServer } from '@kvstore/bus';
import { MemberConsensus } from '@kvstore/consensus';
import { type Lanes, LeaseBoard } from '@kvstore/contract';
import { runMain, sharedClock, systemTimers } from '@kvstore/lifecycle';
import { observeThread } from '@kvstore/metrics';
import { ControlServer } from '@kvstore/nest-kit';
import {
  limitGarbage,
  monitorCertificates,
  type NatsLanes,
  OtherStoreAlarm,
  stopOn,
  type ThreadAnswer,
  threadStart,
  type ToEveryThread,
} from '@kvstore/process';
import { ApplyProgress, assert, crash } from '@kvstore/std';
import { joinNodes } from './join-nodes.ts';
import { MainThreadWatchdog } from './watchdog.ts';
import type {
  ConsensusThreadData,
  FromConsensusThread,
  ToConsensusThread,
} from './thread-messages.ts';

const GROUP = 'g0';
const THREAD = 'consensus';

assert(parentPort !== null, 'this module must run in a worker thread');
const mainThreadPort = parentPort;
const post = (message: FromConsensusThread | ThreadAnswer): void =>
  mainThreadPort.postMessage(message, []);

await runMain(async () => {
  const threadData = workerData as ConsensusThreadData;
  const { ports, leases, localTag } = threadData;
  const start = await threadStart(threadData);
  const { config, log, shutdown } = start;
  // `pauseAboveBytes` stays undefined to turn off the low-memory mode, whose garbage collections
  // would pause the heartbeats.
  limitGarbage({ garbageBytes: start.memory.garbageBytes, pauseAboveBytes: undefined });
  // Each `PortServer` offers one lane to the main thread over a message port. The list is filled
  // below, once the network lanes exist.
  const portServers: PortServer[] = [];
  const publishBusStatus = (): void => {
    for (const each of portServers) each.publishStatus();
  };
  const {
    connection,
    lanes: networkLanes,
    nats,
    followMembership,
    knownNodes,
    addNodeAddress,
  } = await joinNodes(start, {
    group: GROUP,
    localTag,
    onStatus: publishBusStatus,
  });
  const { subjects, metrics } = connection;
  observeThread(metrics, { thread: THREAD });
  monitorCertificates(metrics, log);
  // The bus between the services of this process.
  const inProcessBus = new MemoryBus();
  // A subject is shared if several processes subscribe to it. A `JoinedBus` sends a message over
  // the network only if its subject is shared, or has no local subscriber.
  const isShared = (subject: string): boolean => subjects.isShared(subject);
  const combineWithNetwork = (localBus: MemoryBus): Lanes => ({
    data: new JoinedBus(localBus, networkLanes.data, isShared),
    control: new JoinedBus(localBus, networkLanes.control, isShared),
  });
  // The lanes that the main thread uses through its message ports. `withoutEcho` keeps the main
  // thread from receiving the messages that it has published itself.
  const mainThreadLanes = combineWithNetwork(inProcessBus.withoutEcho());
  portServers.push(
    new PortServer(ports.data, mainThreadLanes.data),
    new PortServer(ports.control, mainThreadLanes.control),
  );
  // Imported lazily, so that the NATS client is not loaded without nats-servers.
  const eventLogModule = nats && (await import('@kvstore/event-log'));
  // Reads the log that is archived in JetStream, for the main thread's `archive` requests.
  const archive =
    nats &&
    eventLogModule &&
    new eventLogModule.StreamArchive({
      connection: nats.data.connection,
      cluster: config.cluster,
      group: GROUP,
      // The argument is the incarnation of this process, which is not known until consensus has
      // started. 0 is a placeholder.
      frames: connection.frames(0),
      keyring: start.keyring,
    });
  const watchdog = new MainThreadWatchdog({
    timers: systemTimers,
    progress: new ApplyProgress(threadData.applyProgress),
    ping: () => post({ kind: 'ping' }),
    onSlow: (index) => {
      log.event('warn', `this node is slow: it is still applying log entry ${index}`, {
        index,
        consequence: 'it serves no requests until the entry is applied',
        remedy: 'wait: the entry advances, and a restart would begin it again',
      });
    },
    onHang: (afterMs) => {
      const others = start.memory.gatewayThreads > 1 ? ' or a gateway thread' : '';
      log.event('fatal', `the main thread${others} hangs: killing this process`, {
        duration_ms: afterMs,
        consequence: 'another node takes over as leader; a supervisor restarts this one',
      });
      process.kill(process.pid, 'SIGKILL');
    },
  });
  let isRemoved = (): Promise<boolean> => Promise.resolve(false);
  mainThreadPort.on('message', (message: ToConsensusThread | ToEveryThread) => {
    switch (message.kind) {
      case 'pong':
        watchdog.recordPong();
        return;
      case 'stop':
        watchdog.stop();
        shutdown.run('the node is stopping', 0).catch(crash);
        return;
      case 'metrics':
        post({ kind: 'answer', id: message.id, result: metrics.families() });
        return;
      case 'nodes':
        post({ kind: 'answer', id: message.id, result: knownNodes() });
        return;
      case 'is-removed':
        isRemoved().then((result) => post({ kind: 'answer', id: message.id, result }), stopOn(log));
        return;
      case 'moved':
        addNodeAddress(message.node, message.endpoint);
        return;
      case 'other-store':
        OtherStoreAlarm.forRegistry(metrics, log).raise(message.detail);
        return;
      case 'archive': {
        const { epoch, from, maxBytes } = message.read;
        const read = archive?.read(epoch, from, maxBytes) ?? Promise.resolve([]);
        read.then((result) => post({ kind: 'answer', id: message.id, result }), stopOn(log));
      }
    }
  });
  post({ kind: 'joined', nats: nats === undefined ? null : natsState(nats) });
  // Shares the leader's lease with the gateway, whose `lease` reads then need no message.
  const leaseBoard = new LeaseBoard(sharedClock, leases);
  // The routes from consensus to the storages: `local` reaches the storage of this process, and
  // `remote` those of other processes.
  const storageLanes = {
    local: inProcessBus,
    remote: networkLanes.data,
    gateway: config.gatewayName,
  };
  const lanes = combineWithNetwork(inProcessBus);
  const member = await MemberConsensus.open(start, {
    connection: { ...connection, localTag },
    nats,
    lanes,
    leaseBoard,
    storageLanes,
    slowEntry: () => watchdog.slowEntry,
  });
  // Serve the control plane without Nest, because this thread would otherwise load a second copy of
  // Nest and RxJS for three handlers.
  const { control, services } = member;
  isRemoved = () => control.consensus.isRemoved();
  const server = new ControlServer({ bus: lanes.control, subjects, services, log });
  for (const operation of ['hello', 'status', 'members'] as const) {
    server.serve('consensus', operation, control[operation].bind(control));
  }
  shutdown.add('control', async () => server.close());
  // Start consensus, then keep the list of peers in sync with its membership.
  followMembership(await member.start());
  // Each thread has its own compile cache. Flush it now, or a killed process would have to compile
  // this thread's code again.
  flushCompileCache();
});

function natsState({ data }: NatsLanes) {
  const { version, jetstream, featuresOff } = data.server;
  return { version, jetstream, featuresOff };
}
