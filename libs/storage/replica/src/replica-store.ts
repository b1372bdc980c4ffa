/**
 * The storage engine as a replica sees it: an `OrderedStore` that persists the effects of whole log
 * entries, in order. The LSM engine implements this interface, and the `testing` library has an
 * in-memory implementation. Both pass the conformance suite in `testing`.
 *
 * The store also supports its own rebuild. Data that cannot be trusted is fenced, and then
 * replaced: by a snapshot from another storage (`snapshot` there, `receive` here), or by emptying
 * the store (`setAside`) and applying the log again.
 */
import type { LogPosition } from '@kvstore/std';
import type { OrderedStore } from '@kvstore/state-machine';

export interface CacheStatistics {
  readonly bytes: number;
  /** Lookups that were answered from the cache. */
  readonly hits: number;
  readonly misses: number;
}

export interface ReplicaStoreStatistics {
  readonly segments: number;
  readonly segmentBytes: number;
  readonly memtableBytes: number;
  /** The cache of decoded blocks. */
  readonly blockCache: CacheStatistics;
  /** The current size limit of the block cache, in bytes. */
  readonly blockCacheLimit: number;
  /** The cache of block indexes and filters. */
  readonly indexCache: CacheStatistics;
  readonly indexCacheLimit: number;
  /** The size of the indexes and filters that reads have used since the store was opened. */
  readonly indexCacheNeeded: number;
  /** The segments of each level, from level 0 on. */
  readonly levels: readonly { readonly segments: number; readonly bytes: number }[];
  /**
   * Files with large values, which segments refer to. `segments` is the number of files, `bytes`
   * their size on disk, `valueBytes` the uncompressed size of their values, and `neededBytes` the
   * part still referred to.
   */
  readonly valueFiles: {
    readonly segments: number;
    readonly bytes: number;
    readonly valueBytes: number;
    readonly neededBytes: number;
  };
  /** Size of all segments that were flushed since the store was opened. */
  readonly flushedBytes: number;
  /** Compaction totals since the store was opened. */
  readonly compaction: {
    readonly count: number;
    readonly readBytes: number;
    readonly writtenBytes: number;
  };
  /** Whether writers wait for compactions. */
  readonly writeLimit: 'free' | 'slowed' | 'stopped';
  /** The error of a failed compaction that is being retried. */
  readonly compactionError: string | undefined;
  /** The error of a failed flush that is being retried, for example a full disk. */
  readonly flushError: string | undefined;
  /** The number of snapshots of this store that are open for other storages. */
  readonly snapshots: number;
  /** The number of times that all files were compared with their checksums. */
  readonly scrubs: number;
}

/** A snapshot for another storage: files that do not change until it is released. */
export interface StoreSnapshot {
  readonly position: LogPosition;
  /** Describes the files to `ReplicaStore.receive` of the other storage, in the engine's own encoding. */
  readonly manifest: Uint8Array;
  /** Sizes of the files, in the order of the manifest. */
  readonly files: readonly number[];
  /**
   * True after `release`, or after the store's data was replaced. The snapshot can then no longer
   * be read.
   */
  readonly isReleased: boolean;
  /** The result is shorter than `length` only at the end of the file. The caller owns it. */
  read(file: number, offset: number, length: number): Promise<Uint8Array>;
  /** Calling it again has no effect. */
  release(): void;
}

/**
 * A snapshot that is being received from another storage. If the transfer is abandoned, the
 * received pieces stay for a later attempt, until `dropIncoming`.
 */
export interface IncomingSnapshot {
  readonly position: LogPosition;
  /**
   * For each file, `bytes` is the full size, and `received` is the number of bytes that an earlier
   * attempt has already stored.
   */
  readonly files: readonly { readonly bytes: number; readonly received: number }[];
  /**
   * Writes a piece of a file. The pieces must be written in the order of their offsets. The store
   * takes ownership of `bytes`.
   */
  write(file: number, offset: number, bytes: Uint8Array): Promise<void>;
  /**
   * Makes the file durable and verifies it. Resolves to false if it does not match the manifest and
   * must be sent again.
   */
  finish(file: number): Promise<boolean>;
  /**
   * Replaces all data of the store in one step, once every file is finished. Nothing may read or
   * write the store meanwhile. If the promise rejects, the store keeps the durable part of its old
   * data.
   */
  install(): Promise<void>;
}

export interface ReplicaStore extends OrderedStore {
  /** The last entry passed to `endEntry`. Right after opening, it is the last entry in a live segment. */
  readonly applied: LogPosition;
  /** The last entry whose effects survive a crash. */
  readonly durable: LogPosition;
  /** Called whenever a flush has made `durable` grow. */
  onDurable: () => void;
  readonly statistics: ReplicaStoreStatistics;
  /** A counter that changes whenever a read had to go to a file. Checking the counter is cheap. */
  readonly fileReads: number;
  /**
   * Ends the entry at `position` and makes its writes one unit. `logBytes` is the size of its body.
   * May freeze the memtable, which is flushed in the background.
   */
  endEntry(position: LogPosition, logBytes: number): void;
  /** Undoes the writes since the last `endEntry`. The store is `stalled` until the next attempt is due. */
  abortEntry(reason: Error): void;
  /** True while too many frozen memtables wait to be flushed. No entry may be applied meanwhile. */
  readonly stalled: boolean;
  /** True while a failure, such as a full disk, keeps entries from becoming durable. Further writes would stall the store. */
  readonly cannotFlush?: boolean;
  /** Resolves when `stalled` is false. */
  whenWritable(): Promise<void>;
  /** Freezes and flushes all ended entries. Resolves when `durable` has reached them. */
  flush(): Promise<void>;
  /**
   * Why the data must not be served: damage found while opening, or the reason passed to `fence` or
   * `setAside`. Survives restarts until `unfence` is called.
   */
  readonly damage: Error | undefined;
  /** Whether an error of any call means that the stored data is damaged, so that only a rebuild helps. */
  isDamage(error: unknown): boolean;
  /** A snapshot of the durable data. */
  snapshot(): StoreSnapshot;
  /**
   * Begins or resumes receiving a snapshot. Throws `DecodeError` for an invalid manifest, and
   * `KeyUnavailableError` if its files cannot be decrypted here.
   */
  receive(manifest: Uint8Array): Promise<IncomingSnapshot>;
  /** Removes the pieces of snapshots that are not needed any more. */
  dropIncoming(): Promise<void>;
  /**
   * Marks the store as fenced. Resolves when that is durable, so that no later start trusts the
   * data. The data stays in place. When it is later replaced, a copy is kept for an operator to
   * examine.
   */
  fence(why: Error): Promise<void>;
  /** Marks the data as trusted again. Resolves when that is durable. */
  unfence(): Promise<void>;
  /**
   * Fences the store and empties it, which resets it to the start of the log. The old data is moved
   * aside for an operator to examine. Only one such copy is kept per fence: if data was already
   * moved aside since the store was fenced, the current data is deleted instead. Nothing may read
   * or write the store meanwhile.
   */
  setAside(why: Error): Promise<void>;
  /** Flushes, unless the store is fenced, and closes it. */
  close(): Promise<void>;
}
