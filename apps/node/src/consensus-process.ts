/**
 * Controls the consensus thread from the main thread: starts it, exchanges messages with it, and
 * stops it last.
 *
 * The consensus thread also owns the node's connections to the other nodes and to NATS. So the main
 * thread gets its bus, the archive and the nodes' addresses through this class.
 */
import { JoinedBus, type LinkEndpoint, MemoryBus, openPort, PortBus } from '@kvstore/bus';
import { type Lanes, LeaseBoard, type LogEntry, newLocalTag } from '@kvstore/contract';
import { sharedClock } from '@kvstore/lifecycle';
import type { MetricFamily } from '@kvstore/metrics';
import { type ServiceStart, ServiceThread } from '@kvstore/process';
import type { EntryArchive } from '@kvstore/replica';
import { ApplyProgress, crash } from '@kvstore/std';
import type {
  ArchiveRead,
  ConsensusThreadData,
  FromConsensusThread,
  KnownNodes,
  NatsState,
  ToConsensusThread,
} from './thread-messages.ts';

/** Longer than the slowest read of the archive. */
const ARCHIVE_TIMEOUT_MS = 30_000;

export class ConsensusProcess {
  /**
   * The lanes (`data` and `control` buses) that reach every subscriber: in this thread, in the
   * consensus thread and in other processes.
   */
  readonly lanes: Lanes;
  /**
   * Lanes that skip this thread's subscribers. They are used to detect another process running
   * under this node's name.
   */
  readonly externalLanes: Lanes;
  readonly archive: EntryArchive = {
    read: (epoch, from, maxBytes) => this.#readArchive({ epoch, from, maxBytes }),
  };
  readonly leaseBoard = new LeaseBoard(sharedClock);
  /** Shows the consensus thread that a slow entry is not a hang. */
  readonly applyProgress: ApplyProgress;
  /**
   * Marks frames as created in this process, in place of a signature. The consensus thread signs
   * the frames that leave the process. See `FrameIdentity`.
   */
  readonly localTag = newLocalTag();
  /**
   * The consensus thread pings the main thread to detect hangs. If this field is set, the main
   * thread pings the gateway threads before it replies, so that their hangs are detected too.
   */
  gatewayThreads: { ping(): Promise<void> } | undefined;
  readonly #thread: ServiceThread<ToConsensusThread, FromConsensusThread>;
  readonly #joined = Promise.withResolvers<void>();
  /**
   * Undefined until the consensus thread has joined the bus. Null if the nodes are connected
   * without nats-servers.
   */
  #nats: NatsState | null | undefined;

  /**
   * Starts the thread, and registers a shutdown step for it. `program` is the thread's entry point.
   * `isShared` says whether several processes may listen to a subject (see `JoinedBus`).
   */
  constructor(
    program: URL,
    { config, memory, shutdown }: ServiceStart,
    isShared: (subject: string) => boolean,
  ) {
    const [data, threadDataPort] = openPort();
    const [control, threadControlPort] = openPort();
    const ports = { data: threadDataPort, control: threadControlPort };
    const progressMemory = new SharedArrayBuffer(ApplyProgress.BYTES);
    this.applyProgress = new ApplyProgress(progressMemory);
    const threadData: ConsensusThreadData = {
      config,
      memory,
      ports,
      leases: this.leaseBoard.memory,
      applyProgress: progressMemory,
      localTag: this.localTag,
    };
    this.#thread = new ServiceThread('consensus', program, threadData, (message) =>
      this.#onMessage(message),
    );
    const localBus = new MemoryBus();
    this.externalLanes = { data: new PortBus(data), control: new PortBus(control) };
    this.lanes = {
      data: new JoinedBus(localBus, this.externalLanes.data, isShared),
      control: new JoinedBus(localBus, this.externalLanes.control, isShared),
    };
    shutdown.add('consensus', () => this.#stop());
  }

  /**
   * Resolves when the thread has connected to NATS, or has begun to dial its peers directly. A
   * failure before that ends the process.
   */
  untilBusJoined(): Promise<void> {
    return this.#joined.promise;
  }

  get nats() {
    if (this.#nats === undefined || this.#nats === null) return null;
    const { version, jetstream, featuresOff } = this.#nats;
    const connected = this.externalLanes.data.status === 'connected';
    return { version, jetstream, connected, features_off: featuresOff };
  }

  families(): Promise<readonly MetricFamily[]> {
    return this.#thread.families();
  }

  /**
   * Returns the nodes' names and addresses. Returns undefined if the cluster uses NATS, or if the
   * thread does not answer in time.
   */
  async knownNodes(): Promise<KnownNodes | undefined> {
    return (await this.#thread.ask((id) => ({ kind: 'nodes', id }))) as KnownNodes | undefined;
  }

  /** Whether the cluster has removed this member. False if the thread does not answer in time. */
  async isRemoved(): Promise<boolean> {
    return (await this.#thread.ask((id) => ({ kind: 'is-removed', id }))) === true;
  }

  /** Tells the consensus thread a new address at which to try `node`. */
  addNodeAddress(node: string, endpoint: LinkEndpoint): void {
    this.#thread.post({ kind: 'moved', node, endpoint });
  }

  /** Raises the consensus thread's `OtherStoreAlarm`. */
  reportOtherStore(detail: string): void {
    this.#thread.post({ kind: 'other-store', detail });
  }

  async #readArchive(read: ArchiveRead): Promise<readonly LogEntry[]> {
    const entries = await this.#thread.ask(
      (id) => ({ kind: 'archive', id, read }),
      ARCHIVE_TIMEOUT_MS,
    );
    return (entries as readonly LogEntry[] | undefined) ?? [];
  }

  /** Handles a ping, or the thread's report that it has joined the bus. */
  #onMessage(message: FromConsensusThread): void {
    if (message.kind === 'ping') this.#pong().catch(crash);
    else {
      this.#nats = message.nats;
      this.#joined.resolve();
    }
  }

  async #pong(): Promise<void> {
    await this.gatewayThreads?.ping();
    this.#thread.post({ kind: 'pong' });
  }

  async #stop(): Promise<void> {
    try {
      await this.#thread.stop();
    } finally {
      await Promise.all([this.lanes.data.close(), this.lanes.control.close()]);
    }
  }
}
