/**
 * One chunk of a value (`upload-table.ts`). Chunks never change. They are kept as long as any
 * readable revision has the value.
 *
 *   query:  u64 upload · u32 n
 *   result: u8 exists · [u32+bytes, if the chunk exists]
 */
import type { ByteReader, ByteWriter } from '@kvstore/std';
import type { UploadTable } from '../uploads/upload-table.ts';

export interface ChunkQuery {
  readonly kind: 'chunk';
  readonly upload: number;
  /** The chunk's index within the upload, from 0. */
  readonly n: number;
}

export interface ChunkResult {
  /** Undefined if the history that contained the chunk was dropped. */
  readonly chunk: Uint8Array | undefined;
}

export function writeChunkQuery(writer: ByteWriter, { upload, n }: ChunkQuery): void {
  writer.u64(upload).u32(n);
}

export function readChunkQuery(reader: ByteReader): ChunkQuery {
  return { kind: 'chunk', upload: reader.u64(), n: reader.u32() };
}

export function readChunkResult(reader: ByteReader): ChunkResult {
  return { chunk: reader.flag() ? reader.bytes32() : undefined };
}

/** Runs the query, and appends the encoded result to `writer`. */
export function runChunk(
  uploads: UploadTable,
  { upload, n }: ChunkQuery,
  writer: ByteWriter,
): void {
  const chunk = uploads.chunk(upload, n);
  if (chunk === undefined) writer.u8(0);
  else writer.u8(1).bytes32(chunk);
}
