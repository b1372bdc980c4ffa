/**
 * The durable note is a file with the sequence number of the last durable log record, as a u64
 * followed by its CRC-32C. Recovery uses that number to tell damage from a torn write: a record at
 * or below the number was written completely, so if it is unreadable, it was damaged later.
 *
 * A second file, the durable mark (`durable-mark.ts`), serves the same purpose. The mark is synced
 * at each write and the note is not, so the note can be written more often. If the process is
 * killed, the note survives in the page cache. After a power cut the note may be missing, old or
 * torn, and recovery relies on the mark.
 *
 * The note names a record only after that record was synced, so it is never ahead of the log. But
 * the note may lag, because it is written at most every 20 ms. Writing it more often would be
 * expensive: even without a sync, each write costs half as much as a synced write to the log.
 *
 * A timer is set only for a sequence number that has to wait, so a lone append needs none.
 */
import { ByteReader, ByteWriter, crc32c, DecodeError, DiskError, isShortage } from '@kvstore/std';
import type { Clock, Disk, DiskFile, Timer, Timers } from '@kvstore/std';
import { joinPath } from './slot-file.ts';

const DURABLE_NOTE_FILE = 'durable-note';
const NOTE_BYTES = 12;
const PERIOD_MS = 20;

interface NoteTime {
  readonly clock: Clock;
  readonly timers: Timers;
}

export class DurableNote {
  /** The sequence number that the file held when it was opened, or 0 if it was missing or damaged. */
  readonly recoveredSequence: number;
  readonly #file: DiskFile | undefined;
  readonly #time: NoteTime;
  readonly #onError: (error: unknown) => void;
  #latestSequence = 0;
  #writtenSequence = 0;
  #writing: Promise<void> | undefined;
  #lastWriteAtMs = Number.NEGATIVE_INFINITY;
  /** Set while the latest sequence number waits for the end of the period. */
  #throttle: Timer | undefined;
  #isClosed = false;

  private constructor(
    file: DiskFile | undefined,
    recoveredSequence: number,
    time: NoteTime,
    onError: (error: unknown) => void,
  ) {
    this.#file = file;
    this.recoveredSequence = recoveredSequence;
    this.#time = time;
    this.#onError = onError;
  }

  /** On a full disk there is no note, and the log works without it. */
  static async open(
    disk: Disk,
    directory: string,
    time: NoteTime,
    onError: (error: unknown) => void,
  ): Promise<DurableNote> {
    const path = joinPath(directory, DURABLE_NOTE_FILE);
    const exists = (await disk.list(directory)).includes(DURABLE_NOTE_FILE);
    try {
      const file = exists ? await disk.open(path) : await disk.create(path);
      return new DurableNote(file, decodeNote(await file.read(0, NOTE_BYTES)), time, onError);
    } catch (error) {
      if (error instanceof DiskError && error.code === 'DISK_FULL') {
        return new DurableNote(undefined, 0, time, onError);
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
   * Lowers the note to `sequence`, after durable records were truncated from the log. May be called
   * only before the first `write`. Unlike `write`, this method syncs the file, so that a power cut
   * cannot bring back a note that is ahead of the log.
   */
  async reset(sequence: number): Promise<void> {
    await this.#file?.write(0, encodeNote(sequence));
    await this.#file?.sync();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#throttle?.cancel();
    await this.#writing;
    await this.#file?.close();
  }

  #maybeWrite(): void {
    if (this.#isClosed || this.#file === undefined || this.#writing !== undefined) return;
    if (this.#writtenSequence === this.#latestSequence) return;
    const file = this.#file;
    const waitMs = this.#lastWriteAtMs + PERIOD_MS - this.#time.clock.monotonicMs();
    if (waitMs <= 0) {
      this.#writing = this.#write(file, this.#latestSequence);
      return;
    }
    this.#throttle = this.#time.timers.after(waitMs, () => {
      this.#throttle = undefined;
      this.#writing = this.#write(file, this.#latestSequence);
    });
  }

  async #write(file: DiskFile, sequence: number): Promise<void> {
    this.#lastWriteAtMs = this.#time.clock.monotonicMs();
    try {
      await file.write(0, encodeNote(sequence));
    } catch (error) {
      if (!isShortage(error)) this.#onError(error);
    }
    // A failed write is not retried, because the note is allowed to lag.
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
