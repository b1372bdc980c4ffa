/**
 * Snappy and LZ4 in their standard block formats, using the packages `snappy` and `lz4-napi`. Each
 * is a native addon, which is loaded on first use.
 *
 * Both addons allocate whatever uncompressed length a block states, so that length is checked here
 * first.
 */
import { createRequire } from 'node:module';
import { inspect } from 'node:util';
import { DiskError, lacksDescriptors } from '@kvstore/std';
import type * as Lz4 from 'lz4-napi';
import type * as Snappy from 'snappy';

/** The maximum number of bytes that one compressed byte can expand to. */
const SNAPPY_EXPANSION_MAX = 22;
const LZ4_EXPANSION_MAX = 255;
/**
 * `lz4-napi` puts the raw length in front of a block. Segment files record that length separately,
 * so the prefix is stripped after compressing and restored before decompressing.
 */
const LZ4_PREFIX_BYTES = 4;
/**
 * Makes Snappy copy its output out of the addon's memory. That memory would be freed only by the
 * event loop, which does not run during a merge.
 */
const COPIED = { copyOutputData: true };

let snappy: typeof Snappy | undefined;
let lz4: typeof Lz4 | undefined;

export function compressSnappy(bytes: Uint8Array): Uint8Array {
  snappy ??= load('snappy') as typeof Snappy;
  return snappy.compressSync(bytes, COPIED);
}

export function decompressSnappy(bytes: Uint8Array, rawLength: number): Uint8Array {
  if (rawLength > bytes.length * SNAPPY_EXPANSION_MAX || snappyLength(bytes) !== rawLength) {
    throw new RangeError('unexpected uncompressed block length');
  }
  snappy ??= load('snappy') as typeof Snappy;
  return snappy.uncompressSync(bytes, COPIED) as Buffer;
}

/** The memory of the result is freed after the current turn of the event loop, at the earliest. */
export function compressLz4(bytes: Uint8Array): Uint8Array {
  lz4 ??= load('lz4-napi') as typeof Lz4;
  const input = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  return lz4.compressSync(input).subarray(LZ4_PREFIX_BYTES);
}

export function decompressLz4(bytes: Uint8Array, rawLength: number): Uint8Array {
  if (rawLength > bytes.length * LZ4_EXPANSION_MAX) {
    throw new RangeError('unexpected uncompressed block length');
  }
  lz4 ??= load('lz4-napi') as typeof Lz4;
  const prefixed = Buffer.allocUnsafe(LZ4_PREFIX_BYTES + bytes.length);
  prefixed.writeUInt32LE(rawLength);
  prefixed.set(bytes, LZ4_PREFIX_BYTES);
  return lz4.uncompressSync(prefixed);
}

/** Reads the uncompressed length, a varint of at most five bytes at the start of a Snappy block. */
function snappyLength(block: Uint8Array): number | undefined {
  let length = 0;
  for (let at = 0; at < Math.min(5, block.length); at++) {
    const byte = block[at] as number;
    length += (byte & 0x7f) * 2 ** (7 * at);
    if (byte <= 0x7f) return length;
  }
  return undefined;
}

/** Throws `DiskError`, so that a reader does not mistake the failure for a damaged segment. */
function load(name: string): unknown {
  try {
    return createRequire(import.meta.url)(name);
  } catch (error) {
    // The addons' loaders wrap the system's error in causes, which `inspect` includes.
    if (lacksDescriptors(inspect(error, { depth: Infinity })))
      throw new DiskError('NO_RESOURCES', `the package ${name} cannot be loaded: EMFILE`, error);
    const remedy = 'reinstall kvstore on this machine, with optional dependencies';
    throw new DiskError('OTHER', `the package ${name} cannot be loaded: ${remedy}`, error);
  }
}
