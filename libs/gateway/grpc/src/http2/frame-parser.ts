/**
 * Splits the data of a client into the preface and frames of at most 16 KiB. A frame's head has 3
 * bytes of payload length, 1 of type, 1 of flags and 4 of stream id.
 *
 * A frame within one chunk is delivered as a view of it. Only a frame that crosses chunks is copied
 * into its own buffer. Views stay valid while they are referenced, so chunks must not be
 * overwritten.
 */
import { ConnectionError, ErrorCode, FRAME_BYTES_MAX, FRAME_HEAD_BYTES } from './protocol.ts';

const PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n', 'latin1');
/** Clears the reserved top bit of a stream id. */
const STREAM_ID_MASK = 0x7fff_ffff;

/** The payload is `bytes[start..end)`. */
export type FrameSink = (
  type: number,
  flags: number,
  streamId: number,
  bytes: Buffer,
  start: number,
  end: number,
) => void;

export class FrameParser {
  readonly #sink: FrameSink;
  #prefaceBytesSeen = 0;
  #stopped = false;
  /** The beginning of an incomplete frame. Its first `#partialBytes` bytes have arrived. */
  #partial = Buffer.alloc(0);
  #partialBytes = 0;

  constructor(sink: FrameSink) {
    this.#sink = sink;
  }

  /** Ignores all further data, including the rest of the current chunk. */
  stop(): void {
    this.#stopped = true;
  }

  /** Throws `ConnectionError`. */
  push(chunk: Buffer): void {
    if (this.#stopped) return;
    let at = this.#prefaceBytesSeen === PREFACE.length ? 0 : this.#readPreface(chunk);
    if (this.#partialBytes > 0) at = this.#continuePartialFrame(chunk, at);
    while (!this.#stopped) {
      const rest = chunk.length - at;
      if (rest < FRAME_HEAD_BYTES) break;
      const length = lengthAt(chunk, at);
      if (rest < FRAME_HEAD_BYTES + length) break;
      this.#deliver(chunk, at, length);
      at += FRAME_HEAD_BYTES + length;
    }
    if (at < chunk.length && !this.#stopped) this.#keepPartialFrame(chunk, at);
  }

  #readPreface(chunk: Buffer): number {
    const count = Math.min(PREFACE.length - this.#prefaceBytesSeen, chunk.length);
    const seen = this.#prefaceBytesSeen;
    if (PREFACE.compare(chunk, 0, count, seen, seen + count) !== 0) {
      throw new ConnectionError(ErrorCode.protocolError, 'invalid HTTP/2 preface');
    }
    this.#prefaceBytesSeen += count;
    return count;
  }

  /** Passes on the frame that begins at `at`. */
  #deliver(bytes: Buffer, at: number, length: number): void {
    const id =
      (((bytes[at + 5] as number) << 24) |
        ((bytes[at + 6] as number) << 16) |
        ((bytes[at + 7] as number) << 8) |
        (bytes[at + 8] as number)) &
      STREAM_ID_MASK;
    const start = at + FRAME_HEAD_BYTES;
    const [type, flags] = [bytes[at + 3] as number, bytes[at + 4] as number];
    this.#sink(type, flags, id, bytes, start, start + length);
  }

  /** Keeps the beginning of an incomplete frame. */
  #keepPartialFrame(chunk: Buffer, at: number): void {
    const rest = chunk.length - at;
    const isLengthKnown = rest >= FRAME_HEAD_BYTES;
    const size = FRAME_HEAD_BYTES + (isLengthKnown ? lengthAt(chunk, at) : 0);
    this.#partial = Buffer.allocUnsafe(size);
    chunk.copy(this.#partial, 0, at);
    this.#partialBytes = rest;
  }

  /**
   * Adds to the incomplete frame: first its head, which gives the length, and then its payload.
   * Delivers the frame once it is complete. Returns the position up to which the chunk was used.
   */
  #continuePartialFrame(chunk: Buffer, from: number): number {
    let at = this.#fill(chunk, from, FRAME_HEAD_BYTES);
    if (this.#partialBytes < FRAME_HEAD_BYTES) return at;
    const length = lengthAt(this.#partial, 0);
    const size = FRAME_HEAD_BYTES + length;
    if (this.#partial.length < size) {
      const grown = Buffer.allocUnsafe(size);
      this.#partial.copy(grown, 0, 0, FRAME_HEAD_BYTES);
      this.#partial = grown;
    }
    at = this.#fill(chunk, at, size);
    if (this.#partialBytes < size) return at;
    const frame = this.#partial;
    this.#partialBytes = 0;
    this.#deliver(frame, 0, length);
    return at;
  }

  /**
   * Copies from `chunk` until `#partial` holds `upTo` bytes, or the chunk ends. Returns the new
   * position in the chunk.
   */
  #fill(chunk: Buffer, at: number, upTo: number): number {
    const count = Math.max(0, Math.min(upTo - this.#partialBytes, chunk.length - at));
    chunk.copy(this.#partial, this.#partialBytes, at, at + count);
    this.#partialBytes += count;
    return at + count;
  }
}

function lengthAt(bytes: Buffer, at: number): number {
  const length =
    ((bytes[at] as number) << 16) | ((bytes[at + 1] as number) << 8) | (bytes[at + 2] as number);
  if (length > FRAME_BYTES_MAX) {
    throw new ConnectionError(ErrorCode.frameSizeError, `a frame of ${length} bytes`);
  }
  return length;
}
