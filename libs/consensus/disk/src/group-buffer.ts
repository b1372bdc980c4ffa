/**
 * Collects log records for a group commit: the records of a group are written and synced together.
 * The buffer is reused, so the bytes of a group are valid until `clear`. A record is encrypted
 * once, when it is added, so a write that is retried repeats the same bytes.
 */
import type { Entry } from '@kvstore/raft';
import { CIPHER_OVERHEAD_BYTES } from './log-cipher.ts';
import { encodeRecord, RECORD_BYTES_MAX, RECORD_HEADER_BYTES, recordBytes } from './log-record.ts';
import type { RecordCounters } from './log-record.ts';
import type { LogSegment } from './log-segment.ts';

/** The size limit of a group. The first record of a group may exceed it. */
export const GROUP_BYTES_MAX = 2 << 20;
const INITIAL_BYTES = 64 << 10;

export interface GroupRecord {
  readonly entry: Entry;
  /** Byte offset from the start of the group. */
  readonly offset: number;
  readonly bytes: number;
}

export class GroupBuffer {
  readonly records: GroupRecord[] = [];
  #buffer: Uint8Array = new Uint8Array(INITIAL_BYTES);
  #length = 0;

  get length(): number {
    return this.#length;
  }

  get bytes(): Uint8Array {
    return this.#buffer.subarray(0, this.#length);
  }

  /** Whether a record of this entry still fits below `limitBytes` (the rest of the segment). */
  fits(entry: Entry, segment: LogSegment, limitBytes: number): boolean {
    const end = this.#length + storedBytesOf(segment, entry);
    return end <= limitBytes && (this.#length === 0 || end <= GROUP_BYTES_MAX);
  }

  /**
   * Appends a record for `entry`. `headerFields` are the fields of the record's header that do not come
   * from the entry.
   */
  add(entry: Entry, headerFields: RecordCounters, segment: LogSegment): void {
    const { cipher, fingerprint } = segment;
    const bytes = storedBytesOf(segment, entry);
    this.#reserve(bytes);
    const bodyAt = this.#length + RECORD_HEADER_BYTES;
    // `encrypt` writes the encrypted body straight to its place in the buffer, and returns the
    // entry with that body.
    const stored =
      cipher?.encrypt(entry, headerFields.sequence, this.#buffer.subarray(bodyAt)) ?? entry;
    encodeRecord(this.#buffer, this.#length, stored, headerFields, fingerprint);
    this.records.push({ entry, offset: this.#length, bytes });
    this.#length += bytes;
  }

  clear(): void {
    this.records.length = 0;
    this.#length = 0;
  }

  #reserve(count: number): void {
    const needed = this.#length + count;
    if (needed <= this.#buffer.length) return;
    const limit = GROUP_BYTES_MAX + RECORD_BYTES_MAX;
    const grown = new Uint8Array(Math.max(needed, Math.min(limit, this.#buffer.length * 2)));
    grown.set(this.bytes);
    this.#buffer = grown;
  }
}

function storedBytesOf({ cipher }: LogSegment, { body }: Entry): number {
  return recordBytes(body.length + (cipher === undefined ? 0 : CIPHER_OVERHEAD_BYTES));
}
