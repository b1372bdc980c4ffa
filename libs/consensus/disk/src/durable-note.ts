/**
 * The durable note is a file with the sequence number of the last durable log record. Recovery uses
 * it to tell damage from a torn write: an unreadable record at or below that number was damaged.
 *
 * The note is not synced, so it can be written more often than its synced counterpart, the durable
 * mark (`durable-mark.ts`). It survives a killed process in the page cache. After a power cut it
 * may be missing, old or torn; recovery then relies on the mark.
 *
 * A note is written after the sync of its record, so it is never ahead of the log. It is written at
 * most every 20 ms, because it costs half as much as a synced write to the log. Records from the
 * last 20 ms may therefore not be covered.
 *
 *   u64 sequence · u32 CRC-32C of it
 */
import { ByteReader, ByteWriter, crc32c, DecodeError, DiskError } from '@kvstore/std';
import type { Disk, DiskFile, Timer, Timers } from '@kvstore/std';
import { joinPath } from './slot-file.ts';

const DURABLE_NOTE_FILE = 'durable-note';
const NOTE_BYTES = 12;
const PERIOD_MS = 20;

export class DurableNote {
  /** The sequence that was found at open. 0: none. */
  readonly found: number;
  readonly #file: DiskFile | undefined;
  readonly #timers: Timers;
  readonly #onError: (error: unknown) => void;
  #latestSequence = 0;
  #writtenSequence = 0;
  #writing: Promise<void> | undefined;
  /** Throttle timer, started with each write. No other write begins until it fires. */
  #throttle: Timer | undefined;

  private constructor(
    file: DiskFile | undefined,
    found: number,
    timers: Timers,
    onError: (error: unknown) => void,
  ) {
    this.#file = file;
    this.found = found;
    this.#timers = timers;
    this.#onError = onError;
  }

  /** On a full disk there is no note, and the log works without it. */
  static async open(
    disk: Disk,
    directory: string,
    timers: Timers,
    onError: (error: unknown) => void,
  ): Promise<DurableNote> {
    const path = joinPath(directory, DURABLE_NOTE_FILE);
    const exists = (await disk.list(directory)).includes(DURABLE_NOTE_FILE);
    try {
      const file = exists ? await disk.open(path) : await disk.create(path);
      return new DurableNote(file, decodeNote(await file.read(0, NOTE_BYTES)), timers, onError);
    } catch (error) {
      if (error instanceof DiskError && error.code === 'DISK_FULL') {
        return new DurableNote(undefined, 0, timers, onError);
      }
      throw error;
    }
  }

  /**
   * Records that everything up to `sequence` is durable. Returns at once, and only the latest call
   * counts.
   */
  write(sequence: number): void {
    this.#latestSequence = sequence;
    if (this.#throttle === undefined) this.#maybeWrite();
  }

  /**
   * Lowers the note, after the log was truncated below its durable end. Called before any `write`;
   * durable when it resolves.
   */
  async reset(sequence: number): Promise<void> {
    await this.#file?.write(0, encodeNote(sequence));
    await this.#file?.sync();
  }

  async close(): Promise<void> {
    this.#throttle?.cancel();
    await this.#writing;
    await this.#file?.close();
  }

  #maybeWrite(): void {
    if (this.#file === undefined || this.#writing !== undefined) return;
    if (this.#writtenSequence === this.#latestSequence) return;
    this.#throttle = this.#timers.after(PERIOD_MS, () => {
      this.#throttle = undefined;
      this.#maybeWrite();
    });
    this.#writing = this.#write(this.#file, this.#latestSequence);
  }

  async #write(file: DiskFile, sequence: number): Promise<void> {
    try {
      await file.write(0, encodeNote(sequence));
    } catch (error) {
      const isTransient = error instanceof DiskError && error.retryable;
      if (!isTransient) this.#onError(error);
    }
    this.#writtenSequence = sequence;
    this.#writing = undefined;
    if (this.#throttle === undefined) this.#maybeWrite();
  }
}

export function encodeNote(sequence: number): Uint8Array {
  const writer = new ByteWriter(NOTE_BYTES).u64(sequence);
  return writer.u32(crc32c(writer.view())).finish();
}

/** Returns 0 if the note is missing or damaged. */
export function decodeNote(bytes: Uint8Array): number {
  try {
    const reader = new ByteReader(bytes);
    const sequence = reader.u64();
    const checksum = reader.u32();
    reader.end();
    return checksum === crc32c(bytes.subarray(0, 8)) ? sequence : 0;
  } catch (error) {
    if (error instanceof DecodeError) return 0;
    throw error;
  }
}
