/**
 * Values that were uploaded for a transaction, because together they do not fit its command.
 *
 * A value of up to 320 KiB is joined and stored in its record, as if it had come in the command. So lists,
 * watches and indexes treat a value the same however it came. A larger one keeps its chunks.
 *
 *   command:   u16 uploads × u64 upload, before the part that is digested: a retry uploads again
 *   operation: u64 bytes · u32 chunks · u32 CRC-32C. The operations take the uploads in order
 *
 * Invariant: after a transaction that was carried out, none of its uploads is staged.
 */
import { type ByteReader, type ByteWriter, DecodeError } from '@kvstore/std';
import type { NewValue } from './key-change.ts';
import type { Keyspace } from './keyspace.ts';
import { RejectCode, type Rejected, rejected } from './outcome.ts';
import type { Chunks } from './stored-record.ts';
import { chargeOf, type Upload } from './upload-table.ts';
import { uploadNotFound } from './uploads.ts';

const INLINE_BYTES_MAX = 320 * 1024;
/** Of all values of a command that apply joins. */
export const JOINED_BYTES_MAX = 4 * 1024 * 1024;
/** What an uploaded value adds to a command. */
export const UPLOADED_BYTES = 24;

/** The put that has it has an empty value. */
export interface Uploaded {
  readonly chunks: Chunks;
  readonly checksum: number;
  /** Only in the gateway, which validates it against schemas. */
  readonly whole?: Uint8Array;
}

export function writeUploadIds(writer: ByteWriter, all: readonly Uploaded[]): void {
  writer.u16(all.length);
  for (const { chunks } of all) writer.u64(chunks.upload);
}

export function writeUploaded(writer: ByteWriter, { chunks, checksum }: Uploaded): void {
  writer.u64(chunks.bytes).u32(chunks.count).u32(checksum);
}

/** Reads the uploads of one command. Throws `DecodeError`. */
export class UploadReader {
  readonly #reader: ByteReader;
  /** The next one is last. */
  readonly #ids: number[];

  constructor(reader: ByteReader) {
    this.#reader = reader;
    this.#ids = reader.list(reader.u16(), () => reader.u64()).reverse();
  }

  next(): Uploaded {
    const [reader, upload] = [this.#reader, this.#ids.pop()];
    if (upload === undefined) throw new DecodeError('a value without its upload');
    return { chunks: { upload, bytes: reader.u64(), count: reader.u32() }, checksum: reader.u32() };
  }

  end(): void {
    if (this.#ids.length > 0) throw new DecodeError('an upload without its value');
  }
}

export function invalidUploads(all: readonly Uploaded[]): string | undefined {
  if (new Set(all.map(({ chunks }) => chunks.upload)).size < all.length) {
    return 'an upload is the value of one operation';
  }
  const joined = all.reduce((sum, each) => sum + (isJoined(each) ? each.chunks.bytes : 0), 0);
  if (joined <= JOINED_BYTES_MAX) return undefined;
  return `the values of up to 320 KiB in a transaction have at most ${JOINED_BYTES_MAX} bytes`;
}

function isJoined({ chunks }: Uploaded): boolean {
  return chunks.bytes <= INLINE_BYTES_MAX;
}

/** The uploads of one command while it is applied. */
export class UploadedValues {
  readonly #keyspace: Keyspace;
  /** Those that are staged, by id. */
  readonly #staged = new Map<number, Upload>();
  readonly #kept = new Set<number>();

  /** `all`: also those of the operations that do not run. */
  constructor(keyspace: Keyspace, namespace: string, all: readonly Uploaded[]) {
    this.#keyspace = keyspace;
    for (const { chunks } of all) {
      const upload = keyspace.uploads.find(namespace, chunks.upload);
      if (upload !== undefined) this.#staged.set(upload.id, upload);
    }
  }

  /** What they have added to the usage of a quota. */
  get chargedBytes(): number {
    return [...this.#staged.values()].reduce((sum, upload) => sum + chargeOf(upload), 0);
  }

  /** What the put stores. It changes nothing. */
  valueOf(content: NewValue, uploaded: Uploaded): NewValue | Rejected {
    const { uploads, revision } = this.#keyspace;
    const { chunks, checksum } = uploaded;
    const upload = this.#staged.get(chunks.upload);
    if (upload === undefined) return uploadNotFound(this.#keyspace);
    if (upload.chunks !== chunks.count || upload.bytes !== chunks.bytes || chunks.count === 0) {
      const has = `${upload.chunks} chunks with ${upload.bytes} bytes`;
      return rejected(RejectCode.invalidArgument, revision, `the upload has ${has}`);
    }
    // Why a copy: a view of the store is valid only until the next write.
    if (isJoined(uploaded)) return { ...content, value: uploads.begins(chunks, Infinity).slice() };
    this.#kept.add(upload.id);
    return { ...content, chunks, checksum };
  }

  /** The transaction is carried out. */
  end(): void {
    const { uploads } = this.#keyspace;
    for (const upload of this.#staged.values()) {
      if (this.#kept.has(upload.id)) uploads.take(upload);
      else uploads.discard(upload);
    }
  }
}

export function isRejected(value: NewValue | Rejected): value is Rejected {
  return 'code' in value;
}
