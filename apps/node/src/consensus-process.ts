/**
 * The main thread's side of the consensus thread: starts it, talks to it, stops it last.
 *
 * Invariant: neither thread lives without the other. When the one of the consensus ends by itself, the process ends with its
 * exit code; it is never started again alone.
 */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { JoinedBus, MemoryBus, openPort, PortBus } from '@kvstore/bus';
import { type Lanes, LeaseBoard } from '@kvstore/contract';
import { sharedClock } from '@kvstore/lifecycle';
import type { MetricFamily } from '@kvstore/metrics';
import type { ServiceStart } from '@kvstore/process';
import type { EntryArchive } from '@kvstore/replica';
import type {
  ArchiveRead,
  FromThread,
  KnownNodes,
  NatsState,
  ThreadData,
  ToThread,
} from './thread-messages.ts';

type Asked = Extract<FromThread, { readonly id: number }>;

/** Of what the thread knows without asking others. */
const METRICS_MS = 1_000;
/** Longer than a read of the archive takes at most. */
const ARCHIVE_MS = 30_000;

export class ConsensusProcess {
  /** To all that listens, in this thread, in the other one and in other processes. */
  readonly lanes: Lanes;
  /** Past this thread: a question that has this thread's own name on it finds another process. */
  readonly outside: Lanes;
  readonly archive: EntryArchive = {
    read: async (epoch, from, maxBytes) =>
      (await this.#archived({ epoch, from, maxBytes }))?.result ?? [],
  };
  readonly leases = new LeaseBoard(sharedClock);
  readonly #worker: Worker;
  readonly #asked = new Map<number, (answer: Asked | undefined) => void>();
  #lastId = 0;
  #isStopping = false;
  /** Null: the nodes are joined without nats-servers. */
  #nats: NatsState | null | undefined;

  /** Stopping it is registered with `shutdown`. `program` begins a thread; `isShared` is of `JoinedBus`. */
  constructor(
    program: URL,
    { config, memory, shutdown }: ServiceStart,
    isShared: (subject: string) => boolean,
  ) {
    const [data, dataThere] = openPort();
    const [control, controlThere] = openPort();
    const ports = { data: dataThere, control: controlThere };
    const workerData: ThreadData = { config, memory, ports, leases: this.leases.memory };
    this.#worker = new Worker(program, {
      workerData,
      transferList: [dataThere.port, controlThere.port],
    });
    this.#worker.on('message', (message: FromThread) => this.#hear(message));
    this.#worker.on('exit', (code) => {
      if (!this.#isStopping) process.exit(code === 0 ? 1 : code);
    });
    const near = new MemoryBus();
    this.outside = { data: new PortBus(data), control: new PortBus(control) };
    this.lanes = {
      data: new JoinedBus(near, this.outside.data, isShared),
      control: new JoinedBus(near, this.outside.control, isShared),
    };
    shutdown.add('consensus', () => this.#stop());
  }

  /** Resolves when it has its connections, or begins to look for them. What keeps it from that ends the process. */
  async untilJoined(): Promise<void> {
    while (this.#nats === undefined) await once(this.#worker, 'message');
  }

  get nats() {
    if (this.#nats === undefined || this.#nats === null) return null;
    const { version, jetstream, featuresOff } = this.#nats;
    const connected = this.outside.data.status === 'connected';
    return { version, jetstream, connected, features_off: featuresOff };
  }

  /** Nothing when the thread does not answer soon. */
  async families(): Promise<readonly MetricFamily[]> {
    const answer = await this.#ask((id) => ({ kind: 'metrics', id }), METRICS_MS);
    return answer?.kind === 'metrics' ? answer.result : [];
  }

  /** Undefined with nats-servers, or when the thread does not answer soon. */
  async nodes(): Promise<KnownNodes | undefined> {
    const answer = await this.#ask((id) => ({ kind: 'nodes', id }), METRICS_MS);
    return answer?.kind === 'nodes' ? answer.result : undefined;
  }

  async #archived(read: ArchiveRead) {
    const answer = await this.#ask((id) => ({ kind: 'archive', id, read }), ARCHIVE_MS);
    return answer?.kind === 'archive' ? answer : undefined;
  }

  #ask(question: (id: number) => ToThread, timeoutMs: number): Promise<Asked | undefined> {
    return new Promise((resolve) => {
      const id = ++this.#lastId;
      const settle = (answer: Asked | undefined): void => {
        clearTimeout(timer);
        this.#asked.delete(id);
        resolve(answer);
      };
      const timer = setTimeout(() => settle(undefined), timeoutMs);
      this.#asked.set(id, settle);
      this.#tell(question(id));
    });
  }

  #tell(message: ToThread): void {
    this.#worker.postMessage(message, []);
  }

  #hear(message: FromThread): void {
    if (message.kind === 'ping') this.#tell({ kind: 'pong' });
    else if (message.kind === 'joined') this.#nats = message.nats;
    else this.#asked.get(message.id)?.(message);
  }

  async #stop(): Promise<void> {
    this.#isStopping = true;
    const ended = once(this.#worker, 'exit') as Promise<[number]>;
    this.#tell({ kind: 'stop' });
    const [code] = await ended;
    await Promise.all([this.lanes.data.close(), this.lanes.control.close()]);
    if (code !== 0) throw new Error(`the consensus thread ended with code ${code}`);
  }
}
