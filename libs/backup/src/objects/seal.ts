/**
 * Writes a sealed object: a header, then frames. The content is split into frames of 1 MiB, and
 * each is compressed, then encrypted or checksummed. Only one frame is in memory at a time.
 */
import type { BackupKey } from './backup-key.ts';
import { compressFrame, FRAME_BYTES } from './frame-compression.ts';
import { ChecksumGuard, EncryptingGuard } from './frame-guard.ts';
import { encodeObjectHeader, ObjectCompression, saltFor } from './object-header.ts';

export interface SealOptions {
  /** The object's path in the target. The object cannot be opened at any other path. */
  readonly path: string;
  /** If undefined, the object is not encrypted. */
  readonly key: BackupKey | undefined;
  /** Default: zstd. */
  readonly compression?: ObjectCompression | undefined;
}

export async function* sealObject(
  parts: AsyncIterable<Uint8Array>,
  { path, key, compression = ObjectCompression.zstd }: SealOptions,
): AsyncGenerator<Uint8Array, void, undefined> {
  const salt = saltFor(path);
  const header = encodeObjectHeader({ compression, keyId: key?.id, salt });
  const guard =
    key === undefined
      ? new ChecksumGuard(header)
      : new EncryptingGuard(header, key.objectKey(salt));
  yield header;
  let number = 0;
  for await (const { bytes, isLast } of framesOf(parts)) {
    const compressed = compression === ObjectCompression.none ? bytes : await compressFrame(bytes);
    yield guard.seal(number++, compressed, isLast);
  }
}

interface PlainFrame {
  /** Valid until the next frame is asked for. */
  readonly bytes: Uint8Array;
  readonly isLast: boolean;
}

/**
 * The last frame is written only after `parts` has ended, so a failed read never yields a complete
 * object.
 */
async function* framesOf(
  parts: AsyncIterable<Uint8Array>,
): AsyncGenerator<PlainFrame, void, undefined> {
  const frame = new Uint8Array(FRAME_BYTES);
  let filled = 0;
  for await (const part of parts) {
    for (let taken = 0; taken < part.length;) {
      if (filled === frame.length) {
        yield { bytes: frame, isLast: false };
        filled = 0;
      }
      const piece = part.subarray(taken, taken + frame.length - filled);
      frame.set(piece, filled);
      filled += piece.length;
      taken += piece.length;
    }
  }
  yield { bytes: frame.subarray(0, filled), isLast: true };
}
