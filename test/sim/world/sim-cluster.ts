/**
 * The processes of a simulated cluster, and what is left of them when they die: consensus and
 * storage of every node, and gateways. A node's two processes die alone or, in a power cut,
 * together.
 */
import type { ClusterClient } from '@kvstore/cluster-client';
import { type Lanes, LeaseBoard, type MemberRequest } from '@kvstore/contract';
import type { LogBase } from '@kvstore/raft';
import { assert, type LogIndex, type NodeId, nodeId } from '@kvstore/std';
import type { Sequencer, SequencerNotice, StartStore } from '@kvstore/sequencer';
import type { MemoryDisk, UnsyncedFate } from '@kvstore/testing';
import { startConsensus } from './consensus-process.ts';
import { Dice } from './dice.ts';
import { type FaultAtlas, FaultClass } from './faults/fault-atlas.ts';
import { startOldMember } from './faults/old-member.ts';
import { startGateway } from './gateway-process.ts';
import type { Scheduler } from './scheduler.ts';
import { SimDisk } from './sim-disk.ts';
import { SimNetwork } from './sim-network.ts';
import type { SimOptions } from './sim-options.ts';
import {
  MachineClock,
  type ProcessRole,
  sharedClockOf,
  SimProcess,
  wallMsOf,
} from './sim-process.ts';
import { SimStorageFiles, type StorageCopy } from './sim-storage-files.ts';
import { startStorage, type StorageProcess } from './storage-process.ts';
import type { ClusterWitness } from './witness.ts';

/** Short, because a seed lasts some seconds only. */
const COMPARISON_REST_MS = 200;

export interface SimNode {
  readonly id: NodeId;
  readonly disk: SimDisk;
  readonly files: SimStorageFiles;
  /** Outlives the consensus, as the memory of a process outlives one of its threads. */
  readonly leaseBoard: LeaseBoard;
  /** The gateway in the consensus process. Exists only in seeds with lease reads. */
  readonly gateway: SimGateway | undefined;
  consensus: SimProcess | undefined;
  /** Undefined while the process recovers. */
  sequencer: Sequencer | undefined;
  storage: SimProcess | undefined;
  replica: StorageProcess | undefined;
  /** Whether the node has taken part, so that its files must exist. */
  established: boolean;
  /** Whether the node's files were damaged on purpose, so that it may refuse to start permanently. */
  damaged: boolean;
  /** The index that the node's storage held before a rollback. Logs may have been cut on that basis. */
  storedBefore: number;
  /** Undefined before the first start, and in seeds in which members do not announce their starts. */
  starts: StartStore | undefined;
}

/** A copy of a node's disk, taken while its processes are dead. */
export interface DiskCopy {
  readonly disk: MemoryDisk;
  readonly files: StorageCopy;
}

export interface SimGateway {
  readonly name: string;
  process: SimProcess | undefined;
  client: ClusterClient | undefined;
}

export interface WallRange {
  readonly earliest: number;
  readonly latest: number;
}

export class SimCluster {
  readonly network: SimNetwork;
  readonly nodes: readonly SimNode[];
  readonly gateways: readonly SimGateway[];
  readonly clocks = new Map<string, MachineClock>();
  readonly #scheduler: Scheduler;
  readonly #options: SimOptions;
  readonly #atlas: FaultAtlas;
  readonly #witness: ClusterWitness;
  readonly #dice: Dice;
  #incarnation = 0;
  /** Which nodes remember a start, by its token. */
  readonly #remembered = new Map<string, Set<NodeId>>();
  /** True until a leader reports that clocks jump too often for it to follow. */
  followsClocks = true;
  /** Called when the log of a node is about to be cut. */
  onCut: (node: SimNode) => void = () => undefined;
  /** Called when a node was elected, before it has sent anything. */
  onElected: (node: SimNode) => void = () => undefined;
  /** Called when a process stopped by itself. */
  onStopped: (process: SimProcess) => void = () => undefined;

  constructor(
    scheduler: Scheduler,
    options: SimOptions,
    atlas: FaultAtlas,
    witness: ClusterWitness,
  ) {
    const { seed } = options;
    this.#scheduler = scheduler;
    this.#options = options;
    this.#atlas = atlas;
    this.#witness = witness;
    this.#dice = new Dice(seed, 'cluster');
    this.network = new SimNetwork(scheduler, new Dice(seed, 'network'), atlas);
    const { founders, spares } = options;
    this.nodes = Array.from({ length: founders + spares }, (_, i) => ({
      id: nodeId(`n${i + 1}`),
      leaseBoard: new LeaseBoard(sharedClockOf(scheduler, this.clockOf(`n${i + 1}`))),
      gateway: options.leaseReads
        ? { name: `n${i + 1}`, process: undefined, client: undefined }
        : undefined,
      disk: new SimDisk(scheduler, new Dice(seed, `disk-${i}`), atlas),
      files: new SimStorageFiles(scheduler, new Dice(seed, `files-${i}`), atlas),
      consensus: undefined,
      sequencer: undefined,
      storage: undefined,
      replica: undefined,
      established: false,
      damaged: false,
      storedBefore: 0,
      starts: undefined,
    }));
    for (const { disk } of this.nodes) {
      disk.onSyncFailed = (process) => witness.syncFailed(process);
    }
    this.gateways = Array.from({ length: options.gateways }, (_, i) => ({
      name: `g${i + 1}`,
      process: undefined,
      client: undefined,
    }));
  }

  get nodeIds(): readonly NodeId[] {
    return this.nodes.map(({ id }) => id);
  }

  nodeOf(id: NodeId): SimNode {
    const node = this.nodes.find((each) => each.id === id);
    assert(node !== undefined, `no such node: ${id}`);
    return node;
  }

  get founders(): readonly NodeId[] {
    return this.nodeIds.slice(0, this.#options.founders);
  }

  /** The voters of the founding configuration. Empty for a node that has yet to be admitted. */
  votersAtStart(node: NodeId): readonly NodeId[] {
    return this.founders.includes(node) ? this.founders : [];
  }

  /** Machines that can be cut off from each other. */
  get machines(): readonly string[] {
    return [...this.nodeIds, ...this.gateways.map(({ name }) => name)];
  }

  /** Reports a failure that belongs to no process. */
  fail(error: unknown): void {
    this.#scheduler.fail(error);
  }

  startAll(): void {
    for (const node of this.nodes) {
      this.startConsensus(node);
      this.startStorage(node);
    }
    for (const gateway of this.gateways) this.startGateway(gateway);
    for (const { gateway } of this.nodes) if (gateway !== undefined) this.startGateway(gateway);
    if (this.#options.oldMember) {
      const { lanes } = this.#spawn('consensus', 'old');
      startOldMember(this.#dice.pick(this.founders), lanes, this.#atlas);
    }
  }

  clockOf(machine: string): MachineClock {
    const known = this.clocks.get(machine);
    if (known !== undefined) return known;
    const clock = new MachineClock();
    this.clocks.set(machine, clock);
    return clock;
  }

  /**
   * The range of the nodes' wall clocks, ignoring far-off ones: from the slowest clock now to the
   * fastest at its highest offset so far.
   */
  get wallRangeMs(): WallRange {
    const clocks = this.nodeIds.map((id) => this.clockOf(id)).filter(({ isFarOff }) => !isFarOff);
    const { nowMs } = this.#scheduler;
    return {
      earliest: wallMsOf(nowMs, Math.min(...clocks.map((clock) => clock.wallOffsetMs))),
      latest: wallMsOf(nowMs, Math.max(...clocks.map((clock) => clock.highestOffsetMs))),
    };
  }

  startConsensus(node: SimNode): void {
    if (node.consensus?.isAlive === true) return;
    const { process, lanes } = this.#spawn('consensus', node.id);
    node.consensus = process;
    node.sequencer = undefined;
    const witness = this.#witness.consensusStarting(node.id, (entry) => {
      return node.disk.holdsDurably(entry);
    });
    const tellCut = (base: LogBase): void => {
      witness.cut(base);
      this.onCut(node);
    };
    startConsensus({
      process,
      lanes,
      node: node.id,
      voters: this.votersAtStart(node.id),
      disk: node.disk,
      seed: this.#dice.below(2 ** 32),
      segmentBytes: this.#options.segmentBytes,
      config: this.#options.sequencer,
      mustExist: node.established,
      tellsStarts: this.#options.rewinds,
      leaseBoard: node.leaseBoard,
      storageLanes: this.#options.ownStorages ? this.network.storageLanesOf(process) : undefined,
      onRemembered: (by, token) => {
        this.#remembered.set(token, (this.#remembered.get(token) ?? new Set()).add(by));
      },
      onStarts: (starts) => {
        node.starts = starts;
      },
      witness: { ...witness, cut: tellCut },
      onFatal: (error) => this.#stopped(process, error),
      onNotice: (notice: SequencerNotice) => {
        this.#witness.notice(node.id, notice.kind);
        if (notice.kind === 'leads') this.onElected(node);
        if (notice.kind === 'clocks-ahead' && !notice.isFollowed) this.followsClocks = false;
      },
    }).then(
      (sequencer) => {
        if (!process.isAlive) return;
        node.sequencer = sequencer;
        node.established = true;
        this.#witness.consensusStarted(node.id, sequencer);
      },
      (error: unknown) => this.#stopped(process, error),
    );
  }

  startStorage(node: SimNode): void {
    if (node.storage?.isAlive === true) return;
    const { process, lanes } = this.#spawn('storage', node.id);
    node.storage = process;
    node.replica = undefined;
    this.#witness.storageStarting(node.id, node.files.durable);
    startStorage({
      process,
      lanes,
      node: node.id,
      nodes: this.nodeIds,
      files: node.files,
      memtableBytes: this.#options.memtableBytes,
      numMemtables: this.#options.numMemtables,
      isDeep: this.#options.shortHistory,
      comparisonRestMs: this.#options.comparisons ? COMPARISON_REST_MS : Infinity,
      onDiffering: () => this.#witness.storageDiffers(node.id),
      onApplied: (store) => this.#witness.applied(node.id, store),
      onReplaced: (store, installed) => {
        if (installed) this.#atlas.count(FaultClass.snapshotInstalled);
        this.#witness.storageStarting(node.id, store.applied);
        if (installed) this.#witness.storageStarted(node.id, store);
      },
      onFatal: (error) => this.#stopped(process, error),
    }).then(
      (replica) => {
        if (!process.isAlive) return;
        node.replica = replica;
        this.#witness.storageStarted(node.id, replica.store);
      },
      (error: unknown) => this.#stopped(process, error),
    );
  }

  startGateway(gateway: SimGateway): void {
    if (gateway.process?.isAlive === true) return;
    const { process, lanes } = this.#spawn('gateway', gateway.name);
    gateway.process = process;
    const beside = this.nodes.find((node) => node.gateway === gateway);
    gateway.client = startGateway({
      process,
      lanes,
      nodes: this.nodeIds,
      home: beside?.id ?? this.#dice.pick(this.nodeIds),
      seed: this.#dice.below(2 ** 32),
      isBusy: this.#options.busyGateways,
      segmentBytes: this.#options.segmentBytes,
      holdsLevel: this.#options.heldLevel,
      onLinearizableGet: () => this.#witness.linearizableGet(process),
      lease: beside && (() => this.#readLease(beside)),
      onFatal: (error) => this.#stopped(process, error),
    });
  }

  #readLease({ id, leaseBoard }: SimNode): LogIndex | undefined {
    const index = leaseBoard.readLeasedIndex();
    if (index !== undefined) this.#witness.leaseRead(id, index);
    return index;
  }

  /** Pauses everything on a node's machine, including its monotonic clock. */
  suspend({ id, consensus, storage, gateway }: SimNode, forUs: number): void {
    const { nowUs } = this.#scheduler;
    this.clockOf(id).suspend(nowUs, forUs);
    for (const process of [consensus, storage, gateway?.process]) {
      process?.pauseUntil(nowUs + forUs);
    }
  }

  /**
   * Delivers a request directly to the consensus of `node`, whether or not it leads. The answer is
   * ignored.
   */
  askMember(node: SimNode, request: MemberRequest, waitMs: number): void {
    const { consensus } = node;
    this.#scheduler.schedule(0, consensus, () => {
      if (consensus === undefined) return;
      consensus.membersAskedMs = consensus.clock.monotonicMs();
      const asked = node.sequencer?.handleMemberRequest({ request, waitMs });
      asked?.catch((error: unknown) => this.fail(error));
    });
  }

  /** Whether an older copy of this disk would be recognised, whichever node answers. */
  isStartKnown({ id, starts }: SimNode): boolean {
    const known = starts && this.#remembered.get(starts.ownStart.mark.token);
    return this.nodes.every((other) => other.id === id || known?.has(other.id) === true);
  }

  /** Requires that both processes of the node are dead. */
  putBack(node: SimNode, copy: DiskCopy): void {
    node.storedBefore = Math.max(node.storedBefore, node.files.durable.index);
    node.disk.putBack(copy.disk);
    node.files.putBack(copy.files);
    this.#witness.rewound(node.id);
  }

  /** Records that bits in the node's files were flipped. */
  rotted(node: SimNode): void {
    node.damaged = true;
    this.#witness.rotted(node.id);
  }

  /** Kills the process like SIGKILL, so the page cache survives. */
  kill(process: SimProcess): void {
    if (!process.isAlive) return;
    process.kill();
    this.network.hungUp(process);
    this.#buried(process);
    const node = this.nodes.find(({ id }) => id === process.machine);
    if (node === undefined) return;
    if (process.role === 'consensus') node.disk.killed();
    else node.files.died();
  }

  /** The bus notices only later that the node's connections are gone. */
  losePower(node: SimNode, unsynced: UnsyncedFate): void {
    for (const process of [node.consensus, node.storage]) {
      if (process?.isAlive !== true) continue;
      process.kill();
      this.#buried(process);
      this.#scheduler.schedule(1_000_000, undefined, () => this.network.hungUp(process));
    }
    node.disk.powerLost(this.#dice.random, unsynced);
    node.files.died();
  }

  fillDisk({ id, disk }: SimNode, bytesLeft: number): void {
    disk.setSpace(bytesLeft);
    this.#witness.diskFilled(id);
  }

  freeDisk({ id, disk }: SimNode): void {
    disk.setSpace(Number.POSITIVE_INFINITY);
    this.#witness.diskFreed(id);
  }

  #buried(process: SimProcess): void {
    this.#witness.died(process);
    const node = this.nodes.find(({ id }) => id === process.machine);
    if (node !== undefined && process.role === 'consensus') node.sequencer = undefined;
    if (node !== undefined && process.role === 'storage') node.replica = undefined;
    for (const gateway of this.gateways) {
      if (gateway.process === process) gateway.client = undefined;
    }
  }

  #spawn(
    role: ProcessRole,
    machine: string,
  ): { readonly process: SimProcess; readonly lanes: Lanes } {
    const clock = this.clockOf(machine);
    const process = new SimProcess(this.#scheduler, role, machine, ++this.#incarnation, clock);
    process.pauseUntil(clock.suspendedUntilUs);
    const lanes = this.network.connect(process);
    this.#witness.spawned(process);
    return { process, lanes };
  }

  #stopped(process: SimProcess, error: unknown): void {
    if (!process.isAlive) return;
    this.#witness.stopped(process, error);
    this.kill(process);
    this.onStopped(process);
  }
}
