/**
 * Values that are too large for one command arrive as chunks. The chunks of an upload are staged
 * here, until a final command makes them the value of a key. The chunks then stay in this table,
 * and the key's record refers to them by the upload's id. Only small uploads are concatenated into
 * one record (`uploaded-values.ts`).
 *
 * In the stored format, `·` means "followed by", `u8+x` is a u8 length followed by the bytes of x,
 * and brackets mark an optional field.
 *
 *   upload  u8+namespace · u32 chunks · u64 bytes · u64 due at · [u64 bytes that it replaces · [u16+key]]
 *
 * Invariants
 *   1. A staged upload has the chunks 0, 1, 2… without a gap, and expires an hour after the last
 *      one.
 *   2. The chunks of a key belong to it alone: an upload becomes the value of at most one key. A
 *      change of a time to live copies the record, so successive versions may share the chunks.
 *   3. Ids increase, and none is reused.
 *
 * Chunks that are not needed any more are "released", and removed later (`ended-chunks.ts`). Those
 * of a replaced value stay as long as a readable revision has that value. Those of a discarded
 * upload can go at once.
 */
import {
  assert,
  ByteReader,
  ByteWriter,
  decodeUtf8,
  encodeUtf8,
  Field,
  type LogTimeMs,
  logTimeMs,
  type Revision,
  struct,
  type ValueOf,
} from '@kvstore/std';
import { ReleasedChunks } from './ended-chunks.ts';
import type { ExpiryIndex } from '../expiry/expiry-index.ts';
import { ExpiryKind } from '../expiry/expiry-keys.ts';
import { readU64, u64Bytes } from '../records/fixed-fields.ts';
import { after } from '../expiry/log-time.ts';
import { chunkKey, UPLOAD_TOTALS_KEY, uploadKey, UPLOADS_END } from '../keys/ordered-keys.ts';
import type { OrderedStore } from '../keys/ordered-store.ts';
import type { Chunks } from '../records/stored-record.ts';
import type { SystemState } from '../system-state.ts';

/**
 * At this size, a chunk leaves room for other commands in its log entry, and 64 chunks make a 16
 * MiB value. Larger chunks would delay the other commands, and smaller chunks would need more
 * entries.
 */
export const CHUNK_BYTES_MAX = 256 * 1024;
export const UPLOAD_CHUNKS_MAX = 64;
/** Limits for all unfinished uploads together. The byte limit has room for 128 values of the maximum size. */
const STAGED_BYTES_MAX = 128 * UPLOAD_CHUNKS_MAX * CHUNK_BYTES_MAX;
const UPLOADS_MAX = 4_096;
/** An unfinished upload expires this long after its last chunk. */
const UPLOAD_TTL_MS = 3_600_000;

export interface Upload {
  readonly id: number;
  readonly namespace: string;
  readonly chunks: number;
  readonly bytes: number;
  readonly dueAt: LogTimeMs;
  /**
   * The size of the value that this upload will replace, as of the upload's start. Absent or 0 if
   * that size is 0, or if the namespace's usage was not being counted for a quota.
   */
  readonly replaces?: number;
  /** The key that the upload began for. Present only if that key had counters (`KeyMetering`). */
  readonly key?: Uint8Array;
}

/**
 * The bytes that an upload adds to the quota usage of its namespace. The replaced value is
 * subtracted, so a full namespace can still replace a large value.
 */
export function quotaChargeOf({
  bytes,
  replaces: replacedBytes = 0,
}: Pick<Upload, 'bytes' | 'replaces'>): number {
  return Math.max(0, bytes - replacedBytes);
}

/** Totals for all chunked values, including uploads in progress. */
export type StagedTotals = ValueOf<typeof STAGED_TOTALS>;
const STAGED_TOTALS = struct({
  /** The number of unfinished uploads. */
  uploads: Field.u32,
  /** The total size of the chunks of unfinished uploads. */
  bytes: Field.u64,
  /** The number of all stored chunks, including those of current values and of old versions. */
  chunks: Field.u64,
});

const STORED_TOTALS = struct({ lastId: Field.u64, totals: STAGED_TOTALS });

export interface UploadHooks {
  /** Whether the growth of this namespace has to be computed and checked. */
  readonly isMetered: (namespace: string) => boolean;
  /**
   * Unfinished uploads count towards a namespace's usage (`quotaChargeOf`). Called when that
   * charge has changed by `bytesDelta`.
   */
  readonly uploadCharged: (upload: Upload, bytesDelta: number) => void;
}

/** The hooks are fetched lazily, because the features that provide them are opened after this table. */
type Hooks = () => UploadHooks;

export class UploadTable {
  /** The chunks of replaced values and discarded uploads, which await removal. */
  readonly releasedChunks: ReleasedChunks;
  readonly #store: OrderedStore;
  readonly #state: SystemState;
  readonly #expiry: ExpiryIndex;
  readonly #hooks: Hooks;
  /** The last id that was assigned. */
  #lastId = 0;
  #totals: StagedTotals = { uploads: 0, bytes: 0, chunks: 0 };

  /** Throws `DecodeError`. */
  constructor(store: OrderedStore, state: SystemState, expiry: ExpiryIndex, hooks: Hooks) {
    this.#store = store;
    this.#state = state;
    this.#expiry = expiry;
    this.#hooks = hooks;
    this.releasedChunks = new ReleasedChunks(store, state);
    const stored = store.get(UPLOAD_TOTALS_KEY);
    if (stored === undefined) return;
    const { lastId, totals } = STORED_TOTALS.decode(stored);
    this.#lastId = lastId;
    this.#totals = totals;
  }

  get totals(): StagedTotals {
    return this.#totals;
  }

  /** Whether the limits allow this many more uploads and bytes. */
  hasRoom(uploads: number, bytes: number): boolean {
    const { uploads: stagedUploads, bytes: stagedBytes } = this.#totals;
    return stagedUploads + uploads <= UPLOADS_MAX && stagedBytes + bytes <= STAGED_BYTES_MAX;
  }

  /** The sum of `quotaChargeOf` over the staged uploads of a namespace. Scans all staged uploads. */
  chargeIn(namespace: string): number {
    return this.stagedIn(namespace).reduce((bytes, upload) => bytes + quotaChargeOf(upload), 0);
  }

  /** Scans all staged uploads. */
  stagedIn(namespace: string): readonly Upload[] {
    if (this.#totals.uploads === 0) return [];
    const pairs = this.#store.scan({ from: uploadKey(0), to: UPLOADS_END });
    // In the store key, the id follows a prefix of two bytes.
    const all = Array.from(pairs, ({ key, value }) => decodeUpload(readU64(key, 2), value));
    return all.filter((upload) => upload.namespace === namespace);
  }

  /**
   * Starts an upload. `replacedBytes` is the size of the key's current value. `key` is given if it
   * has counters, which the upload is then charged to.
   */
  begin(namespace: string, replacedBytes: number, key?: Uint8Array): Upload {
    // `nextId` may return the same id twice within one entry, so `#lastId` keeps the ids increasing
    // (invariant 3).
    const id = Math.max(this.#lastId + 1, this.#state.nextId());
    this.#lastId = id;
    const isMetered = key !== undefined || this.#hooks().isMetered(namespace);
    const upload = {
      id,
      namespace,
      chunks: 0,
      bytes: 0,
      dueAt: this.#nextDueAt,
      ...(isMetered && replacedBytes > 0 && { replaces: replacedBytes }),
      ...(key && { key }),
    };
    this.#write(upload);
    this.#addToTotals({ uploads: 1 });
    return upload;
  }

  /** The staged upload with this id, if it belongs to the namespace. */
  find(namespace: string, id: number): Upload | undefined {
    const upload = this.#findById(id);
    return upload?.namespace === namespace ? upload : undefined;
  }

  /** Adds the next chunk. */
  appendChunk(upload: Upload, chunk: Uint8Array): Upload {
    const { id, chunks, bytes, dueAt } = upload;
    assert(chunks < UPLOAD_CHUNKS_MAX, 'an upload must not exceed the chunk limit');
    // Copy the chunk, because a view would keep the whole entry in memory.
    this.#store.put(chunkKey(id, chunks), chunk.slice());
    this.#expiry.remove(dueAt, ExpiryKind.upload, u64Bytes(id));
    const size = bytes + chunk.length;
    const grown = { ...upload, chunks: chunks + 1, bytes: size, dueAt: this.#nextDueAt };
    this.#write(grown);
    this.#addToTotals({ bytes: chunk.length, chunks: 1 });
    this.#hooks().uploadCharged(upload, quotaChargeOf(grown) - quotaChargeOf(upload));
    return grown;
  }

  /** Completes the upload. From now on its chunks belong to the record that the caller writes. */
  complete(upload: Upload): Chunks {
    this.#unstage(upload);
    const { id, chunks, bytes } = upload;
    return { upload: id, count: chunks, bytes };
  }

  /** Drops an upload that will not be completed. */
  discard(upload: Upload): void {
    this.#unstage(upload);
    if (upload.chunks > 0) this.releasedChunks.add(DISCARDED_REVISION, upload.id, upload.chunks);
  }

  /** Removes an abandoned upload that is due in the expiry index. The upload's id is encoded as a u64. */
  expire(encodedUploadId: Uint8Array, dueAt: LogTimeMs): void {
    const upload = this.#findById(readU64(encodedUploadId, 0));
    assert(upload?.dueAt === dueAt, 'the expiry index disagrees with the upload');
    this.discard(upload);
  }

  /**
   * Schedules the chunks of a value for later removal. `revision` is the revision that replaced or
   * removed the last version with these chunks.
   */
  markReplaced(chunks: Chunks, revision: Revision): void {
    this.releasedChunks.add(revision, chunks.upload, chunks.count);
  }

  /**
   * Concatenates the leading chunks of a value until there are at least `length` bytes, or the
   * value ends. The first chunk is always read.
   */
  readLeadingBytes({ upload, count }: Chunks, length: number): Uint8Array {
    const parts: Uint8Array[] = [];
    let bytes = 0;
    for (let n = 0; n < count && (n === 0 || bytes < length); n++) {
      const chunk = this.chunk(upload, n);
      assert(chunk !== undefined, 'a chunk of a value is missing');
      parts.push(chunk);
      bytes += chunk.length;
    }
    const [first, ...more] = parts;
    if (first !== undefined && more.length === 0) return first;
    const joined = new Uint8Array(bytes);
    let at = 0;
    for (const part of parts) {
      joined.set(part, at);
      at += part.length;
    }
    return joined;
  }

  /**
   * Returns a view of chunk `n`, which is valid until the next write. Returns undefined if there is
   * no such chunk, or it is removed.
   */
  chunk(upload: number, n: number): Uint8Array | undefined {
    return this.#store.get(chunkKey(upload, n));
  }

  /** Removes chunks that no read can reach. Returns their number, at most `chunksMax`. */
  removeReleasedChunks(chunksMax: number): number {
    const removed = this.releasedChunks.removeDue(chunksMax);
    if (removed > 0) this.#addToTotals({ chunks: -removed });
    return removed;
  }

  #findById(id: number): Upload | undefined {
    const stored = this.#store.get(uploadKey(id));
    return stored && decodeUpload(id, stored);
  }

  get #nextDueAt(): LogTimeMs {
    return after(this.#state.logTime, UPLOAD_TTL_MS);
  }

  #write(upload: Upload): void {
    this.#store.put(uploadKey(upload.id), encodeUpload(upload));
    this.#expiry.insert(upload.dueAt, ExpiryKind.upload, u64Bytes(upload.id));
  }

  #unstage(upload: Upload): void {
    const { id, bytes, dueAt } = upload;
    this.#hooks().uploadCharged(upload, -quotaChargeOf(upload));
    this.#store.delete(uploadKey(id));
    this.#expiry.remove(dueAt, ExpiryKind.upload, u64Bytes(id));
    this.#addToTotals({ uploads: -1, bytes: -bytes });
  }

  #addToTotals({ uploads = 0, bytes = 0, chunks = 0 }: Partial<StagedTotals>): void {
    const before = this.#totals;
    const totals = {
      uploads: before.uploads + uploads,
      bytes: before.bytes + bytes,
      chunks: before.chunks + chunks,
    };
    assert(
      Math.min(totals.uploads, totals.bytes, totals.chunks) >= 0,
      'the upload totals must not be negative',
    );
    this.#totals = totals;
    this.#store.put(UPLOAD_TOTALS_KEY, STORED_TOTALS.encode({ lastId: this.#lastId, totals }));
  }
}

/**
 * The revision that is recorded for discarded chunks. No version ever referred to discarded chunks,
 * so revision 0 lets them be removed at once.
 */
const DISCARDED_REVISION = 0 as Revision;

export function encodeUpload({
  namespace,
  chunks,
  bytes,
  dueAt,
  replaces: replacedBytes,
  key,
}: Upload): Uint8Array {
  const writer = new ByteWriter(84).bytes8(encodeUtf8(namespace)).u32(chunks);
  writer.u64(bytes).u64(dueAt);
  if (key !== undefined)
    return writer
      .u64(replacedBytes ?? 0)
      .bytes16(key)
      .finish();
  return (replacedBytes === undefined ? writer : writer.u64(replacedBytes)).finish();
}

/** Throws `DecodeError`. */
export function decodeUpload(id: number, bytes: Uint8Array): Upload {
  const reader = new ByteReader(bytes);
  const upload = {
    id,
    namespace: decodeUtf8(reader.bytes8()),
    chunks: reader.u32(),
    bytes: reader.u64(),
    dueAt: logTimeMs(reader.u64()),
    ...(reader.remaining >= 8 && { replaces: reader.u64() }),
    // Copy the key, because a view of the store is valid only until the next write.
    ...(reader.remaining > 2 && { key: new Uint8Array(reader.bytes16()) }),
  };
  reader.end();
  return upload;
}
