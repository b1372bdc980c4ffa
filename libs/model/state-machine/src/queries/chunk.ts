/**
 * One chunk of a value (`upload-table.ts`). Chunks never change. They are kept as long as any
 * readable revision has the value.
 */
import { type ByteWriter, constant, Field, optional, struct, type ValueOf } from '@kvstore/std';
import type { UploadTable } from '../uploads/upload-table.ts';

export type ChunkQuery = ValueOf<typeof CHUNK_QUERY>;
export const CHUNK_QUERY = struct({
  kind: constant('chunk'),
  upload: Field.u64,
  /** The chunk's index within the upload, from 0. */
  n: Field.u32,
});

export const CHUNK_RESULT = struct({
  /** Undefined if the history that contained the chunk was dropped. */
  chunk: optional(Field.bytes32),
});

/** Runs the query, and appends the encoded result to `writer`. */
export function runChunk(
  uploads: UploadTable,
  { upload, n }: ChunkQuery,
  writer: ByteWriter,
): void {
  CHUNK_RESULT.write(writer, { chunk: uploads.chunk(upload, n) });
}
