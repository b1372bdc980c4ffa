/** Where backups are kept: objects by path, in a folder or in S3. */
import type { BackupError } from '../backup-error.ts';

export interface StoredObject {
  readonly path: string;
  readonly bytes: number;
}

export interface FolderFacts {
  /** Identifies the directory. Differs for another directory at the same path, and on another machine. */
  readonly identity: string;
  /** True if the subdirectory named in the call of `folderFacts` exists and is empty. */
  readonly hasEmptyChild: boolean;
}

export interface BackupTarget {
  /** For messages: the folder, or `s3://bucket/prefix`. */
  readonly name: string;
  /** The error to report while a call to the target hangs. Only a `MonitoredTarget` sets it. */
  readonly stall?: BackupError | undefined;
  /**
   * Creates or replaces an object atomically. `path` has segments of letters, digits, `.`, `-` and
   * `_`, none of which begins with `.`. `bytes` is the approximate size.
   */
  put(path: string, parts: AsyncIterable<Uint8Array>, bytes?: number): Promise<void>;
  /**
   * Reads an object from `offset`. The stream throws `BackupError`, including NOT_FOUND. Each part
   * may be read into `buffer`, overwriting the previous part.
   */
  get(path: string, offset?: number, buffer?: Uint8Array): AsyncIterable<Uint8Array>;
  /** All objects whose path begins with `prefix` and sorts after `after`, in the order of their paths. */
  list(prefix: string, after?: string): AsyncIterable<StoredObject>;
  /** No error if there is no such object. */
  remove(path: string): Promise<void>;
  /**
   * Describes the target's folder and its subdirectory `child`. This method is absent if the target
   * is not a folder.
   */
  readonly folderFacts?: ((child: string) => Promise<FolderFacts>) | undefined;
  close(): Promise<void>;
}
