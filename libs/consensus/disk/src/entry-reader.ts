/**
 * Reads entries back from segment files. Each record is checked again, so corruption since the log
 * was opened causes an error, never a wrong entry.
 */
import type { Disk, LogIndex } from '@kvstore/std';
import type { Entry } from '@kvstore/raft';
import { LogError } from '@kvstore/sequencer';
import type { EntryIndex, Run } from './entry-index.ts';
import type { LogRecord } from './log-record.ts';
import type { LogSegment } from './log-segment.ts';
import { RecordWindow } from './record-window.ts';

/**
 * The bytes to read in addition to the wanted entries. A read starts at the nearest known file
 * offset, which may be about 64 KiB (`SEEK_POINT_SPACING_BYTES`) before the first of them.
 */
const CHUNK_EXTRA_BYTES = 72 << 10;
const CHUNK_BYTES_MAX = 1 << 20;

/**
 * Reads entries `from` to `to`, in order. The first entry is always returned, and `maxBytes` limits
 * the total body size of the others. `entryIndex.removalCount` counts truncations of the log: if it
 * changes during the read, the caller must discard the result. The bodies belong to the caller.
 */
export async function readEntries(
  disk: Disk,
  entryIndex: EntryIndex,
  from: LogIndex,
  to: LogIndex,
  maxBytes: number,
): Promise<EntryCollector> {
  const collected = new EntryCollector(from, maxBytes);
  const { removalCount } = entryIndex;
  while (
    !collected.isFull &&
    collected.nextIndex <= to &&
    entryIndex.removalCount === removalCount
  ) {
    await readRun(disk, entryIndex.locate(collected.nextIndex), to, collected);
  }
  return collected;
}

/** Collects entries until their bodies reach a limit. The first entry always fits. */
export class EntryCollector {
  readonly entries: Entry[] = [];
  nextIndex: LogIndex;
  isFull = false;
  #bytesLeft: number;

  constructor(from: LogIndex, maxBytes: number) {
    this.nextIndex = from;
    this.#bytesLeft = maxBytes;
  }

  get bytesLeft(): number {
    return this.#bytesLeft;
  }

  add(entry: Entry): void {
    if (this.entries.length > 0) {
      if (entry.body.length > this.#bytesLeft) {
        this.isFull = true;
        return;
      }
      this.#bytesLeft -= entry.body.length;
    }
    this.entries.push(entry);
    this.nextIndex = (entry.index + 1) as LogIndex;
  }
}

/**
 * Reads a run: the consecutive records of one file from `start` up to, but not including, entry
 * `endIndex`. Stops earlier after entry `to`, or when `collected` is full.
 *
 * `EntryIndex` knows the file offsets of only some entries, so the run may start before the first
 * wanted entry. Those earlier records are skipped.
 */
async function readRun(
  disk: Disk,
  { start, endIndex, bytesMax }: Run,
  to: LogIndex,
  collected: EntryCollector,
): Promise<void> {
  const { segment } = start;
  const last = Math.min(endIndex - 1, to);
  const chunkBytes = Math.min(bytesMax, CHUNK_BYTES_MAX, CHUNK_EXTRA_BYTES + collected.bytesLeft);
  const file = await disk.open(segment.path);
  try {
    const window = new RecordWindow(file, segment.fingerprint, chunkBytes);
    let { offset } = start;
    for (let index: number = start.index; index <= last && !collected.isFull; index++) {
      // `peek` returns the record if it lies within the chunk that was last read. Otherwise `load`
      // reads from the file.
      const decoded = window.peek(offset) ?? (await window.load(offset));
      if (decoded.kind !== 'record' || decoded.record.entry.index !== index) {
        throw damaged(index, segment, offset);
      }
      if (index >= collected.nextIndex) {
        const entry = decryptedEntryOf(decoded.record, segment);
        if (entry === undefined) throw damaged(index, segment, offset);
        collected.add(entry);
      }
      offset += decoded.record.bytes;
    }
  } finally {
    await file.close();
  }
}

/** The entry as it was appended. Undefined if the record cannot be decrypted. */
export function decryptedEntryOf(
  { entry, sequence }: LogRecord,
  { cipher }: LogSegment,
): Entry | undefined {
  return cipher === undefined ? entry : cipher.decrypt(entry, sequence);
}

function damaged(index: number, { path }: LogSegment, offset: number): LogError {
  return new LogError(
    'LOG_CORRUPT',
    `entry ${index} in ${path} at byte ${offset} can no longer be read: the disk has damaged it`,
  );
}
