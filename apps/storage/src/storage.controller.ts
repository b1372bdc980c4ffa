/** The control plane of a storage process: its identity and its state. */
import { hostname } from 'node:os';
import type { Hello, HelloRequest, StatusRequest, StorageStatus } from '@kvstore/contract';
import { STORAGE_FEATURES } from '@kvstore/features/storage';
import { controlPattern } from '@kvstore/nest-kit';
import { DataEncryption } from '@kvstore/process';
import { Controller, Inject } from '@nestjs/common';
import { MessagePattern, Payload } from '@nestjs/microservices';
import { UsageMonitor } from './capacity/usage-monitor.ts';
import { StorageService } from './storage-service.ts';

@Controller()
export class StorageController {
  readonly #storage: StorageService;
  readonly #monitor: UsageMonitor;
  readonly #encryption: DataEncryption;

  constructor(
    @Inject(StorageService) storage: StorageService,
    @Inject(UsageMonitor) monitor: UsageMonitor,
    @Inject(DataEncryption) encryption: DataEncryption,
  ) {
    this.#storage = storage;
    this.#monitor = monitor;
    this.#encryption = encryption;
  }

  @MessagePattern(controlPattern('storage', 'hello'))
  hello(@Payload() request: HelloRequest): Hello | undefined {
    return this.#storage.self.hello(request);
  }

  @MessagePattern(controlPattern('storage', 'status'))
  status(@Payload() { timesOf, encryption, work }: StatusRequest): StorageStatus {
    const { replica, space } = this.#storage;
    if (work !== undefined) space.reportedWork.record(work);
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
    const diskFault = this.#storage.diskFault();
    const status: StorageStatus = {
      ...replicaStatus,
      healthy: replicaStatus.healthy && diskFault === undefined,
      diskFault,
      host: hostname(),
      usage: monitor.usage(),
      memory: this.#storage.memoryStatus(),
      warnings: this.#storage.warnings(),
      historyBytes: space.historyBytes,
      shortDisk: space.gauge.shortDisk,
      disk: space.gauge.room,
      work: space.work,
      lacksRoomForSnapshot: space.lacksRoomForSnapshot,
      capacity: monitor.capacity(),
    };
    for (const feature of STORAGE_FEATURES) Object.assign(status, feature.status?.(replica));
    return status;
  }
}
