/**
 * The layout of a segment file of format 2. The file is a SQLite database, but it is written and
 * read without SQLite: its only row has one blob, in consecutive pages. So every byte of the blob
 * has a file position that can be computed, and one `pread` reads a block.
 *
 *   page 1   SQLite's own header and schema
 *   page 2   the row: its length, zeros, the segment header, a u32 link to page 3
 *   page 3…  a u32 link to the next page (0 on the last page), then data
 *
 * The data consists of the blocks, three "parts" (index, filter, properties), the directory, and
 * zeros to the end of the page. A "place" is an offset within the data, not counting the links.
 *
 * The segment header is: u8 compression, u8 encryption, 32 bytes of salt, 10 zero bytes, u64 place
 * of the directory, u32 number of blocks, u32 CRC-32C of the directory, and u32 CRC-32C of all
 * these fields.
 *
 * The directory has an entry for each block, then for each part: u64 place, u32 stored size, u32
 * uncompressed size, and the LSM engine's u32 checksum of the uncompressed bytes. A block whose two
 * sizes are equal is stored uncompressed.
 *
 * Encryption is 0 (none, and the salt is 0) or 1 (AES-256-GCM, `segment-cipher.ts`). The blocks,
 * the parts and the directory are encrypted one by one, after compression. Each is followed by a
 * tag of 16 bytes, which is not included in the stored size.
 */
import { compressionOf, SegmentPart, type Compression } from '@kvstore/lsm';
import { ByteReader, ByteWriter, crc32c, DecodeError } from '@kvstore/std';

/** SQLite's largest page size, so that few blocks cross a page boundary. */
export const PAGE_BYTES = 65_536;
/** The size of the link to the next page, which is at the beginning of each page from the third on. */
export const LINK_BYTES = 4;
export const PAGE_DATA_BYTES = PAGE_BYTES - LINK_BYTES;
/** The size of the first two pages, which come before the data. */
export const LEADING_PAGES_BYTES = 2 * PAGE_BYTES;

export const HEADER_BYTES = 64;
export const HEADER_AT = LEADING_PAGES_BYTES - LINK_BYTES - HEADER_BYTES;
export const SALT_BYTES = 32;
const RESERVED_BYTES = 10;
const Encryption = { none: 0, aes256Gcm: 1 } as const;
const DIRECTORY_ENTRY_BYTES = 20;
const PARTS: readonly number[] = [SegmentPart.index, SegmentPart.filter, SegmentPart.properties];

export interface SegmentHeader {
  readonly compression: Compression;
  /** Absent if the file is not encrypted. */
  readonly salt?: Uint8Array | undefined;
  readonly directoryAt: number;
  readonly blocks: number;
  readonly directoryChecksum: number;
}

export function encodeHeader(header: SegmentHeader): Uint8Array {
  const writer = new ByteWriter(HEADER_BYTES)
    .u8(header.compression)
    .u8(header.salt === undefined ? Encryption.none : Encryption.aes256Gcm)
    .raw(header.salt ?? new Uint8Array(SALT_BYTES))
    .raw(new Uint8Array(RESERVED_BYTES))
    .u64(header.directoryAt)
    .u32(header.blocks)
    .u32(header.directoryChecksum);
  return writer.u32(crc32c(writer.view())).finish();
}

/** Throws `DecodeError`. */
export function decodeHeader(bytes: Uint8Array): SegmentHeader {
  const reader = new ByteReader(bytes);
  // 2 is the segment format, which determines the allowed compressions.
  const compression = compressionOf(reader.u8(), 2);
  const encryption = reader.u8();
  if (encryption > Encryption.aes256Gcm) throw new DecodeError('unknown encryption');
  const salt = reader.raw(SALT_BYTES);
  reader.raw(RESERVED_BYTES);
  const directoryAt = reader.u64();
  const blocks = reader.u32();
  const directoryChecksum = reader.u32();
  const checksum = crc32c(reader.bytesSince(0));
  if (reader.u32() !== checksum) throw new DecodeError('header checksum mismatch');
  reader.end();
  const header = { compression, directoryAt, blocks, directoryChecksum };
  return encryption === Encryption.none ? header : { ...header, salt };
}

/** Where the bytes of a block or part are. */
export interface DirectoryEntry {
  readonly place: number;
  readonly storedLength: number;
  readonly length: number;
  readonly checksum: number;
}

export function writeDirectoryEntry(directory: ByteWriter, entry: DirectoryEntry): void {
  directory.u64(entry.place).u32(entry.storedLength).u32(entry.length).u32(entry.checksum);
}

export function directoryBytes(blocks: number): number {
  return (blocks + PARTS.length) * DIRECTORY_ENTRY_BYTES;
}

/** The block directory of a segment, kept in memory in its encoded form. */
export class BlockDirectory {
  readonly #blocks: number;
  readonly #entries: DataView;

  constructor(bytes: Uint8Array, blocks: number) {
    this.#blocks = blocks;
    this.#entries = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  block(number: number): DirectoryEntry | undefined {
    return number >= 0 && number < this.#blocks ? this.#entry(number) : undefined;
  }

  part(part: SegmentPart): DirectoryEntry {
    return this.#entry(this.#blocks + PARTS.indexOf(part));
  }

  #entry(number: number): DirectoryEntry {
    const at = number * DIRECTORY_ENTRY_BYTES;
    return {
      place: this.#entries.getUint32(at) * 2 ** 32 + this.#entries.getUint32(at + 4),
      storedLength: this.#entries.getUint32(at + 8),
      length: this.#entries.getUint32(at + 12),
      checksum: this.#entries.getUint32(at + 16),
    };
  }
}
