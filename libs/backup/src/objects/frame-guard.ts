/**
 * Protects the frames of one object:
 *
 *   u32 length of the bytes, its highest bit set in the last frame · bytes · tag
 *
 * With a key, the bytes are encrypted with AES-256-GCM, and the tag has 16 bytes. Without one, the
 * tag is a CRC-32C. Either tag also covers the header of the object, the number of the frame and
 * its length. So frames cannot be reordered, and a truncated object has no last frame.
 */
import { createCipheriv, createDecipheriv } from 'node:crypto';
import { crc32c } from '@kvstore/std';

export interface FrameGuard {
  readonly tagBytes: number;
  /** Returns the frame in its stored form. */
  seal(frameNumber: number, bytes: Uint8Array, isLast: boolean): Uint8Array;
  /** `sealed` begins with the length. Returns undefined if verification fails. */
  open(frameNumber: number, sealed: Uint8Array): Uint8Array | undefined;
}

export const LENGTH_BYTES = 4;
const LAST_FRAME_BIT = 0x8000_0000;

export function decodeLength(prefix: Uint8Array): {
  readonly bytes: number;
  readonly isLast: boolean;
} {
  const length = Buffer.from(prefix.buffer, prefix.byteOffset, LENGTH_BYTES).readUInt32BE();
  return { bytes: length % LAST_FRAME_BIT, isLast: length >= LAST_FRAME_BIT };
}

function encodeLength(bytes: number, isLast: boolean): Buffer {
  const prefix = Buffer.alloc(LENGTH_BYTES);
  prefix.writeUInt32BE(isLast ? bytes + LAST_FRAME_BIT : bytes);
  return prefix;
}

const CIPHER = 'aes-256-gcm';
const GCM_TAG_BYTES = 16;
const NONCE_BYTES = 12;
const NUMBER_BYTES = 6;

/** `key` must be unique to this object, because the nonce is just the frame number. */
export class EncryptingGuard implements FrameGuard {
  readonly tagBytes = GCM_TAG_BYTES;
  readonly #header: Uint8Array;
  readonly #key: Uint8Array;

  constructor(header: Uint8Array, key: Uint8Array) {
    this.#header = header;
    this.#key = key;
  }

  seal(frameNumber: number, bytes: Uint8Array, isLast: boolean): Uint8Array {
    const prefix = encodeLength(bytes.length, isLast);
    const options = { authTagLength: GCM_TAG_BYTES };
    const cipher = createCipheriv(CIPHER, this.#key, nonceOf(frameNumber), options);
    cipher.setAAD(Buffer.concat([this.#header, prefix]));
    return Buffer.concat([prefix, cipher.update(bytes), cipher.final(), cipher.getAuthTag()]);
  }

  open(frameNumber: number, sealed: Uint8Array): Uint8Array | undefined {
    const tagAt = sealed.length - GCM_TAG_BYTES;
    const options = { authTagLength: GCM_TAG_BYTES };
    const decipher = createDecipheriv(CIPHER, this.#key, nonceOf(frameNumber), options);
    decipher.setAAD(Buffer.concat([this.#header, sealed.subarray(0, LENGTH_BYTES)]));
    decipher.setAuthTag(sealed.subarray(tagAt));
    const bytes = decipher.update(sealed.subarray(LENGTH_BYTES, tagAt));
    try {
      decipher.final();
      return bytes;
    } catch {
      return undefined;
    }
  }
}

const CRC_BYTES = 4;

export class ChecksumGuard implements FrameGuard {
  readonly tagBytes = CRC_BYTES;
  readonly #seed: number;

  constructor(header: Uint8Array) {
    this.#seed = crc32c(header);
  }

  seal(frameNumber: number, bytes: Uint8Array, isLast: boolean): Uint8Array {
    const sealed = Buffer.concat([
      encodeLength(bytes.length, isLast),
      bytes,
      Buffer.alloc(CRC_BYTES),
    ]);
    const crcAt = sealed.length - CRC_BYTES;
    sealed.writeUInt32BE(this.#crcOf(frameNumber, sealed.subarray(0, crcAt)), crcAt);
    return sealed;
  }

  open(frameNumber: number, sealed: Uint8Array): Uint8Array | undefined {
    const crcAt = sealed.length - CRC_BYTES;
    const stored = Buffer.from(sealed.buffer, sealed.byteOffset + crcAt, CRC_BYTES).readUInt32BE();
    if (stored !== this.#crcOf(frameNumber, sealed.subarray(0, crcAt))) return undefined;
    return sealed.subarray(LENGTH_BYTES, crcAt);
  }

  #crcOf(frameNumber: number, bytes: Uint8Array): number {
    return crc32c(bytes, crc32c(nonceOf(frameNumber), this.#seed));
  }
}

function nonceOf(frameNumber: number): Uint8Array {
  const nonce = Buffer.alloc(NONCE_BYTES);
  nonce.writeUIntBE(frameNumber, NONCE_BYTES - NUMBER_BYTES, NUMBER_BYTES);
  return nonce;
}
