/**
 * Values that are uploaded in chunks before their transaction, because together they do not fit in
 * its command.
 *
 * A value of up to 320 KiB is "joined": its chunks are concatenated and stored in the key's record,
 * as if the value had come in the command. So lists, watches and indexes treat it like any other
 * value. A larger value stays in chunks.
 *
 * A command refers to its uploads like this:
 *
 *   once in the command:                       u16 uploads × u64 id
 *   in each operation with an uploaded value:  u64 size · u32 chunk count · u32 CRC-32C
 *
 * From feature level 35 on, one upload may hold many joined values, one after the other. For such a
 * "packed" value, the chunk count is replaced by its offset, with the highest bit set.
 *
 * The nth such operation uses the nth id. The ids are kept apart, because a retried request has new
 * ones. They must stay out of the digest by which the retry is recognized.
 *
 * Invariant: once a transaction is carried out, each of its uploads has become a key's value or is
 * discarded.
 */
import { type ByteReader, type ByteWriter, DecodeError } from '@kvstore/std';
import { PACKED_UPLOADS_LEVEL, TRANSACTION_UPLOADS_LEVEL } from '../feature-level.ts';
import type { NewValue } from '../keys/key-change.ts';
import type { Keyspace } from '../keys/keyspace.ts';
import { RejectCode, type Rejected, rejected } from '../outcomes/outcome.ts';
import type { Chunks } from '../records/stored-record.ts';
import type { Upload } from './upload-table.ts';
import { uploadNotFound } from './uploads.ts';

const INLINE_BYTES_MAX = 320 * 1024;
/** The limit on the total size of the values that are joined for one command. */
export const JOINED_BYTES_MAX = 4 * 1024 * 1024;
/** The bytes that an uploaded value adds to a command. */
export const UPLOADED_BYTES = 24;
const PACKED_BIT = 2 ** 31;

/** A reference to an uploaded value. A put that has this reference has an empty `value`. */
export interface UploadReference {
  readonly chunks: Chunks;
  readonly checksum: number;
  /** Where a packed value begins in its upload. `chunks.bytes` is its size, and `chunks.count` is 0. */
  readonly offset?: number | undefined;
  /** The whole value. Set only in the gateway, which validates it against schemas. */
  readonly whole?: Uint8Array;
}

export function levelOfUploads(all: readonly UploadReference[]): number {
  return all.some(isPacked) ? PACKED_UPLOADS_LEVEL : TRANSACTION_UPLOADS_LEVEL;
}

export function writeUploadIds(writer: ByteWriter, all: readonly UploadReference[]): void {
  writer.u16(all.length);
  for (const { chunks } of all) writer.u64(chunks.upload);
}

export function writeUploaded(
  writer: ByteWriter,
  { chunks, checksum, offset }: UploadReference,
): void {
  writer
    .u64(chunks.bytes)
    .u32(offset === undefined ? chunks.count : PACKED_BIT + offset)
    .u32(checksum);
}

/** Reads the uploads of one command. Throws `DecodeError`. */
export class UploadReader {
  readonly #reader: ByteReader;
  readonly #level: number;
  /** The remaining upload ids, in reverse order. */
  readonly #ids: number[];

  constructor(reader: ByteReader, level: number) {
    this.#level = level;
    this.#reader = reader;
    this.#ids = reader.list(reader.u16(), () => reader.u64()).reverse();
  }

  next(): UploadReference {
    const reader = this.#reader;
    const upload = this.#ids.pop();
    if (upload === undefined) throw new DecodeError('a value without its upload');
    const [bytes, count, checksum] = [reader.u64(), reader.u32(), reader.u32()];
    return this.#level >= PACKED_UPLOADS_LEVEL && count >= PACKED_BIT
      ? { chunks: { upload, bytes, count: 0 }, checksum, offset: count - PACKED_BIT }
      : { chunks: { upload, bytes, count }, checksum };
  }

  end(): void {
    if (this.#ids.length > 0) throw new DecodeError('an upload without its value');
  }
}

/** Returns the rule that the uploads violate, or undefined if they are valid. */
export function invalidUploads(all: readonly UploadReference[]): string | undefined {
  const packed = all.filter(isPacked);
  const packs = Math.min(packed.length, 1);
  if (new Set(all.map(({ chunks }) => chunks.upload)).size !== all.length - packed.length + packs) {
    return 'an upload is the value of one operation';
  }
  if (packed.some((each) => !isJoined(each) || each.chunks.upload !== packed[0]?.chunks.upload))
    return 'packed values have at most 320 KiB each, and share one upload';
  const joined = all.reduce((sum, each) => sum + (isJoined(each) ? each.chunks.bytes : 0), 0);
  if (joined <= JOINED_BYTES_MAX) return undefined;
  return `the values of up to 320 KiB in a transaction have at most ${JOINED_BYTES_MAX} bytes`;
}

function isPacked({ offset }: UploadReference): boolean {
  return offset !== undefined;
}

function isJoined({ chunks }: UploadReference): boolean {
  return chunks.bytes <= INLINE_BYTES_MAX;
}

/** The uploads of one command while it is applied. */
export class UploadedValues {
  readonly #keyspace: Keyspace;
  /** The command's uploads that are staged (stored, but not yet the value of a key), by id. */
  readonly #staged = new Map<number, Upload>();
  /** The ids of the uploads that are too large to join. Their chunks become a key's value. */
  readonly #kept = new Set<number>();
  /** The content of the upload with the packed values, once it is read. */
  #pack: Uint8Array | undefined;

  /** `all` includes the uploads of operations that do not run. */
  constructor(keyspace: Keyspace, namespace: string, all: readonly UploadReference[]) {
    this.#keyspace = keyspace;
    for (const { chunks } of all) {
      const upload = keyspace.uploads.find(namespace, chunks.upload);
      if (upload !== undefined) this.#staged.set(upload.id, upload);
    }
  }

  get staged(): readonly Upload[] {
    return [...this.#staged.values()];
  }

  /**
   * Returns the value that the put will store, without writing to the store. If the value stays in
   * chunks, its upload is added to `#kept`.
   */
  valueOf(content: NewValue, uploaded: UploadReference): NewValue | Rejected {
    const { uploads, revision } = this.#keyspace;
    const { chunks, checksum } = uploaded;
    const upload = this.#staged.get(chunks.upload);
    if (upload === undefined) return uploadNotFound(this.#keyspace);
    if (uploaded.offset !== undefined)
      return this.#packedValue(content, upload, uploaded.offset, chunks.bytes);
    if (upload.chunks !== chunks.count || upload.bytes !== chunks.bytes || chunks.count === 0) {
      const has = `${upload.chunks} chunks with ${upload.bytes} bytes`;
      return rejected(RejectCode.invalidArgument, revision, `the upload has ${has}`);
    }
    // Copy the bytes, because a view of the store is valid only until the next write.
    if (isJoined(uploaded))
      return { ...content, value: uploads.readLeadingBytes(chunks, Infinity).slice() };
    this.#kept.add(upload.id);
    return { ...content, chunks, checksum };
  }

  #packedValue(
    content: NewValue,
    upload: Upload,
    offset: number,
    bytes: number,
  ): NewValue | Rejected {
    const { uploads, revision } = this.#keyspace;
    if (offset + bytes > upload.bytes || upload.bytes > JOINED_BYTES_MAX)
      return rejected(RejectCode.invalidArgument, revision, `the upload has ${upload.bytes} bytes`);
    const chunks = { upload: upload.id, count: upload.chunks, bytes: upload.bytes };
    this.#pack ??= uploads.readLeadingBytes(chunks, Infinity).slice();
    return { ...content, value: this.#pack.subarray(offset, offset + bytes) };
  }

  /**
   * Called when the transaction commits. Completes the uploads that stay in chunks. Discards the
   * others, which were either joined into a record or not used.
   */
  completeOrDiscard(): void {
    const { uploads } = this.#keyspace;
    for (const upload of this.#staged.values()) {
      if (this.#kept.has(upload.id)) uploads.complete(upload);
      else uploads.discard(upload);
    }
  }
}

export function isRejected(value: NewValue | Rejected): value is Rejected {
  return 'code' in value;
}
