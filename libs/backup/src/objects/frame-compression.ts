/**
 * Compresses the objects (files) of a backup with zstd, off the main thread. An object is split
 * into frames of up to 1 MiB, and each frame is compressed separately.
 *
 * Unlike one stream per object, separate frames bound the decompressed size, even if a frame is
 * corrupt. An object also needs only one zstd context at a time, with a window of at most 1 MiB.
 */
import { promisify } from 'node:util';
import { constants, zstdCompress, zstdDecompress } from 'node:zlib';

/** Uncompressed size of every frame but the last. */
export const FRAME_BYTES = 1 << 20;
/** The bytes that zstd adds to a frame that it cannot compress (`ZSTD_COMPRESSBOUND`), rounded up. */
const OVERHEAD_BYTES = 8 << 10;
export const COMPRESSED_BYTES_MAX = FRAME_BYTES + OVERHEAD_BYTES;

const WINDOW_LOG = 20;
/**
 * Sizes zlib's output buffer to hold a whole frame, because each further chunk costs a round trip
 * through the thread pool.
 */
const chunkSizeFor = (outputMax: number): number =>
  Math.min(COMPRESSED_BYTES_MAX, Math.max(16 << 10, outputMax));
const compressAsync = promisify(zstdCompress);
const decompressAsync = promisify(zstdDecompress);

export function compressFrame(bytes: Uint8Array): Promise<Uint8Array> {
  return compressAsync(bytes, {
    chunkSize: chunkSizeFor(bytes.length + OVERHEAD_BYTES),
    params: {
      // Use the fastest level, because the service shares its cores with the store.
      [constants.ZSTD_c_compressionLevel]: 1,
      [constants.ZSTD_c_windowLog]: WINDOW_LOG,
    },
  });
}

/** Rejects if `bytes` are not valid zstd, or expand to more than a frame. */
export function decompressFrame(bytes: Uint8Array): Promise<Uint8Array> {
  return decompressAsync(bytes, {
    // The decompressed size is unknown, so assume a compression ratio of 4.
    chunkSize: chunkSizeFor(4 * bytes.length),
    maxOutputLength: FRAME_BYTES,
    rejectGarbageAfterEnd: true,
    params: { [constants.ZSTD_d_windowLogMax]: WINDOW_LOG },
  });
}
