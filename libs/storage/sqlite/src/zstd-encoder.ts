/**
 * Compresses blocks with one zstd context and one output buffer. `zstdCompressSync` makes both anew
 * for each call, which for a block of 16 KiB costs half as much as the compression itself.
 *
 * If the reused context does not give the same bytes as the public function in a trial, the public
 * function is used.
 */
import { constants, createZstdCompress, zstdCompressSync } from 'node:zlib';
import { assert } from '@kvstore/std';
import { runStream } from './zstd-stream.ts';

const OPTIONS = { params: { [constants.ZSTD_c_compressionLevel]: 1 } };
/** Larger blocks are rare, and would leave a large context behind. */
const REUSED_BLOCK_BYTES_MAX = 384 * 1024;
/** More than zstd adds to such a block if it does not compress (`ZSTD_compressBound`). */
const GROWTH_BYTES_MAX = 2 * 1024;

type Encoder = (bytes: Uint8Array) => Uint8Array;

let encoder: Encoder | undefined;

/** Returns one zstd frame, which is valid until the next call. */
export function compressZstd(bytes: Uint8Array): Uint8Array {
  // After its first frame, a stream writes none for an empty input.
  if (bytes.length === 0 || bytes.length > REUSED_BLOCK_BYTES_MAX) return compressOnce(bytes);
  encoder ??= reusingEncoder() ?? compressOnce;
  return encoder(bytes);
}

function compressOnce(bytes: Uint8Array): Uint8Array {
  // Without `chunkSize`, the output would be allocated and filled in several steps.
  return zstdCompressSync(bytes, { ...OPTIONS, chunkSize: bytes.length + GROWTH_BYTES_MAX });
}

/** Undefined if this version of Node.js fails the trial. */
export function reusingEncoder(): Encoder | undefined {
  const stream = createZstdCompress(OPTIONS);
  const output = new Uint8Array(REUSED_BLOCK_BYTES_MAX + GROWTH_BYTES_MAX);
  const encode: Encoder = (bytes) => {
    const length = runStream(stream, bytes, output) ?? output.length;
    assert(length < output.length, 'zstd must compress a block in one step');
    return output.subarray(0, length);
  };
  const trials = [1_000, 7, 300].map((count) => Buffer.from(`${count} trials `.repeat(count)));
  try {
    const isSame = trials.every((each) => Buffer.compare(encode(each), compressOnce(each)) === 0);
    return isSame ? encode : undefined;
  } catch {
    return undefined;
  }
}
