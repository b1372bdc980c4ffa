/**
 * Compresses blocks with one zstd context and one output buffer. `zstdCompressSync` makes both anew
 * for each call, which for a block of 16 KiB costs half as much as the compression itself.
 *
 * Node.js has no public call that is synchronous and keeps the context, so this uses the handle of a
 * stream, as `zstdCompressSync` does. If that does not give the same bytes as the public function in
 * a trial, the public function is used.
 */
import { constants, createZstdCompress, zstdCompressSync } from 'node:zlib';
import { assert } from '@kvstore/std';

const OPTIONS = { params: { [constants.ZSTD_c_compressionLevel]: 1 } };
/** Larger blocks are rare, and would leave a large context behind. */
const REUSED_BLOCK_BYTES_MAX = 384 * 1024;
/** More than zstd adds to such a block if it does not compress (`ZSTD_compressBound`). */
const GROWTH_BYTES_MAX = 2 * 1024;

interface StreamInternals {
  readonly _handle: {
    writeSync(
      ...args: [flush: number, Uint8Array, number, number, Uint8Array, number, number]
    ): void;
  };
  /** After a write: the unused bytes of the output, and the unread bytes of the input. */
  readonly _writeState: Uint32Array;
}

type Encoder = (bytes: Uint8Array) => Uint8Array;

let encoder: Encoder | undefined;

/** Returns one zstd frame, which is valid until the next call. */
export function compressZstd(bytes: Uint8Array): Uint8Array {
  if (bytes.length > REUSED_BLOCK_BYTES_MAX) return compressOnce(bytes);
  encoder ??= reusingEncoder() ?? compressOnce;
  return encoder(bytes);
}

function compressOnce(bytes: Uint8Array): Uint8Array {
  // Without `chunkSize`, the output would be allocated and filled in several steps.
  return zstdCompressSync(bytes, { ...OPTIONS, chunkSize: bytes.length + GROWTH_BYTES_MAX });
}

/** Undefined if this version of Node.js fails the trial. */
export function reusingEncoder(): Encoder | undefined {
  const stream = createZstdCompress(OPTIONS) as unknown as StreamInternals;
  const output = new Uint8Array(REUSED_BLOCK_BYTES_MAX + GROWTH_BYTES_MAX);
  const encode: Encoder = (bytes) => {
    const { _handle: handle, _writeState: state } = stream;
    // A failed write leaves the state as it is, so the assertion below catches that too.
    state.fill(0);
    handle.writeSync(constants.ZSTD_e_end, bytes, 0, bytes.length, output, 0, output.length);
    const [unusedBytes = 0, unreadBytes] = state;
    assert(unusedBytes > 0 && unreadBytes === 0, 'zstd must compress a block in one step');
    return output.subarray(0, output.length - unusedBytes);
  };
  const trials = [1_000, 7, 300].map((count) => Buffer.from(`${count} trials `.repeat(count)));
  try {
    const isSame = trials.every((each) => Buffer.compare(encode(each), compressOnce(each)) === 0);
    return isSame ? encode : undefined;
  } catch {
    return undefined;
  }
}
