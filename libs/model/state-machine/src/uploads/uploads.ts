/** Code shared by the upload commands. */
import type { Keyspace } from '../keys/keyspace.ts';
import { rejected, RejectCode, type Rejected, type UploadOutcome } from '../outcomes/outcome.ts';
import { CHUNK_BYTES_MAX, type Upload, UPLOAD_CHUNKS_MAX } from './upload-table.ts';

export const UPLOAD_BYTES_MAX = CHUNK_BYTES_MAX * UPLOAD_CHUNKS_MAX;

export function uploadOutcome({ id: upload, chunks, bytes }: Upload): UploadOutcome {
  return { kind: 'upload', upload, chunks, bytes };
}

export function uploadNotFound({ revision }: Keyspace): Rejected {
  return rejected(RejectCode.uploadNotFound, revision, 'there is no such upload any more');
}

export function uploadsFull({ revision }: Keyspace): Rejected {
  const detail = 'the values that are being uploaded have the largest total size';
  return rejected(RejectCode.uploadsFull, revision, detail);
}
