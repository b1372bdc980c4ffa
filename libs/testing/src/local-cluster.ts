/**
 * A cluster in one process over the memory bus: real sequencers, replicas and clients, with stores
 * that survive the crash of a member. For tests of the whole path that need no files or processes.
 */
import { deepStrictEqual } from 'node:assert';
import { MemoryBus, type Delivery } from '@kvstore/bus';
import { ClusterClient } from '@kvstore/cluster-client';
import {
  type Bus,
  type BusSubscription,
  clusterTagOf,
  type ControlOperation,
  type Hello,
  type MemberHello,
  type Lanes,
  LeaseBoard,
  type MemberQuestion,
  SenderRole,
  type StatusRequest,
} from '@kvstore/contract';
import { APPLY_FEATURES, DEFINITION_KINDS } from '@kvstore/features/apply';
import {
  type Clock,
  type NodeId,
  nodeId,
  SeededRandom,
  type Timer,
  type Timers,
} from '@kvstore/std';
import { Replica, type ReplicaStore } from '@kvstore/replica';
import {
  GatewayBoard,
  type HardStateStore,
  type LogStore,
  Sequencer,
  type SequencerConfig,
  type SequencerNotice,
  type SequencerOptions,
} from '@kvstore/sequencer';
import { answerControl } from './answer-control.ts';
import { MemoryHardState, MemoryLogStore } from './log-store-memory.ts';
import { MemoryReplicaStore } from './replica-store-memory.ts';
import { testIdentity } from './test-frames.ts';

export const realClock: Clock = {
  monotonicMs: () => performance.now(),
  wallMs: () => Date.now(),
};

export const realTimers: Timers = {
  after(delayMs, callback): Timer {
    const timer = setTimeout(callback, Math.max(delayMs, 0));
    return { cancel: () => clearTimeout(timer) };
  },
  every(periodMs, callback): Timer {
    const timer = setInterval(callback, periodMs);
    return { cancel: () => clearInterval(timer) };
  },
  endOfTurn(callback): void {
    setImmediate(callback);
  },
};

/** The stores of a member. Requested again at every start. */
export interface MemberStores {
  readonly log: LogStore;
  readonly hardStates: HardStateStore;
  readonly store: ReplicaStore;
}

export interface LocalClusterOptions {
  readonly members: number;
  /**
   * A store that is left out is in memory, and new at every start. `storeFailed` must be called for
   * errors that no call to the store returns.
   */
  readonly openStores?: (
    node: NodeId,
    storeFailed: (error: unknown) => void,
  ) => Partial<MemberStores> | Promise<Partial<MemberStores>>;
  readonly config?: Partial<SequencerConfig>;
  readonly delivery?: Delivery;
  /** The pause between two comparisons of the storages' data. */
  readonly comparisonRestMs?: number;
  /** Returns the lanes that a member's consensus uses. Default: the memory buses passed as `lanes`. */
  readonly lanesOf?: (node: NodeId, lanes: Lanes) => Promise<Lanes>;
  /** The clock of a member's machine. Default: the real one. */
  readonly clockOf?: (node: NodeId) => Clock;
  /** How short of disk space a member is. Default: never. */
  readonly spaceOf?: (node: NodeId) => NonNullable<SequencerOptions['space']>;
  readonly onNotice?: (node: NodeId, notice: SequencerNotice) => void;
}

interface Member {
  readonly leaseBoard: LeaseBoard;
  readonly sequencer: Sequencer;
  readonly replica: Replica;
  readonly control: readonly BusSubscription[];
}

const CLUSTER_ID = '7e57c1a5-0000-4000-8000-000000000000';

export class LocalCluster {
  /** A bus for each lane, as between nodes without nats-servers: a message on the wrong lane is lost. */
  readonly lanes: Lanes;
  /** The founders. Further nodes can be started and admitted. */
  readonly nodes: readonly NodeId[];
  readonly failures: unknown[] = [];
  readonly #options: LocalClusterOptions;
  readonly #members = new Map<NodeId, Member>();
  readonly #clients: ClusterClient[] = [];
  #incarnation = 0;

  constructor(options: LocalClusterOptions) {
    this.#options = options;
    this.lanes = {
      data: new MemoryBus(options.delivery),
      control: new MemoryBus(options.delivery),
    };
    this.nodes = Array.from({ length: options.members }, (_, i) => nodeId(`node-${i + 1}`));
  }

  /** The lane of proposals and reads. */
  get bus(): Bus {
    return this.lanes.data;
  }

  get identity() {
    return testIdentity;
  }

  async startAll(): Promise<void> {
    for (const node of this.nodes) await this.start(node);
  }

  /** Resolves when the node takes part. A node that is not a founder waits until it is admitted. */
  async start(node: NodeId): Promise<void> {
    const opened = await this.#options.openStores?.(node, (error) => {
      this.member(node).replica.handleFailure(error);
    });
    const log = opened?.log ?? new MemoryLogStore();
    const hardStates = opened?.hardStates ?? new MemoryHardState();
    const store = opened?.store ?? new MemoryReplicaStore();
    const shared = {
      ...this.identity,
      node,
      incarnation: ++this.#incarnation,
      lanes: this.lanes,
      clock: this.#options.clockOf?.(node) ?? realClock,
      timers: realTimers,
      onFatal: (error: unknown): void => {
        this.failures.push(error);
      },
    };
    const random = new SeededRandom(this.#incarnation);
    const leaseBoard = new LeaseBoard(shared.clock);
    const sequencer = new Sequencer({
      ...shared,
      leaseBoard,
      lanes: (await this.#options.lanesOf?.(node, this.lanes)) ?? this.lanes,
      voters: this.nodes.includes(node) ? this.nodes : [],
      log,
      hardStates,
      random,
      config: this.#options.config ?? {},
      ...(this.#options.spaceOf && { space: this.#options.spaceOf(node) }),
      onNotice: (notice) => this.#options.onNotice?.(node, notice),
    });
    const others = this.nodes.filter((other) => other !== node);
    const { comparisonRestMs } = this.#options;
    const replica = new Replica({
      features: APPLY_FEATURES,
      ...shared,
      ...(comparisonRestMs !== undefined && { comparisonRestMs }),
      clusterTag: clusterTagOf(CLUSTER_ID),
      consensusNodes: [node, ...others],
      store,
    });
    const control = this.#serveControl(node, sequencer, replica);
    this.#members.set(node, { leaseBoard, sequencer, replica, control });
    replica.start();
    await sequencer.start(CLUSTER_ID);
  }

  /** Stops a member gracefully. */
  async stop(node: NodeId): Promise<void> {
    const member = this.member(node);
    this.#members.delete(node);
    for (const each of member.control) each.unsubscribe();
    await member.sequencer.stop();
    await member.replica.stop();
  }

  /** Answers the control requests that Nest controllers answer in production. */
  #serveControl(node: NodeId, sequencer: Sequencer, replica: Replica): readonly BusSubscription[] {
    const board = new GatewayBoard();
    return [
      this.answerHello(node),
      this.#serve(node, 'status', (request) =>
        board.answer(request as StatusRequest, sequencer.status()),
      ),
      this.#serve(node, 'status', () => replica.statusWithSessions(), SenderRole.storage),
      this.#serve(node, 'members', (question) =>
        sequencer.handleMemberRequest(question as MemberQuestion),
      ),
    ];
  }

  /** Answers for a node with an empty disk. Nothing else of the node needs to run. */
  answerHello(node: NodeId, more: Partial<MemberHello> = {}): BusSubscription {
    const member = { disk: `disk of ${node}`, clusterId: undefined, founders: undefined, ...more };
    const role = SenderRole.consensus;
    const hello: Hello = { role, name: node, process: node, running: true, member };
    return this.#serve(node, 'hello', () => hello);
  }

  #serve(
    node: NodeId,
    operation: ControlOperation,
    answer: (request: unknown) => unknown,
    role: SenderRole = SenderRole.consensus,
  ): BusSubscription {
    const sender = { role, name: node, incarnation: this.#incarnation };
    return answerControl(this.lanes.control, { ...this.identity, sender }, operation, answer);
  }

  member(node: NodeId): Member {
    const member = this.#members.get(node);
    if (member === undefined) throw new Error(`${node} is not running`);
    return member;
  }

  get leader(): NodeId | undefined {
    return [...this.#members].find(
      ([, { sequencer }]) => sequencer.status().role === 'leader',
    )?.[0];
  }

  /** If `isBeside`, the client runs in the process of its home, and reads under that node's lease. */
  client(
    home: NodeId = this.nodes[0] as NodeId,
    isBeside = false,
    levelLimit?: number,
  ): ClusterClient {
    const client = new ClusterClient(DEFINITION_KINDS, {
      ...this.identity,
      gateway: `gateway-${this.#clients.length + 1}`,
      incarnation: ++this.#incarnation,
      nodes: this.nodes,
      home,
      levelLimit,
      lanes: this.lanes,
      clock: realClock,
      timers: realTimers,
      random: new SeededRandom(this.#incarnation),
      ...(isBeside && { lease: () => this.#members.get(home)?.leaseBoard.readLeasedIndex() }),
      onFatal: (error) => this.failures.push(error),
    });
    this.#clients.push(client);
    client.start();
    return client;
  }

  async stopAll(): Promise<void> {
    for (const client of this.#clients) client.stop();
    for (const node of Array.from(this.#members.keys())) await this.stop(node);
    await Promise.all([this.lanes.data.close(), this.lanes.control.close()]);
  }

  /** Stops everything, and throws if any part has failed. */
  async end(): Promise<void> {
    await this.stopAll();
    deepStrictEqual(this.failures, []);
  }
}

const PAUSE_MS_MIN = 5;
const PAUSE_MS_MAX = 50;

/**
 * Waits until `condition` is true. Fails with `what` after `timeoutMs`. Polling backs off over
 * time, because it takes CPU from the work that is awaited.
 */
export async function eventually(
  what: string | (() => string),
  condition: () => boolean | Promise<boolean>,
  timeoutMs = 60_000,
  pauseMsMax = PAUSE_MS_MAX,
): Promise<void> {
  const beganMs = performance.now();
  while (!(await condition())) {
    const waitedMs = performance.now() - beganMs;
    if (waitedMs > timeoutMs) {
      throw new Error(`not within ${timeoutMs} ms: ${typeof what === 'string' ? what : what()}`);
    }
    const pauseMs = Math.min(pauseMsMax, Math.max(PAUSE_MS_MIN, waitedMs / 20));
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}
