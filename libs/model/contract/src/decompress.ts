/** Decompresses a value that is stored with a content coding, for the gateway and the command line. */
import { zstdFrames } from '@kvstore/std';

interface DecompressOptions {
  /** The size of each decompressed part, in bytes. */
  readonly chunkSize?: number;
  /** Called after each frame with the trailing bytes that `node:zlib` has not consumed. May throw. */
  readonly afterFrame: (rest: Uint8Array) => void;
}

/** Throws if the bytes are not valid in this coding. Only zstd has more than one frame. */
export async function* decompressParts(
  coding: string,
  stored: Uint8Array,
  { chunkSize, afterFrame }: DecompressOptions,
): AsyncGenerator<Uint8Array, void> {
  // Loaded lazily, because most processes never need zlib.
  const zlib = process.getBuiltinModule('node:zlib');
  const create =
    { gzip: zlib.createGunzip, br: zlib.createBrotliDecompress }[coding] ??
    zlib.createZstdDecompress;
  for (const frame of coding === 'zstd' ? zstdFrames(stored) : [stored]) {
    const engine = create({ chunkSize });
    yield* engine.end(frame) as AsyncIterable<Uint8Array>;
    afterFrame(frame.subarray(engine.bytesWritten));
  }
}

/** Returns undefined if the parts exceed `bytesMax`. A small value can decompress to any size. */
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
