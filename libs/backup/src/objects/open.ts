/**
 * Reads a sealed (encrypted or checksummed) object from a backup target. An object is a header
 * followed by numbered chunks, called frames. Each frame is verified to belong at its position in
 * this object before it is decompressed and yielded. A "guard" verifies it, by decrypting the frame
 * or by its checksum. Throws `BackupError` before the stream ends if data is missing or was added.
 */
import { BackupError } from '../backup-error.ts';
import { type BackupKey, keyOf } from './backup-key.ts';
import { damaged } from './damage.ts';
import { decompressFrame, COMPRESSED_BYTES_MAX } from './frame-compression.ts';
import {
  ChecksumGuard,
  decodeLength,
  EncryptingGuard,
  type FrameGuard,
  LENGTH_BYTES,
} from './frame-guard.ts';
import {
  decodeObjectHeader,
  HEADER_START_BYTES,
  headerRestBytes,
  ObjectCompression,
  type ObjectHeader,
} from './object-header.ts';
import { PartReader } from './part-reader.ts';

export interface OpenOptions {
  /** The object's path in the target. */
  readonly path: string;
  /** Keys that the object may be encrypted with. */
  readonly keys: readonly BackupKey[];
  /**
   * Rejects an unencrypted object, because anyone who can write to the target could substitute one.
   * Not needed if the SHA-256 of the content is known.
   */
  readonly mustBeEncrypted?: boolean;
  /** Allocates the buffer for a frame. The yielded part may be a view of it. Defaults to a new buffer. */
  readonly allocate?: (bytes: number) => Uint8Array;
}

export async function* openSealedObject(
  parts: AsyncIterable<Uint8Array>,
  options: OpenOptions,
): AsyncGenerator<Uint8Array, void, undefined> {
  const { path } = options;
  const reader = new PartReader(parts);
  try {
    const { compression, guard } = await readHeaderAndGuard(reader, options);
    for (let frameNumber = 0, isLast = false; !isLast; frameNumber++) {
      const frame = await readFrame(reader, guard, frameNumber, options);
      isLast = frame.isLast;
      const plain =
        compression === ObjectCompression.none
          ? frame.bytes
          : await decompressFrame(frame.bytes).catch((error: unknown) => {
              throw damaged(path, `cannot be decompressed in frame ${frameNumber}`, error);
            });
      // Check for trailing data before yielding the last frame. A caller that knows the content's
      // length may stop iterating after that frame, and a later check would never run.
      if (isLast && !(await reader.isAtEnd())) throw damaged(path, 'has data after its last frame');
      if (plain.length > 0) yield plain;
    }
  } finally {
    await reader.close();
  }
}

/** Returns the id of the key that an object is encrypted with. Reads only the header. */
export async function readKeyId(
  parts: AsyncIterable<Uint8Array>,
  path: string,
): Promise<string | undefined> {
  const reader = new PartReader(parts);
  try {
    return decodeObjectHeader(path, await readHeader(reader, path)).keyId;
  } finally {
    await reader.close();
  }
}

/**
 * Reads the header, and chooses the guard for its frames.
 */
async function readHeaderAndGuard(
  reader: PartReader,
  { path, keys, mustBeEncrypted = false }: OpenOptions,
): Promise<ObjectHeader & { readonly guard: FrameGuard }> {
  const bytes = await readHeader(reader, path);
  const header = decodeObjectHeader(path, bytes);
  if (header.keyId !== undefined) {
    const key = keyOf(path, header.keyId, keys).objectKey(header.salt);
    return { ...header, guard: new EncryptingGuard(bytes, key) };
  }
  if (!mustBeEncrypted) return { ...header, guard: new ChecksumGuard(bytes) };
  throw new BackupError(
    'WRONG_KEY',
    `${path} is not encrypted, but the backup is`,
    'If the key was set shortly before this backup, use the next one. Otherwise find out what wrote the object.',
  );
}

async function readHeader(reader: PartReader, path: string): Promise<Uint8Array> {
  const start = await reader.read(HEADER_START_BYTES);
  return Buffer.concat([start, await reader.read(headerRestBytes(path, start))]);
}

async function readFrame(
  reader: PartReader,
  guard: FrameGuard,
  frameNumber: number,
  { path, allocate = (bytes) => Buffer.allocUnsafe(bytes) }: OpenOptions,
): Promise<{ readonly bytes: Uint8Array; readonly isLast: boolean }> {
  const truncated = (): BackupError =>
    damaged(path, `is truncated: frame ${frameNumber} is incomplete`);
  const prefix = await reader.read(LENGTH_BYTES);
  if (prefix.length < LENGTH_BYTES) throw truncated();
  const { bytes: length, isLast } = decodeLength(prefix);
  // No valid frame is this long, so the length is damaged. The checksum covers the length, so
  // report it as failed without allocating that much memory.
  if (length > COMPRESSED_BYTES_MAX)
    throw damaged(path, `fails its checksum in frame ${frameNumber}`);
  const sealed = allocate(LENGTH_BYTES + length + guard.tagBytes);
  sealed.set(prefix);
  if ((await reader.readInto(sealed, LENGTH_BYTES)).length < sealed.length) throw truncated();
  const bytes = guard.open(frameNumber, sealed);
  if (bytes === undefined) throw damaged(path, `fails its checksum in frame ${frameNumber}`);
  return { bytes, isLast };
}
