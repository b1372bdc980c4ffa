/**
 * Decompresses blocks with one zstd context. `zstdDecompressSync` makes a context and a stream for
 * each call, which costs more than a block of 16 KiB itself, and leaves much to the garbage collector.
 *
 * Whatever the reused context does not decode in one step goes to the public function, which then
 * reports the damage. If the context fails a trial, only the public function is used.
 */
import { constants, createZstdDecompress, zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { runStream } from './zstd-stream.ts';

/**
 * Limits the window to 2^20 bytes. Compression level 1 needs 512 KiB at most, but a damaged frame
 * could ask for much more.
 */
const PARAMS = { [constants.ZSTD_d_windowLogMax]: 20 };
/** The smallest `chunkSize` that zlib accepts. */
const CHUNK_BYTES_MIN = 64;

let stream: ReturnType<typeof createZstdDecompress> | undefined;
let passesTrial: boolean | undefined;

/** Fills `output`. Throws unless `frame` is exactly one frame, with that many bytes of content. */
export function decompressZstd(frame: Uint8Array, output: Uint8Array): void {
  passesTrial ??= canReuseContext();
  if (passesTrial && decodeReusing(frame, output)) return;
  const options = {
    // Without `chunkSize`, each call would allocate and fill its output in several steps.
    chunkSize: Math.max(CHUNK_BYTES_MIN, output.length),
    maxOutputLength: Math.max(1, output.length),
    // By default, Node.js ignores bytes after the frame.
    rejectGarbageAfterEnd: true,
    params: PARAMS,
  };
  const content = zstdDecompressSync(frame, options);
  if (content.length !== output.length) throw new RangeError('unexpected length of a block');
  output.set(content);
}

export function canReuseContext(): boolean {
  try {
    return [1_000, 7, 300].every((count) => {
      const content = Buffer.from(`${count} trials `.repeat(count));
      const output = Buffer.alloc(content.length);
      return decodeReusing(zstdCompressSync(content), output) && output.equals(content);
    });
  } catch {
    return false;
  }
}

function decodeReusing(frame: Uint8Array, output: Uint8Array): boolean {
  stream ??= createZstdDecompress({ params: PARAMS, chunkSize: CHUNK_BYTES_MIN }).on(
    'error',
    ignore,
  );
  if (runStream(stream, frame, output) === output.length && !stream.destroyed) return true;
  // The context may be in the middle of a frame.
  stream.destroy();
  stream = undefined;
  return false;
}

function ignore(): void {
  // The public function reports the same error.
}
