/**
 * Compresses the blocks of segments, each independently. The functions are synchronous and work in
 * any thread.
 *
 * zstd comes with Node; Snappy and LZ4 are packages, which are loaded on first use.
 */
import { Compression } from '@kvstore/lsm';
import { DecodeError, DiskError } from '@kvstore/std';
import {
  compressLz4,
  compressSnappy,
  decompressLz4,
  decompressSnappy,
} from './block-codec-addons.ts';
import { decompressZstd } from './zstd-decoder.ts';
import { compressZstd } from './zstd-encoder.ts';

/** Compression must save at least this fraction of a block to be worth the cost of decompressing it. */
const SAVING_MIN = 1 / 8;

/**
 * Blocks of at least this size hold a large value, and are sampled first to decide whether to
 * compress them.
 */
const SAMPLED_BYTES_MIN = 128 * 1024;
const SAMPLES = 8;
const SAMPLE_BYTES = 2 * 1024;

/**
 * The result is valid until the next call. Undefined if the block shrinks by less than an eighth,
 * and so is better stored uncompressed.
 */
export function compress(compression: Compression, bytes: Uint8Array): Uint8Array | undefined {
  if (compression === Compression.none || looksRandom(compression, bytes)) return undefined;
  const compressed = encode(compression, bytes);
  const isWorthIt =
    compressed !== undefined && compressed.length <= bytes.length * (1 - SAVING_MIN);
  return isWorthIt ? compressed : undefined;
}

/**
 * Whether samples of a large block fail to shrink at all. Large values are often compressed or
 * encrypted already, and this avoids compressing them in full.
 */
function looksRandom(compression: Compression, bytes: Uint8Array): boolean {
  if (bytes.length < SAMPLED_BYTES_MIN) return false;
  const samples = new Uint8Array(SAMPLES * SAMPLE_BYTES);
  for (let n = 0; n < SAMPLES; n++) {
    // Divide the block into equal parts, and sample the middle of each. The start of the block
    // holds a key, not the value.
    const at = Math.floor(((n + 0.5) * bytes.length) / SAMPLES);
    samples.set(bytes.subarray(at, at + SAMPLE_BYTES), n * SAMPLE_BYTES);
  }
  return (encode(compression, samples) ?? samples).length >= samples.length;
}

/** Makes the codec load, by compressing one byte. Throws `DiskError` if the codec cannot be loaded. */
export function loadCodec(compression: Compression): void {
  encode(compression, Uint8Array.of(0));
}

function encode(compression: Compression, bytes: Uint8Array): Uint8Array | undefined {
  switch (compression) {
    case Compression.none:
      return undefined;
    case Compression.snappy:
      return compressSnappy(bytes);
    case Compression.lz4:
      return compressLz4(bytes);
    case Compression.zstd:
      return compressZstd(bytes);
  }
}

/**
 * Returns `rawLength` bytes in a buffer of their own or in `room`, or `bytes` itself if it is not
 * compressed.
 * Throws `DecodeError` if `bytes` cannot be a compressed block of this length. Damage that keeps
 * the length can only be seen by a checksum. Throws `DiskError` if the codec cannot be loaded.
 */
export function decompress(
  compression: Compression,
  bytes: Uint8Array,
  rawLength: number,
  room?: Uint8Array,
): Uint8Array {
  if (!Number.isSafeInteger(rawLength) || rawLength < 0) throw damagedBlockError();
  try {
    const raw = decode(compression, bytes, rawLength, room);
    if (raw.length === rawLength) return raw;
  } catch (error) {
    throw error instanceof DiskError ? error : damagedBlockError(error);
  }
  throw damagedBlockError();
}

function decode(
  compression: Compression,
  bytes: Uint8Array,
  rawLength: number,
  room: Uint8Array | undefined,
): Uint8Array {
  switch (compression) {
    case Compression.none:
      return bytes;
    case Compression.snappy:
      return withOwnMemory(decompressSnappy(bytes, rawLength));
    case Compression.lz4:
      return withOwnMemory(decompressLz4(bytes, rawLength));
    case Compression.zstd: {
      // Check the length first, because `rawLength` determines how much memory is allocated.
      if (zstdContentLength(bytes) !== rawLength) throw damagedBlockError();
      const raw = room ?? new Uint8Array(Buffer.allocUnsafeSlow(rawLength).buffer);
      decompressZstd(bytes, raw);
      return raw;
    }
  }
}

/**
 * Returns the content size from the header of a zstd frame (RFC 8878, 3.1.1.1), or undefined if the
 * header has none.
 */
function zstdContentLength(frame: Uint8Array): number | undefined {
  const view = new DataView(frame.buffer, frame.byteOffset, frame.length);
  // The header has a 4-byte magic number, a descriptor byte, a window byte (absent in a
  // single-segment frame), and then the content size.
  const descriptor = view.getUint8(4);
  const isSingleSegment = (descriptor & 0x20) !== 0;
  const at = isSingleSegment ? 5 : 6;
  // The top two bits select a size field of 1, 2, 4 or 8 bytes. The 2-byte form stores the size
  // minus 256. The 8-byte form is not supported here.
  switch (descriptor >> 6) {
    case 0:
      return isSingleSegment ? view.getUint8(at) : undefined;
    case 1:
      return view.getUint16(at, true) + 256;
    case 2:
      return view.getUint32(at, true);
    default:
      return undefined;
  }
}

/**
 * Returns the bytes in a buffer of exactly their size, copying if needed. A view into a larger
 * buffer, such as Node's pool, would keep all of it alive.
 */
function withOwnMemory(bytes: Uint8Array): Uint8Array {
  return bytes.buffer.byteLength === bytes.length
    ? new Uint8Array(bytes.buffer)
    : new Uint8Array(bytes);
}

function damagedBlockError(cause?: unknown): DecodeError {
  return new DecodeError('a compressed block is damaged', { cause });
}
