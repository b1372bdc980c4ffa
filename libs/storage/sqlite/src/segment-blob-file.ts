/**
 * A segment file of format 2, opened for reading (`segment-layout.ts`). The file is a SQLite
 * database with one large blob, and is read without SQLite. Its "directory", the table of block
 * positions, stays in memory while the file is open, so each block takes one `pread`.
 */
import { hash } from 'node:crypto';
import { closeSync, openSync, readSync } from 'node:fs';
import { TAG_BYTES } from '@kvstore/encryption';
import {
  type BlockRoom,
  type ChecksummedBytes,
  type Compression,
  PART_PAGE_BYTES,
  type SegmentMetadata,
  SegmentPart,
  type SegmentSource,
} from '@kvstore/lsm';
import { crc32c, DecodeError } from '@kvstore/std';
import { decompress } from './block-codec.ts';
import type { OpenSegments } from './open-segments.ts';
import { DIRECTORY_NUMBER, SegmentCipher } from './segment-cipher.ts';
import { SegmentHandle, type SegmentPath } from './segment-handle.ts';
import {
  BlockDirectory,
  decodeHeader,
  directoryBytes,
  LEADING_PAGES_BYTES,
  HEADER_AT,
  HEADER_BYTES,
  LINK_BYTES,
  PAGE_BYTES,
  PAGE_DATA_BYTES,
  type DirectoryEntry,
} from './segment-layout.ts';

interface OpenFile {
  readonly descriptor: number;
  readonly compression: Compression;
  readonly directory: BlockDirectory;
  readonly cipher: SegmentCipher | undefined;
}

const DIGEST_BYTES = 16;
/** Takes stored bytes that are decompressed or copied at once. */
const readBuffer = new Uint8Array(64 * 1024);

export class SegmentBlobFile implements SegmentSource {
  readonly #handle: SegmentHandle<OpenFile>;
  /** Size of the file. No read goes beyond it. */
  readonly #fileBytes: number;
  /**
   * An encrypted part has one tag. To authenticate a page alone, the digests of all its encrypted
   * pages are kept, from the first time that the whole part was authenticated.
   */
  readonly #pageDigests = new Map<number, Buffer>();

  /** `secret` is given if the manifest lists the file as encrypted. */
  constructor(
    path: SegmentPath,
    { bytes, blocks }: Pick<SegmentMetadata, 'bytes' | 'blocks'>,
    secret: Uint8Array | undefined,
    openSegments: OpenSegments,
  ) {
    this.#fileBytes = bytes;
    this.#handle = new SegmentHandle(
      path,
      directoryBytes(blocks),
      openSegments,
      () => this.#open(path.path, secret),
      ({ descriptor }) => closeSync(descriptor),
    );
  }

  block(number: number, room?: BlockRoom): ChecksummedBytes | undefined {
    const opened = this.#handle.ensureOpen();
    const stored = opened.directory.block(number);
    return stored && this.#read(opened, stored, 'block', number, room?.(stored.length));
  }

  /** Reads the segment's index, filter or properties. */
  part(part: SegmentPart): ChecksummedBytes {
    const opened = this.#handle.ensureOpen();
    return this.#read(opened, opened.directory.part(part), 'part', part);
  }

  partPage(part: SegmentPart, number: number): Uint8Array | undefined {
    const { descriptor, directory, cipher } = this.#handle.ensureOpen();
    const { place, storedLength, length } = directory.part(part);
    const isCompressed = storedLength !== length;
    if (isCompressed) return undefined;
    const offset = number * PART_PAGE_BYTES;
    const page = this.#handle.runRead(`part ${part}`, () =>
      this.#readData(descriptor, place + offset, Math.min(PART_PAGE_BYTES, length - offset)),
    );
    if (cipher === undefined) return page;
    const known = this.#pageDigests
      .get(part)
      ?.subarray(number * DIGEST_BYTES, (number + 1) * DIGEST_BYTES);
    if (known?.equals(digestOf(page)) !== true) return undefined;
    return cipher.decryptVerified(part, offset, page);
  }

  close(): void {
    this.#handle.close();
  }

  /**
   * Reads, decrypts and decompresses a block or a part. `number` is the block's number or the
   * part's reserved number, and serves as the nonce. `kind` is only for error messages.
   */
  #read(
    opened: OpenFile,
    stored: DirectoryEntry,
    kind: string,
    number: number,
    room?: Uint8Array,
  ): ChecksummedBytes {
    const { descriptor, compression, cipher } = opened;
    const { place, storedLength, length, checksum } = stored;
    // Equal lengths mean that the bytes were stored uncompressed.
    const isCompressed = storedLength !== length;
    const bytes = this.#handle.runRead(`${kind} ${number}`, () => {
      const found =
        cipher === undefined
          ? this.#readData(descriptor, place, storedLength, isCompressed || room !== undefined)
          : this.#decrypt(
              cipher,
              number,
              this.#readData(descriptor, place, storedLength + TAG_BYTES),
            );
      if (isCompressed) return decompress(compression, found, length, room);
      room?.set(found);
      return room ?? found;
    });
    return { bytes, checksum };
  }

  #decrypt(cipher: SegmentCipher, number: number, sealed: Uint8Array): Uint8Array {
    const plain = cipher.decrypt(number, sealed);
    const isPaged = number === SegmentPart.index || number === SegmentPart.filter;
    if (isPaged && !this.#pageDigests.has(number))
      this.#pageDigests.set(number, pageDigestsOf(sealed.subarray(0, plain.length)));
    return plain;
  }

  #open(path: string, secret: Uint8Array | undefined): OpenFile {
    const descriptor = openSync(path, 'r');
    try {
      const header = decodeHeader(this.#readAt(descriptor, HEADER_AT, HEADER_BYTES));
      const { compression, salt, directoryAt, blocks, directoryChecksum } = header;
      // Only an encrypted file has a salt.
      if ((salt === undefined) !== (secret === undefined)) {
        throw new DecodeError('encryption does not match the manifest');
      }
      const cipher = secret && new SegmentCipher(secret, salt);
      const length = directoryBytes(blocks) + (cipher === undefined ? 0 : TAG_BYTES);
      const stored = this.#readData(descriptor, directoryAt, length);
      if (crc32c(stored) !== directoryChecksum)
        throw new DecodeError('directory checksum mismatch');
      const entries = cipher?.decrypt(DIRECTORY_NUMBER, stored) ?? stored;
      return { descriptor, compression, directory: new BlockDirectory(entries, blocks), cipher };
    } catch (error) {
      closeSync(descriptor);
      throw error;
    }
  }

  /**
   * Reads `length` bytes at offset `place` of the segment's data. The data spans SQLite pages, each
   * of which begins with a link to the next. `place` does not count these links, and they are
   * stripped from the result. With `isBrief`, the result is valid only until the next read.
   */
  #readData(descriptor: number, place: number, length: number, isBrief = false): Uint8Array {
    const page = Math.floor(place / PAGE_DATA_BYTES);
    const offsetInPage = place % PAGE_DATA_BYTES;
    const pagesSpanned = Math.ceil((offsetInPage + length) / PAGE_DATA_BYTES);
    const linkCount = Math.max(0, pagesSpanned - 1);
    const pageStart = LEADING_PAGES_BYTES + page * PAGE_BYTES;
    const fileOffset = pageStart + LINK_BYTES + offsetInPage;
    const bytes = this.#readAt(descriptor, fileOffset, length + linkCount * LINK_BYTES, isBrief);
    if (linkCount === 0) return bytes;
    // Move the data of each later page left, over all links before it:
    //   as read: data 0 · link · data 1 · link · data 2
    //   result:  data 0 · data 1 · data 2
    let target = PAGE_DATA_BYTES - offsetInPage;
    for (let linksBefore = 1; linksBefore <= linkCount; linksBefore++) {
      const source = target + linksBefore * LINK_BYTES;
      bytes.copyWithin(target, source, source + PAGE_DATA_BYTES);
      target += PAGE_DATA_BYTES;
    }
    return bytes.subarray(0, length);
  }

  #readAt(descriptor: number, offset: number, length: number, isBrief = false): Uint8Array {
    if (offset + length > this.#fileBytes) throw new DecodeError('beyond the end of the file');
    const isReused = isBrief && length <= readBuffer.length;
    const bytes = isReused ? readBuffer.subarray(0, length) : Buffer.allocUnsafeSlow(length);
    const read = readSync(descriptor, bytes, 0, length, offset);
    if (read < length) throw new DecodeError('the file is truncated');
    return bytes;
  }
}

function pageDigestsOf(bytes: Uint8Array): Buffer {
  const pages = Math.ceil(bytes.length / PART_PAGE_BYTES);
  // Not from Node's pool, of which a small buffer would keep a whole slab alive.
  const digests = Buffer.allocUnsafeSlow(pages * DIGEST_BYTES);
  for (let number = 0; number < pages; number++) {
    const page = bytes.subarray(number * PART_PAGE_BYTES, (number + 1) * PART_PAGE_BYTES);
    digests.set(digestOf(page), number * DIGEST_BYTES);
  }
  return digests;
}

function digestOf(page: Uint8Array): Uint8Array {
  return hash('sha256', page, 'buffer').subarray(0, DIGEST_BYTES);
}
