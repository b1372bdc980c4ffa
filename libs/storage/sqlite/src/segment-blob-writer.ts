/**
 * Builds a segment file of format 2 (`segment-layout.ts`) in memory, as a list of buffers (pieces).
 * Each byte is copied once, and the pieces can be transferred to another thread.
 *
 * The file is a SQLite database with a single row, written by hand. Page 1 holds the schema, and
 * page 2 the start of the row. The segment's data follows in overflow pages, each of which begins
 * with a "link": the number of the next page. The data ends with a "directory" of the blocks'
 * positions.
 *
 * The overflow pages are written front to back. `finish` fills in pages 1 and 2, which depend on
 * the final size. SQLite itself is used only to make an empty database, as their template.
 */
import type { Compression, SegmentPart, SegmentSink } from '@kvstore/lsm';
import { assert, ByteWriter, crc32c } from '@kvstore/std';
import { compress } from './block-codec.ts';
import { openConnection } from './driver.ts';
import type { DutyCycle } from './duty-cycle.ts';
import { DIRECTORY_NUMBER, SegmentCipher } from './segment-cipher.ts';
import {
  directoryBytes,
  encodeHeader,
  LEADING_PAGES_BYTES,
  HEADER_AT,
  HEADER_BYTES,
  LINK_BYTES,
  PAGE_BYTES,
  PAGE_DATA_BYTES,
  writeDirectoryEntry,
} from './segment-layout.ts';
import { SEGMENT_APPLICATION_ID } from './segment-schema.ts';

export type FilePiece = Uint8Array<ArrayBuffer>;

const PIECE_BYTES = 16 * PAGE_BYTES;
/**
 * How many bytes of the row stay in page 2; the rest fills whole overflow pages. The formula is the
 * minimum local payload of SQLite's file format.
 */
const LOCAL_BYTES = Math.floor(((PAGE_BYTES - 12) * 32) / 255) - 23;
/** Offset of the number of pages in the header of SQLite. */
const PAGE_COUNT_AT = 28;
const LEADING_PAGES = LEADING_PAGES_BYTES / PAGE_BYTES;
const FIRST_OVERFLOW_PAGE = 3;
const PAGE_2_AT = PAGE_BYTES;
/** Offsets of the fields at the start of a table leaf page, such as page 2. */
const PAGE_HEADER = { typeAt: 0, rowCountAt: 3, rowAreaOffsetAt: 5, firstRowOffsetAt: 8 } as const;
const TABLE_LEAF_TYPE = 0x0d;
const ROWID = 1;

export class SegmentBlobWriter implements SegmentSink {
  readonly #compression: Compression;
  readonly #dutyCycle: DutyCycle;
  readonly #cipher: SegmentCipher | undefined;
  readonly #pieces: FilePiece[] = [new Uint8Array(PIECE_BYTES)];
  /** The initial capacity is for 2,000 blocks. The writer grows if there are more. */
  readonly #directory = new ByteWriter(directoryBytes(2_000));
  #blockCount = 0;
  /** The number of pages started so far. */
  #pageCount = LEADING_PAGES;
  #usedInLastPiece = LEADING_PAGES_BYTES;
  #storedBytes = 0;

  /**
   * `duty` throttles the writer by pausing it between blocks. With `secret`, the file is encrypted.
   */
  constructor(compression: Compression, duty: DutyCycle, secret: Uint8Array | undefined) {
    this.#compression = compression;
    this.#dutyCycle = duty;
    this.#cipher = secret && new SegmentCipher(secret);
  }

  /** The stored size of the blocks and of the parts (index, filter and properties). */
  get storedBytes(): number {
    return this.#storedBytes;
  }

  addBlock(number: number, bytes: Uint8Array, checksum: number): void {
    assert(number === this.#blockCount, 'blocks must be added in order');
    this.#blockCount += 1;
    this.#add(number, compress(this.#compression, bytes) ?? bytes, bytes.length, checksum);
    this.#dutyCycle.pauseIfDue();
  }

  addPart(part: SegmentPart, bytes: Uint8Array, checksum: number): void {
    this.#add(part, bytes, bytes.length, checksum);
  }

  /** The whole file. Nothing can be added afterwards. */
  finish(): readonly FilePiece[] {
    const plainDirectory = this.#directory.finish();
    assert(
      plainDirectory.length === directoryBytes(this.#blockCount),
      'a segment must have three parts: index, filter and properties',
    );
    const directory = this.#cipher?.encrypt(DIRECTORY_NUMBER, plainDirectory) ?? plainDirectory;
    const header = encodeHeader({
      compression: this.#compression,
      salt: this.#cipher?.salt,
      directoryAt: this.#storedBytes,
      blocks: this.#blockCount,
      directoryChecksum: crc32c(directory),
    });
    this.#append(directory);
    const lastPiece = this.#lastPiece;
    const end = Math.ceil(this.#usedInLastPiece / PAGE_BYTES) * PAGE_BYTES;
    // A link of 0 marks the last page.
    viewOf(lastPiece).setUint32(end - PAGE_BYTES, 0);
    this.#pieces[this.#pieces.length - 1] = lastPiece.subarray(0, end);
    this.#writeFirstTwoPages(header);
    return this.#pieces;
  }

  /**
   * Appends a block or a part, and lists it in the directory. `bytes` may be compressed, and
   * `length` is the size before compression. The directory's `storedLength` excludes the tag that
   * encryption adds.
   */
  #add(number: number, bytes: Uint8Array, length: number, checksum: number): void {
    const place = this.#storedBytes;
    writeDirectoryEntry(this.#directory, { place, storedLength: bytes.length, length, checksum });
    const stored = this.#cipher?.encrypt(number, bytes) ?? bytes;
    this.#append(stored);
    this.#storedBytes += stored.length;
  }

  #append(bytes: Uint8Array): void {
    for (let from = 0; from < bytes.length;) {
      if (this.#usedInLastPiece % PAGE_BYTES === 0) this.#beginPage();
      const room = PAGE_BYTES - (this.#usedInLastPiece % PAGE_BYTES);
      const fitsWhole = from === 0 && bytes.length <= room;
      const fitting = fitsWhole ? bytes : bytes.subarray(from, from + room);
      this.#lastPiece.set(fitting, this.#usedInLastPiece);
      this.#usedInLastPiece += fitting.length;
      from += fitting.length;
    }
  }

  #beginPage(): void {
    if (this.#usedInLastPiece === PIECE_BYTES) {
      this.#pieces.push(new Uint8Array(PIECE_BYTES));
      this.#usedInLastPiece = 0;
    }
    this.#pageCount += 1;
    // Link to the next page in advance. `finish` corrects the link of the last page.
    viewOf(this.#lastPiece).setUint32(this.#usedInLastPiece, this.#pageCount + 1);
    this.#usedInLastPiece += LINK_BYTES;
  }

  get #lastPiece(): FilePiece {
    return this.#pieces[this.#pieces.length - 1] as FilePiece;
  }

  /**
   * Writes the schema to page 1, and the start of the row to the end of page 2:
   *
   *   page header · unused · payload size · rowid · `LOCAL_BYTES` of payload · link to page 3
   *
   * That part of the payload begins with SQLite's record header, and ends with `segmentHeader`.
   */
  #writeFirstTwoPages(segmentHeader: Uint8Array): void {
    const firstPiece = this.#pieces[0] as FilePiece;
    const view = viewOf(firstPiece);
    firstPiece.set(emptyDatabase());
    view.setUint32(PAGE_COUNT_AT, this.#pageCount);
    const overflowPages = this.#pageCount - LEADING_PAGES;
    const payloadBytes = LOCAL_BYTES + overflowPages * PAGE_DATA_BYTES;
    const rowPrefix = [...varint(payloadBytes), ...varint(ROWID)];
    const rowAtInPage = PAGE_BYTES - rowPrefix.length - LOCAL_BYTES - LINK_BYTES;
    view.setUint8(PAGE_2_AT + PAGE_HEADER.typeAt, TABLE_LEAF_TYPE);
    view.setUint16(PAGE_2_AT + PAGE_HEADER.rowCountAt, 1);
    view.setUint16(PAGE_2_AT + PAGE_HEADER.rowAreaOffsetAt, rowAtInPage);
    view.setUint16(PAGE_2_AT + PAGE_HEADER.firstRowOffsetAt, rowAtInPage);
    firstPiece.set([...rowPrefix, ...recordHeader(payloadBytes)], PAGE_2_AT + rowAtInPage);
    firstPiece.set(segmentHeader, HEADER_AT);
    view.setUint32(HEADER_AT + HEADER_BYTES, FIRST_OVERFLOW_PAGE);
  }
}

let cachedEmptyDatabase: Uint8Array | undefined;

/** Two pages: the schema, and a table without rows. */
function emptyDatabase(): Uint8Array {
  if (cachedEmptyDatabase !== undefined) return cachedEmptyDatabase;
  const connection = openConnection(':memory:');
  try {
    connection.exec(`
      PRAGMA page_size = ${PAGE_BYTES};
      PRAGMA journal_mode = OFF;
      PRAGMA application_id = ${SEGMENT_APPLICATION_ID};
      PRAGMA user_version = 2;
      CREATE TABLE segment (id INTEGER PRIMARY KEY, bytes BLOB NOT NULL) STRICT;
    `);
    cachedEmptyDatabase = connection.serialize();
  } finally {
    connection.close();
  }
  assert(
    cachedEmptyDatabase.length === LEADING_PAGES_BYTES,
    'the empty SQLite database must have exactly two pages',
  );
  return cachedEmptyDatabase;
}

/**
 * Returns the SQLite record header for a row of `payloadBytes` bytes. The header holds its own
 * length, then a type code for each column. The id has type 0 (NULL), because SQLite stores it as
 * the rowid instead. A blob of n bytes has type 2n + 12.
 *
 * The two lengths depend on each other: the blob is the payload minus the header, and the header
 * contains the blob's type code as a varint. So header lengths are tried until one fits.
 */
export function recordHeader(payloadBytes: number): readonly number[] {
  for (let length = 3; ; length++) {
    const header = [length, 0, ...varint(2 * (payloadBytes - length) + 12)];
    if (header.length === length) return header;
    assert(length < 12, 'no record header length matches the payload size');
  }
}

/** Encodes a SQLite varint: seven bits per byte, most significant first. */
function varint(value: number): readonly number[] {
  const bytes = [value % 128];
  for (let rest = Math.floor(value / 128); rest > 0; rest = Math.floor(rest / 128)) {
    bytes.unshift((rest % 128) + 128);
  }
  return bytes;
}

function viewOf(piece: FilePiece): DataView {
  return new DataView(piece.buffer);
}
