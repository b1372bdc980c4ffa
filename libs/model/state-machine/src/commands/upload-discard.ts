/**
 * Discards an upload that will not be completed. Without this command the upload expires an hour
 * after its last chunk. If there is no such upload, nothing happens.
 */
import { Field, struct, type ValueOf } from '@kvstore/std';
import { COMMON_BYTES_MAX } from './wire-fields.ts';
import type { Write } from './write.ts';
import { declaredCodec, type WriteType } from './write-type.ts';

const FIELDS = struct({ upload: Field.u64 });

export interface UploadDiscardCommand extends Write, ValueOf<typeof FIELDS> {
  readonly kind: 'upload-discard';
  readonly idempotencyKey: undefined;
}

export const uploadDiscard: WriteType<UploadDiscardCommand> = {
  number: 17,
  requiredLevel: () => 5,
  bytesMax: () => COMMON_BYTES_MAX,
  ...declaredCodec('upload-discard', FIELDS),
  invalidReason: () => undefined,
  apply({ uploads }, { namespace, upload: id }) {
    const upload = uploads.find(namespace, id);
    if (upload !== undefined) uploads.discard(upload);
    return { kind: 'upload', upload: id, chunks: 0, bytes: 0 };
  },
};
