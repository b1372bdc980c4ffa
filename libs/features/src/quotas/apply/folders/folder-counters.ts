/**
 * The stored usage of each folder. Nothing is kept in memory, so the number of folders has no limit.
 *
 * Invariants
 *   1. A folder has a counter exactly while its usage is not 0.
 *   2. The counters of a deleted quota are all removed, in steps of bounded size.
 */
import {
  type FolderUsage,
  type OrderedStore,
  PAIR_WORK,
  readFolderUsage,
  readU64,
  Space,
  System,
  systemKey,
  type WorkMeter,
  writeFolderUsage,
} from '@kvstore/state-machine';
import { assert, ByteReader, ByteWriter } from '@kvstore/std';
import type { FolderQuota } from './folder-quota.ts';

export const NO_USAGE: FolderUsage = { keys: 0, bytes: 0, uploadBytes: 0 };

/** This limit must never change: all replicas have to take the same steps. */
const REMOVED_PER_STEP_MAX = 1_000;
const DROPPED = {
  from: droppedKey(0),
  to: Uint8Array.of(Space.system, System.droppedFolderUsage + 1),
} as const;

export class FolderCounters {
  readonly #store: OrderedStore;
  readonly #work: WorkMeter;
  /** Maps the id of each deleted quota to the store key of its next counter to remove. */
  readonly #dropCursors = new Map<number, Uint8Array>();

  constructor(store: OrderedStore, work: WorkMeter) {
    this.#store = store;
    this.#work = work;
    for (const { key, value } of store.scan(DROPPED)) {
      // In the store key, the id follows a prefix of two bytes.
      this.#dropCursors.set(readU64(key, 2), new Uint8Array(value));
    }
  }

  usageOf(quota: FolderQuota, folder: Uint8Array): FolderUsage {
    return this.#read(counterKey(quota, folder));
  }

  /** Adds differences, which may be negative. */
  add(quota: FolderQuota, folder: Uint8Array, change: Partial<FolderUsage>): void {
    const { keys = 0, bytes = 0, uploadBytes = 0 } = change;
    if (keys === 0 && bytes === 0 && uploadBytes === 0) return;
    const key = counterKey(quota, folder);
    const before = this.#read(key);
    const usage = {
      keys: before.keys + keys,
      bytes: before.bytes + bytes,
      uploadBytes: before.uploadBytes + uploadBytes,
    };
    assert(
      Math.min(usage.keys, usage.bytes, usage.uploadBytes) >= 0,
      'the usage of a folder must not be negative',
    );
    this.#work.spend(PAIR_WORK + folder.length);
    if (usage.keys + usage.bytes + usage.uploadBytes === 0) return this.#store.delete(key);
    const writer = new ByteWriter(24);
    writeFolderUsage(writer, usage);
    this.#store.put(key, writer.finish());
  }

  /** Schedules the removal of all counters of a quota. */
  drop({ id }: FolderQuota): void {
    this.#recordDropProgress(id, systemKey(System.folderUsage, id));
  }

  get isDropping(): boolean {
    return this.#dropCursors.size > 0;
  }

  /** Removes some counters of the deleted quota with the lowest id, which is the same on every replica. */
  runDropStep(): void {
    if (!this.isDropping) return;
    const id = [...this.#dropCursors.keys()].reduce((lowest, each) => Math.min(lowest, each));
    const from = this.#dropCursors.get(id) as Uint8Array;
    const keys: Uint8Array[] = [];
    let next: Uint8Array | undefined;
    for (const { key } of this.#store.scan({ from, to: systemKey(System.folderUsage, id + 1) })) {
      if (keys.length === REMOVED_PER_STEP_MAX) {
        next = new Uint8Array(key);
        break;
      }
      keys.push(new Uint8Array(key));
    }
    for (const key of keys) {
      this.#store.delete(key);
      this.#work.spend(PAIR_WORK + key.length);
    }
    this.#recordDropProgress(id, next);
  }

  #recordDropProgress(id: number, cursor: Uint8Array | undefined): void {
    if (cursor === undefined) {
      this.#dropCursors.delete(id);
      this.#store.delete(droppedKey(id));
    } else {
      this.#dropCursors.set(id, cursor);
      this.#store.put(droppedKey(id), cursor);
    }
  }

  #read(key: Uint8Array): FolderUsage {
    const stored = this.#store.get(key);
    return stored === undefined ? NO_USAGE : readFolderUsage(new ByteReader(stored));
  }
}

/** The quota's id stands for its prefix, so the store key has only the rest of the folder. */
function counterKey({ id, prefixBytes }: FolderQuota, folder: Uint8Array): Uint8Array {
  const name = folder.subarray(prefixBytes.length);
  const key = systemKey(System.folderUsage, id, name.length);
  key.set(name, key.length - name.length);
  return key;
}

function droppedKey(id: number): Uint8Array {
  return systemKey(System.droppedFolderUsage, id);
}
