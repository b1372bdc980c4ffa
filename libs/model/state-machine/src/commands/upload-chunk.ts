/**
 * Adds the next chunk to an upload. A duplicate or out-of-order chunk is ignored. The outcome
 * reports how many chunks are stored, so that the missing ones can be resent.
 */
import { Field, struct, type ValueOf } from '@kvstore/std';
import { quotaChargeOf, CHUNK_BYTES_MAX, UPLOAD_CHUNKS_MAX } from '../uploads/upload-table.ts';
import { uploadNotFound, uploadOutcome, uploadsFull } from '../uploads/uploads.ts';
import { COMMON_BYTES_MAX } from './wire-fields.ts';
import { declaredCodec, type WriteType } from './write-type.ts';
import type { Write } from './write.ts';

const FIELDS = struct({
  upload: Field.u64,
  /** The index of the chunk, starting at 0. */
  n: Field.u32,
  bytes: Field.bytes32,
});

export interface UploadChunkCommand extends Write, ValueOf<typeof FIELDS> {
  readonly kind: 'upload-chunk';
  readonly idempotencyKey: undefined;
}

export const uploadChunk: WriteType<UploadChunkCommand> = {
  number: 15,
  requiredLevel: () => 5,
  bytesMax: ({ bytes }) => COMMON_BYTES_MAX + bytes.length,
  ...declaredCodec('upload-chunk', FIELDS),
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
