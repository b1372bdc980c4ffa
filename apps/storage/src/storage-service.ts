/**
 * The life cycle of a storage, which is the same in every layout. The layout calls `monitor`,
 * `claimName` and `start` in the order that it needs. Each registers its own shutdown steps.
 */
import { type Bus, type FrameCodec, SenderRole, Subjects } from '@kvstore/contract';
import type { MetricRegistry } from '@kvstore/metrics';
import { claimName, Self } from '@kvstore/nest-kit';
import {
  type DiskMonitorOptions,
  monitorDisk,
  monitorFrames,
  type NodeContext,
  processWarnings,
  type ServiceStart,
} from '@kvstore/process';
import type { Replica } from '@kvstore/replica';
import type { StorageSpace } from './capacity/storage-space.ts';
import { memoryStatus, observeMemory } from './memory-status.ts';
import { stopReplica } from './stop-replica.ts';
import { observeStorage } from './storage-metrics.ts';

const ROLE = SenderRole.storage;

interface StorageParts {
  readonly context: NodeContext;
  readonly replica: Replica;
  readonly space: StorageSpace;
  readonly metrics: MetricRegistry;
  readonly controlFrames: FrameCodec;
}

export class StorageService {
  readonly replica: Replica;
  readonly space: StorageSpace;
  readonly self: Self;
  readonly memoryStatus = () => memoryStatus(this.#start.memory, this.replica.storeStatistics);
  readonly warnings = () => processWarnings(this.#start.log, this.#parts.context.keyring);
  readonly diskFault = () => this.#parts.context.probe?.fault;
  readonly #start: ServiceStart;
  readonly #parts: StorageParts;

  constructor(start: ServiceStart, parts: StorageParts) {
    this.replica = parts.replica;
    this.space = parts.space;
    this.self = new Self(ROLE, parts.context.node);
    this.#start = start;
    this.#parts = parts;
  }

  /**
   * Registers the metrics, and monitors the disk and refused frames. `writers` are the other
   * components of this thread that write to the same disk.
   */
  monitor(shared: Partial<Pick<DiskMonitorOptions, 'health' | 'writers'>> = {}): void {
    const { log, shutdown } = this.#start;
    const { context, replica, space, metrics, controlFrames } = this.#parts;
    const { group, dataPath: path, probe } = context;
    observeMemory(metrics, this.memoryStatus, { group });
    observeStorage(metrics, replica, group);
    const writers = [...(shared.writers ?? []), () => replica.status().flushError];
    monitorDisk({ ...shared, path, probe, space: space.gauge, writers, metrics, log, shutdown });
    const codecs = [replica.frames, controlFrames];
    monitorFrames({ codecs, metrics, part: ROLE, labels: { group }, log, shutdown });
  }

  /** Throws `StartError` if another storage on `bus` runs under this node's name. */
  claimName(bus: Bus): Promise<void> {
    const { context, controlFrames } = this.#parts;
    return claimName(bus, controlFrames, new Subjects(context.cluster, context.group), this.self);
  }

  start(): void {
    const { log, shutdown } = this.#start;
    this.replica.start();
    shutdown.add(ROLE, () => stopReplica(this.replica, log));
    shutdown.add('disk space', async () => this.#parts.space.gauge.stop());
  }
}
