/**
 * The port to the file system for everything durable (log, term and vote, segments). Paths are
 * relative to the root of the data directory and use `/`. Contents are durable after
 * `DiskFile.sync` or `writeDurably`, names after `Disk.syncDirectory`.
 *
 * Bytes that are passed to `write` belong to the call until it resolves. Bytes from `read` belong
 * to the caller.
 */
export interface Disk {
  /**
   * Opens an existing file for reading and writing. Rejects with `DiskError` NOT_FOUND if it does
   * not exist.
   */
  open(path: string): Promise<DiskFile>;
  /** Creates an empty file for reading and writing. Rejects with `DiskError` EXISTS if it exists. */
  create(path: string): Promise<DiskFile>;
  /** Replaces `to` atomically. Durable after `syncDirectory` of both directories. */
  rename(from: string, to: string): Promise<void>;
  unlink(path: string): Promise<void>;
  /** Makes created, renamed and unlinked names in `directory` durable. */
  syncDirectory(directory: string): Promise<void>;
  /** Until the result is closed, `syncDirectory` of `directory` needs no free file descriptor. */
  holdDirectory?(directory: string): Promise<Pick<DiskFile, 'close'> | undefined>;
  /** Names in a directory, sorted. Empty if it does not exist. */
  list(directory: string): Promise<readonly string[]>;
  /** Creates a directory and its parents durably. No effect if it exists. */
  makeDirectory(directory: string): Promise<void>;
}

export interface DiskFile {
  readonly path: string;
  size(): Promise<number>;
  /** Up to `length` bytes from `offset`. Fewer only at the end of the file. */
  read(offset: number, length: number): Promise<Uint8Array>;
  /** Writes all bytes or fails. A failed write may have written a part. */
  write(offset: number, bytes: Uint8Array): Promise<void>;
  /** Writes the bytes and makes them durable in one call. Fails like `write` or `sync`. */
  writeDurably(offset: number, bytes: Uint8Array): Promise<void>;
  truncate(length: number): Promise<void>;
  /**
   * Makes contents and size durable (fdatasync).
   *
   * After a `retryable` `DiskError` (a lack of space or resources), everything written since the
   * last sync counts as lost, even if it can be read, and must be written again before the next
   * sync. After any other error the process must stop.
   */
  sync(): Promise<void>;
  close(): Promise<void>;
}
