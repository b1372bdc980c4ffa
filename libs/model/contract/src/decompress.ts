/** Decompresses a value that is stored with a content coding, for the gateway and the command line. */
import { zstdFrames } from '@kvstore/std';

interface DecompressOptions {
  /** The size of each decompressed part, in bytes. */
  readonly chunkSize?: number;
  /**
   * Called after each compressed frame. `rest` holds the bytes at the end of the frame that
   * `node:zlib` has not consumed. The callback may throw.
   */
  readonly afterFrame: (rest: Uint8Array) => void;
}

/**
 * Yields the decompressed value in parts. `coding` is `gzip`, `br` or `zstd`. A zstd value may
 * consist of several independently compressed frames, while any other value counts as one frame.
 * Throws if `stored` is not valid in this coding.
 */
export async function* decompressParts(
  coding: string,
  stored: Uint8Array,
  { chunkSize, afterFrame }: DecompressOptions,
): AsyncGenerator<Uint8Array, void> {
  // Loaded lazily, because most processes never need zlib.
  const zlib = process.getBuiltinModule('node:zlib');
  const createDecompressor =
    { gzip: zlib.createGunzip, br: zlib.createBrotliDecompress }[coding] ??
    zlib.createZstdDecompress;
  for (const frame of coding === 'zstd' ? zstdFrames(stored) : [stored]) {
    const decompressor = createDecompressor({ chunkSize });
    // `end` feeds the frame to the stream and returns the stream, whose output is then iterated.
    yield* decompressor.end(frame) as AsyncIterable<Uint8Array>;
    // `bytesWritten` counts the input bytes that zlib has consumed.
    afterFrame(frame.subarray(decompressor.bytesWritten));
  }
}

/**
 * Concatenates the parts, or returns undefined if they exceed `bytesMax`. The limit is needed
 * because a small value can decompress to any size.
 */
export async function joinUpTo(
  parts: AsyncIterable<Uint8Array>,
  bytesMax: number,
): Promise<Uint8Array | undefined> {
  const all: Uint8Array[] = [];
  let bytes = 0;
  for await (const part of parts) {
    bytes += part.length;
    if (bytes > bytesMax) return undefined;
    all.push(part);
  }
  return Buffer.concat(all, bytes);
}
