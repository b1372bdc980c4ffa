/**
 * The wire format of a link: a stream of pieces, each prefixed with its u32 length. Below, a middle
 * dot means "followed by", and `u8+x` is `x` prefixed with its u8 length.
 *
 *   dialer sends     greeting · proof · messages
 *   listener sends   challenge · proof · receipts
 *
 *   greeting    u8 version · 32 bytes nonce · u8+cluster · u8+group · u8+lane · u8+from · u8+to
 *   challenge   32 bytes nonce
 *   nonce       8 bytes encryption offer · 8 bytes link tag offer · 16 random bytes
 *   proof       32 bytes MAC (`handshake.ts`)
 *   message     u8+subject · payload
 *   receipt     u32: count of newly received message bytes, including length prefixes
 *
 * An offer is a fixed marker in the nonce, by which a side proposes a feature. A side that does not
 * make the offer sends random bytes instead. If both sides offer encryption, TLS starts after the
 * proofs.
 *
 * A message's payload is a frame of the bus, which ends with a MAC. A link tag is a secret that
 * belongs to one TLS connection. Where it is used, it replaces that MAC (`link-frames.ts`).
 *
 * The receipt `NAME_TAKEN` means that another process has the dialer's name, and closes the link.
 */
import { Limits } from '@kvstore/contract';
import {
  assert,
  type ByteParts,
  ByteReader,
  ByteWriter,
  DecodeError,
  decodeUtf8,
  encodeUtf8,
  partsLength,
  partsOf,
} from '@kvstore/std';

export const NONCE_BYTES = 32;
/** Maximum size of a piece before the peer has authenticated. */
export const HANDSHAKE_BYTES_MAX = 512;
/** The subject's length byte, the longest subject, and the largest frame. */
export const MESSAGE_BYTES_MAX = 1 + 0xff + Limits.frameBytesMax;
export const RECEIPT_BYTES = 4;
/** Larger than any real receipt. */
export const NAME_TAKEN = 0xffff_ffff;
const LENGTH_BYTES = 4;
const VERSION = 1;
/**
 * Payloads up to this size are copied into one buffer with their subject. That is cheaper than two
 * writes.
 */
const JOINED_BYTES_MAX = 3_072;

export interface Greeting {
  readonly nonce: Uint8Array;
  readonly cluster: string;
  readonly group: string;
  readonly lane: string;
  readonly from: string;
  readonly to: string;
}

export interface LinkMessage<Bytes = Uint8Array> {
  readonly subject: string;
  readonly payload: Bytes;
}

export type OutgoingMessage = LinkMessage<ByteParts>;

export function encodeGreeting({ nonce, cluster, group, lane, from, to }: Greeting): Uint8Array {
  const writer = new ByteWriter().u8(VERSION).raw(nonce);
  for (const name of [cluster, group, lane, from, to]) writer.bytes8(encodeUtf8(name));
  return writer.finish();
}

/** Throws `DecodeError`. */
export function decodeGreeting(bytes: Uint8Array): Greeting {
  const reader = new ByteReader(bytes);
  if (reader.u8() !== VERSION) throw new DecodeError('unsupported link protocol version');
  const name = (): string => decodeUtf8(reader.bytes8());
  const greeting = {
    nonce: reader.raw(NONCE_BYTES),
    cluster: name(),
    group: name(),
    lane: name(),
    from: name(),
    to: name(),
  };
  reader.end();
  return greeting;
}

export function encodePiece(bytes: Uint8Array): Uint8Array {
  return new ByteWriter(LENGTH_BYTES + bytes.length).bytes32(bytes).finish();
}

/**
 * Encodes a message as one piece, without copying a large payload. If `tag` is given, it replaces
 * the payload's last bytes, which authenticate the frame, and must lie in its last part.
 */
export function encodeMessage(
  { subject, payload }: OutgoingMessage,
  tag?: Uint8Array,
): readonly Uint8Array[] {
  assert(subject.length <= 0xff, 'a subject on a link must have at most 255 characters');
  const headBytes = LENGTH_BYTES + 1 + subject.length;
  const payloadBytes = partsLength(payload);
  const isJoined = ArrayBuffer.isView(payload) && payloadBytes <= JOINED_BYTES_MAX;
  const head = Buffer.allocUnsafe(headBytes + (isJoined ? payloadBytes : 0));
  head.writeUInt32BE(headBytes - LENGTH_BYTES + payloadBytes, 0);
  head[LENGTH_BYTES] = subject.length;
  // Subjects are ASCII.
  for (let i = 0; i < subject.length; i++) head[LENGTH_BYTES + 1 + i] = subject.charCodeAt(i);
  if (!isJoined) return [head, ...withTag(partsOf(payload), tag)];
  head.set(payload, headBytes);
  if (tag) head.set(tag, head.length - tag.length);
  return [head];
}

function withTag(parts: readonly Uint8Array[], tag: Uint8Array | undefined): readonly Uint8Array[] {
  if (tag === undefined) return parts;
  const untagged = (parts.at(-1) as Uint8Array).subarray(0, -tag.length);
  return [...parts.slice(0, -1), ...(untagged.length > 0 ? [untagged] : []), tag];
}

/** The bytes that a receipt counts for a message. */
export function messageBytes({ subject, payload }: OutgoingMessage): number {
  return LENGTH_BYTES + 1 + subject.length + partsLength(payload);
}

/** Decodes a piece; the payload is a view into it. Throws `DecodeError`. */
export function decodeMessage(bytes: Uint8Array): LinkMessage {
  const reader = new ByteReader(bytes);
  return { subject: reader.name8(), payload: reader.raw(reader.remaining) };
}

export function encodeReceipt(bytes: number): Uint8Array {
  return new ByteWriter(LENGTH_BYTES + RECEIPT_BYTES).u32(RECEIPT_BYTES).u32(bytes).finish();
}

/** Throws `DecodeError`. */
export function decodeReceipt(piece: Uint8Array): number {
  const reader = new ByteReader(piece);
  const bytes = reader.u32();
  reader.end();
  return bytes;
}

/**
 * Splits the stream into pieces. Buffers at most one piece and one chunk, and rejects any length
 * above `bytesMax`.
 */
export class PieceReader {
  readonly #pieceBytesMax: number;
  /** The bytes of the next piece received so far. */
  #bufferedChunks: Uint8Array[] = [];
  #bufferedBytes = 0;
  /** Bytes needed before the next piece can be parsed. */
  #neededBytes = LENGTH_BYTES;

  constructor(bytesMax: number) {
    this.#pieceBytesMax = bytesMax;
  }

  /** Whether no partial piece is buffered. */
  get isEmpty(): boolean {
    return this.#bufferedBytes === 0;
  }

  /**
   * Returns the pieces that are now complete, as views into the chunk where possible. Throws
   * `DecodeError`.
   */
  feed(chunk: Uint8Array): readonly Uint8Array[] {
    this.#bufferedChunks.push(chunk);
    this.#bufferedBytes += chunk.length;
    if (this.#bufferedBytes < this.#neededBytes) return [];
    const bytes =
      this.#bufferedChunks.length === 1
        ? chunk
        : Buffer.concat(this.#bufferedChunks, this.#bufferedBytes);
    const reader = new ByteReader(bytes);
    const pieces: Uint8Array[] = [];
    let pieceStart = 0;
    this.#neededBytes = LENGTH_BYTES;
    while (bytes.length - pieceStart >= LENGTH_BYTES) {
      const length = reader.u32();
      if (length > this.#pieceBytesMax) throw new DecodeError('a piece that is too long');
      const pieceBytes = LENGTH_BYTES + length;
      const isIncomplete = bytes.length - pieceStart < pieceBytes;
      if (isIncomplete) {
        this.#neededBytes = pieceBytes;
        break;
      }
      pieces.push(reader.raw(length));
      pieceStart += pieceBytes;
    }
    this.#bufferedChunks = pieceStart === bytes.length ? [] : [bytes.subarray(pieceStart)];
    this.#bufferedBytes = bytes.length - pieceStart;
    return pieces;
  }
}
