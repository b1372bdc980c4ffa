/** The control plane of a storage process: its identity and its state. */
import { hostname } from 'node:os';
import type {
  DiskFault,
  Hello,
  HelloRequest,
  ProcessWarning,
  StatusRequest,
  StorageMemory,
  StorageStatus,
} from '@kvstore/contract';
import { STORAGE_FEATURES } from '@kvstore/features/storage';
import { controlPattern, type Self } from '@kvstore/nest-kit';
import { DataEncryption } from '@kvstore/process';
import type { Replica } from '@kvstore/replica';
import { Controller, Inject } from '@nestjs/common';
import { MessagePattern, Payload } from '@nestjs/microservices';
import { UsageMonitor } from './capacity/usage-monitor.ts';
import { DISK_FAULT, MEMORY_STATUS, REPLICA, STORAGE_SELF, WARNINGS } from './storage-tokens.ts';

@Controller()
export class StorageController {
  readonly #replica: Replica;
  readonly #self: Self;
  readonly #monitor: UsageMonitor;
  readonly #encryption: DataEncryption;
  readonly #memory: () => StorageMemory;
  readonly #warnings: () => readonly ProcessWarning[];
  readonly #diskFault: () => DiskFault | undefined;

  constructor(
    @Inject(REPLICA) replica: Replica,
    @Inject(STORAGE_SELF) self: Self,
    @Inject(UsageMonitor) monitor: UsageMonitor,
    @Inject(DataEncryption) encryption: DataEncryption,
    @Inject(MEMORY_STATUS) memory: () => StorageMemory,
    @Inject(WARNINGS) warnings: () => readonly ProcessWarning[],
    @Inject(DISK_FAULT) diskFault: () => DiskFault | undefined,
  ) {
    this.#replica = replica;
    this.#self = self;
    this.#monitor = monitor;
    this.#encryption = encryption;
    this.#memory = memory;
    this.#warnings = warnings;
    this.#diskFault = diskFault;
  }

  @MessagePattern(controlPattern('storage', 'hello'))
  hello(@Payload() request: HelloRequest): Hello | undefined {
    return this.#self.hello(request);
  }

  @MessagePattern(controlPattern('storage', 'status'))
  status(@Payload() { timesOf, encryption }: StatusRequest): StorageStatus {
    const replica = this.#replica;
    // A request about encryption or timings gets only the basic status, plus what it asked for. Any
    // other request gets the full status.
    if (encryption !== undefined) {
      return { ...replica.status(), encryption: this.#encryption.handleRequest(encryption) };
    }
    // For tracing, `timesOf` lists the log entries whose timings are requested.
    if (timesOf !== undefined)
      return { ...replica.status(), times: replica.times.getMany(timesOf) };
    const monitor = this.#monitor;
    const replicaStatus = replica.statusWithSessions();
    const diskFault = this.#diskFault();
    const status: StorageStatus = {
      ...replicaStatus,
      // Include the disk fault in `healthy`, because gateways of earlier versions read only that
      // field.
      healthy: replicaStatus.healthy && diskFault === undefined,
      diskFault,
      host: hostname(),
      usage: monitor.usage(),
      memory: this.#memory(),
      warnings: this.#warnings(),
      capacity: monitor.capacity(),
    };
    for (const feature of STORAGE_FEATURES) Object.assign(status, feature.status?.(replica));
    return status;
  }
}
