/**
 * Decodes the records of one segment file from large chunks. Reading the records in order reads no
 * byte twice, except for a record that crosses the end of a chunk. Memory: one chunk, or one record
 * if that is larger.
 *
 * `scanHeaders` searches the rest of a file after a bad record, where the offsets of records are
 * unknown.
 */
import type { DiskFile } from '@kvstore/std';
import { decodeRecord, findHeader, RECORD_ALIGNMENT } from './log-record.ts';
import type { DecodedRecord, RecordHeader } from './log-record.ts';

export class RecordWindow {
  readonly #file: DiskFile;
  /** The checksum of the segment's header, which is the seed for the checksums of its records. */
  readonly #fingerprint: number;
  readonly #chunkBytes: number;
  #chunk: Uint8Array = new Uint8Array(0);
  #chunkOffset = 0;

  constructor(file: DiskFile, fingerprint: number, chunkBytes: number) {
    this.#file = file;
    this.#fingerprint = fingerprint;
    this.#chunkBytes = chunkBytes;
  }

  /**
   * Returns the record at `offset` if the current chunk holds all of it. Otherwise returns
   * undefined, and the caller must use `load`. Never returns 'incomplete'.
   */
  peek(offset: number): DecodedRecord | undefined {
    if (offset < this.#chunkOffset || offset > this.#chunkOffset + this.#chunk.length)
      return undefined;
    const decoded = decodeRecord(this.#chunk, offset - this.#chunkOffset, this.#fingerprint);
    return decoded.kind === 'incomplete' ? undefined : decoded;
  }

  /** The record at `offset`. It is 'bad' if the file ends within it. */
  async load(offset: number): Promise<DecodedRecord> {
    await this.#readChunk(offset, this.#chunkBytes);
    const decoded = decodeRecord(this.#chunk, 0, this.#fingerprint);
    if (decoded.kind !== 'incomplete') return decoded;
    // The record may be larger than a chunk. `decoded.bytes` is the total size that it needs.
    await this.#readChunk(offset, decoded.bytes);
    const whole = decodeRecord(this.#chunk, 0, this.#fingerprint);
    return whole.kind === 'incomplete'
      ? { kind: 'bad', reason: 'the file ends within the record' }
      : whole;
  }

  /**
   * Scans the file for intact record headers from `offset` on, which must be aligned like a record.
   * Calls `visit` for each until it returns true. Returns the offset after the last non-zero byte
   * seen.
   */
  async scanHeaders(
    offset: number,
    visit: (header: RecordHeader, at: number) => boolean,
  ): Promise<number> {
    let usedEnd = offset;
    let at = offset;
    for (;;) {
      await this.#readChunk(at, this.#chunkBytes);
      const bytes = this.#chunk;
      const last = lastNonZeroIndex(bytes);
      if (last >= 0) usedEnd = at + last + 1;
      for (let i = 0; i <= last; i += RECORD_ALIGNMENT) {
        const header = findHeader(bytes, i, this.#fingerprint);
        if (header !== undefined && visit(header, at + i)) return usedEnd;
      }
      if (bytes.length < this.#chunkBytes) return usedEnd;
      // Chunks overlap, because a header may cross the end of the chunk.
      at += bytes.length - OVERLAP_BYTES;
    }
  }

  async #readChunk(offset: number, length: number): Promise<void> {
    this.#chunk = await this.#file.read(offset, length);
    this.#chunkOffset = offset;
  }
}

const OVERLAP_BYTES = 64;

function lastNonZeroIndex(bytes: Uint8Array): number {
  let last = bytes.length - 1;
  while (last >= 0 && bytes[last] === 0) last--;
  return last;
}
