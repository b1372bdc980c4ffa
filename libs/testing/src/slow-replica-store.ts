/** A replica store in memory that is as slow as a disk, on the clock of a test. */
import type { LogPosition } from '@kvstore/std';
import { MemoryReplicaStore } from './replica-store-memory.ts';
import type { VirtualTime } from './virtual-time.ts';

export class SlowReplicaStore extends MemoryReplicaStore {
  readonly #time: VirtualTime;
  /** The time taken by each read of the newest version of a key. */
  readMs = 0;
  /** The time taken by each read of a pair by its full key. */
  getMs = 0;
  /** Reads of newest versions that took time. */
  slowReads = 0;
  /** If set, only the first read of a key takes time. */
  cache: Set<string> | undefined;
  /** The time taken by each entry. */
  entryMs = 0;

  constructor(time: VirtualTime) {
    super();
    this.#time = time;
  }

  override get(key: Uint8Array): Uint8Array | undefined {
    this.#time.nowMs += this.getMs;
    return super.get(key);
  }

  override newest(from: Uint8Array, prefixLength: number): Uint8Array | undefined {
    const key = Buffer.from(from.subarray(0, prefixLength)).toString('latin1');
    if (this.cache?.has(key) !== true) {
      this.cache?.add(key);
      this.slowReads += 1;
      this.fileReads += 1;
      this.#time.nowMs += this.readMs;
    }
    return super.newest(from, prefixLength);
  }

  override endEntry(position: LogPosition, logBytes: number): void {
    this.#time.nowMs += this.entryMs;
    super.endEntry(position, logBytes);
  }
}
