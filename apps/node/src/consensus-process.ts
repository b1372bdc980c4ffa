/**
 * Controls the consensus thread from the main thread: starts it, exchanges messages with it, and
 * stops it last.
 */
import { JoinedBus, type LinkEndpoint, MemoryBus, openPort, PortBus } from '@kvstore/bus';
import { type Lanes, LeaseBoard, type LogEntry, newLocalTag } from '@kvstore/contract';
import { sharedClock } from '@kvstore/lifecycle';
import type { MetricFamily } from '@kvstore/metrics';
import { type ServiceStart, ServiceThread } from '@kvstore/process';
import type { EntryArchive } from '@kvstore/replica';
import { crash } from '@kvstore/std';
import type {
  ArchiveRead,
  ConsensusThreadData,
  FromThread,
  KnownNodes,
  NatsState,
  ToThread,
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
   * Lanes that bypass this thread, so that a request to one of this process's own names reaches
   * another process that uses the name.
   */
  readonly outside: Lanes;
  readonly archive: EntryArchive = {
    read: (epoch, from, maxBytes) => this.#readArchive({ epoch, from, maxBytes }),
  };
  readonly leases = new LeaseBoard(sharedClock);
  /** See `FrameIdentity`. The consensus thread signs what leaves the process. */
  readonly localTag = newLocalTag();
  /** The watchdog is answered only when the gateway threads have answered, too. */
  gatewayThreads: { ping(): Promise<void> } | undefined;
  readonly #thread: ServiceThread<ToThread, FromThread>;
  readonly #joined = Promise.withResolvers<void>();
  /** Null if the nodes are connected without nats-servers. */
  #nats: NatsState | null | undefined;

  /**
   * Starts the thread, and registers a shutdown step for it. `program` is the thread's entry point.
   * For `isShared`, see `JoinedBus`.
   */
  constructor(
    program: URL,
    { config, memory, shutdown }: ServiceStart,
    isShared: (subject: string) => boolean,
  ) {
    const [data, threadDataPort] = openPort();
    const [control, threadControlPort] = openPort();
    const ports = { data: threadDataPort, control: threadControlPort };
    const threadData: ConsensusThreadData = {
      config,
      memory,
      ports,
      leases: this.leases.memory,
      localTag: this.localTag,
    };
    this.#thread = new ServiceThread('consensus', program, threadData, (message) =>
      this.#onMessage(message),
    );
    const localBus = new MemoryBus();
    this.outside = { data: new PortBus(data), control: new PortBus(control) };
    this.lanes = {
      data: new JoinedBus(localBus, this.outside.data, isShared),
      control: new JoinedBus(localBus, this.outside.control, isShared),
    };
    shutdown.add('consensus', () => this.#stop());
  }

  /**
   * Resolves when the thread is connected, or has begun to dial. A failure before that ends the
   * process.
   */
  untilJoined(): Promise<void> {
    return this.#joined.promise;
  }

  get nats() {
    if (this.#nats === undefined || this.#nats === null) return null;
    const { version, jetstream, featuresOff } = this.#nats;
    const connected = this.outside.data.status === 'connected';
    return { version, jetstream, connected, features_off: featuresOff };
  }

  families(): Promise<readonly MetricFamily[]> {
    return this.#thread.families();
  }

  /** Undefined with nats-servers, or when the thread does not answer soon. */
  async nodes(): Promise<KnownNodes | undefined> {
    return (await this.#thread.ask((id) => ({ kind: 'nodes', id }))) as KnownNodes | undefined;
  }

  moved(node: string, endpoint: LinkEndpoint): void {
    this.#thread.post({ kind: 'moved', node, endpoint });
  }

  async #readArchive(read: ArchiveRead): Promise<readonly LogEntry[]> {
    const entries = await this.#thread.ask(
      (id) => ({ kind: 'archive', id, read }),
      ARCHIVE_TIMEOUT_MS,
    );
    return (entries as readonly LogEntry[] | undefined) ?? [];
  }

  #onMessage(message: FromThread): void {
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
