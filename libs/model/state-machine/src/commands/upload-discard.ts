/**
 * Discards an upload that will not be completed. Without this command the upload expires an hour
 * after its last chunk. If there is no such upload, nothing happens.
 *
 *   u64 upload
 */
import { keyWriteBytesMax } from './wire-fields.ts';
import type { Write } from './write.ts';
import type { WriteType } from './write-type.ts';

const NO_KEY = new Uint8Array(0);

export interface UploadDiscardCommand extends Write {
  readonly kind: 'upload-discard';
  readonly idempotencyKey: undefined;
  readonly upload: number;
}

export const uploadDiscard: WriteType<UploadDiscardCommand> = {
  number: 17,
  requiredLevel: () => 5,
  bytesMax: () => keyWriteBytesMax(NO_KEY, []),
  encode: (writer, { upload }) => void writer.u64(upload),
  decode(reader, { principal, namespace }) {
    const write = { namespace, principal, idempotencyKey: undefined, digest: 0 };
    return { kind: 'upload-discard', ...write, upload: reader.u64() };
  },
  invalidReason: () => undefined,
  apply({ uploads }, { namespace, upload: id }) {
    const upload = uploads.find(namespace, id);
    if (upload !== undefined) uploads.discard(upload);
    return { kind: 'upload', upload: id, chunks: 0, bytes: 0 };
  },
};
