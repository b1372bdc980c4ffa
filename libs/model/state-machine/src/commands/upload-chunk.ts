/**
 * Adds the next chunk to an upload. A duplicate or out-of-order chunk is ignored. The outcome
 * reports how many chunks are stored, so that the missing ones can be resent.
 *
 *   u64 upload · u32 n · u32+bytes
 */
import { quotaChargeOf, CHUNK_BYTES_MAX, UPLOAD_CHUNKS_MAX } from '../uploads/upload-table.ts';
import { uploadNotFound, uploadOutcome, uploadsFull } from '../uploads/uploads.ts';
import { keyWriteBytesMax } from './wire-fields.ts';
import type { WriteType } from './write-type.ts';
import type { Write } from './write.ts';

const NO_KEY = new Uint8Array(0);

export interface UploadChunkCommand extends Write {
  readonly kind: 'upload-chunk';
  readonly idempotencyKey: undefined;
  readonly upload: number;
  /** The index of the chunk, starting at 0. */
  readonly n: number;
  readonly bytes: Uint8Array;
}

export const uploadChunk: WriteType<UploadChunkCommand> = {
  number: 15,
  requiredLevel: () => 5,
  // The size bound of a write without a key and conditions, plus the chunk.
  bytesMax: ({ bytes }) => keyWriteBytesMax(NO_KEY, []) + bytes.length,
  encode(writer, { upload, n, bytes }) {
    writer.u64(upload).u32(n).bytes32(bytes);
  },
  decode(reader, { principal, namespace }) {
    // The digest is 0 because it matters only with an idempotency key, which a chunk never has.
    const write = { namespace, principal, idempotencyKey: undefined, digest: 0 };
    const chunk = { upload: reader.u64(), n: reader.u32(), bytes: reader.bytes32() };
    return { kind: 'upload-chunk', ...write, ...chunk };
  },
  // Returns the rule that the chunk violates, if any.
  invalidReason({ n, bytes }) {
    if (n >= UPLOAD_CHUNKS_MAX) return `an upload has at most ${UPLOAD_CHUNKS_MAX} chunks`;
    const isValid = bytes.length >= 1 && bytes.length <= CHUNK_BYTES_MAX;
    return isValid ? undefined : `a chunk has 1 to ${CHUNK_BYTES_MAX} bytes`;
  },
  apply(keyspace, { namespace, upload: id, n, bytes }) {
    const { uploads, features } = keyspace;
    const upload = uploads.find(namespace, id);
    if (upload === undefined) return uploadNotFound(keyspace);
    if (n !== upload.chunks) return uploadOutcome(upload);
    // The bytes that this chunk adds to the namespace's quota usage.
    const addedBytes =
      quotaChargeOf({ ...upload, bytes: upload.bytes + bytes.length }) - quotaChargeOf(upload);
    const growth = { keys: 0, bytes: addedBytes };
    const refusal =
      features.refuseGrowth(namespace, growth, /* chargedBytes */ 0) ??
      (upload.key && features.refuseKeyGrowth(namespace, [{ key: upload.key, ...growth }], []));
    if (refusal !== undefined) return refusal;
    if (!uploads.hasRoom(/* uploads */ 0, bytes.length)) return uploadsFull(keyspace);
    return uploadOutcome(uploads.appendChunk(upload, bytes));
  },
};
