/**
 * The sending side of one connection: flow-control windows, and the streams that wait for them (RFC
 * 9113, section 5.2).
 *
 * DATA goes straight to the connection's shared output buffer, or waits in its stream's queue.
 * A message is queued if it does not fit the windows or one frame, and also in these cases:
 *   - A streamed message (`sendMessage`) is queued behind earlier ones, and while the socket
 *     applies backpressure (`isBlocked`).
 *   - A whole response (`sendResponse`) is queued only if it is large and the connection has many
 *     unsent bytes (`isBackedUp`). A small one is written even under backpressure.
 *
 * Invariants
 *   1. DATA never exceeds the connection's window, the stream's window, or the smallest maximum
 *      frame size.
 *   2. A stream is in `#queuedStreams` exactly while it has a queue. After it has sent a frame, it
 *      moves behind the others.
 *   3. While the socket applies backpressure, queued DATA stays queued. The queues are limited by
 *      the windows and the number of streams.
 *   4. `queuedBytes` is the sum over all queues.
 */
import type { Duplex } from 'node:stream';
import {
  ConnectionError,
  ErrorCode,
  Flag,
  FRAME_BYTES_MAX,
  FRAME_HEAD_BYTES,
  FrameType,
  WINDOW_DEFAULT,
  WINDOW_MAX,
} from './protocol.ts';
import { type Output, writeFrameHead } from './output.ts';
import { SendQueue } from './send-queue.ts';
import type { Http2Stream, StreamSender } from './stream.ts';

/** What the sender reports to the connection. */
export interface SenderHost {
  readonly nowMs: number;
  /** The last frame of the response was written. */
  onLocalEnd(stream: Http2Stream): void;
  /**
   * The stream's call has handed over its whole response, and no longer counts as in progress. May
   * be called more than once, and for a stream that no longer exists.
   */
  onWorkEnd(stream: Http2Stream): void;
  resetStream(stream: Http2Stream, code: ErrorCode): void;
  readonly retire: () => void;
}

/**
 * A stream's handler is notified when its queue shrinks to `sendRoomThreshold` bytes. No queue can
 * shrink to this value.
 */
const NEVER_NOTIFY = -1;
const COPY_BY_LOOP_MAX = 48;
const BACKLOG_BYTES = 256 * 1024;
/**
 * While the connection has a backlog, a response above this size goes to its stream's queue instead
 * of the shared output buffer. The gRPC call can then see that the response is unsent, and account
 * for the response's memory.
 */
const UNQUEUED_BYTES_MAX = 2 * 1024;

export class Sender implements StreamSender {
  readonly #output: Output;
  readonly #host: SenderHost;
  readonly #queuedBytesMax: number;
  readonly #queuedStreams = new Set<Http2Stream>();
  /**
   * Streams whose queue has room again. `pump` notifies their `receiver`, which is the local
   * handler of the stream, not the peer.
   */
  #streamsWithRoom: Http2Stream[] = [];
  #connectionWindow = WINDOW_DEFAULT;
  #queuedBytes = 0;

  constructor(output: Output, host: SenderHost, queuedBytesMax: number) {
    this.#output = output;
    this.#host = host;
    this.#queuedBytesMax = queuedBytesMax;
  }

  get socket(): Duplex {
    return this.#output.socket;
  }

  /** Whether more bytes wait for windows or the socket than the connection should hold. */
  get isOverfull(): boolean {
    return this.#queuedBytes > this.#queuedBytesMax;
  }

  /** Whether the connection has a backlog, in which case large responses are queued. */
  get isBackedUp(): boolean {
    return this.#queuedBytes + this.#output.waitingBytes > BACKLOG_BYTES;
  }

  /**
   * Sends a whole response that has one message. `prefix` is the gRPC length prefix of that
   * message. The frames are written at once if they may be sent now. Otherwise the message is
   * queued.
   */
  sendResponse(
    stream: Http2Stream,
    headers: Buffer,
    prefix: Buffer,
    message: Uint8Array,
    trailers: Buffer,
  ): void {
    if (!this.#maySend(stream)) return this.#host.onWorkEnd(stream);
    const length = prefix.length + message.length;
    const sendableBytes = Math.min(this.#connectionWindow, stream.sendWindow, FRAME_BYTES_MAX);
    if (length > sendableBytes || (length > UNQUEUED_BYTES_MAX && this.isBackedUp)) {
      this.sendHeaders(stream, headers, /* endStream */ false);
      this.#enqueue(stream, prefix, message);
      this.sendTrailers(stream, trailers);
      return;
    }
    this.#connectionWindow -= length;
    stream.sendWindow -= length;
    const out = this.#output;
    const { id } = stream;
    let at = out.reserve(3 * FRAME_HEAD_BYTES + headers.length + length + trailers.length);
    const { bytes } = out;
    writeFrameHead(bytes, at, headers.length, FrameType.headers, Flag.endHeaders, id);
    at = copy(headers, bytes, at + FRAME_HEAD_BYTES);
    writeFrameHead(bytes, at, length, FrameType.data, 0, id);
    at = copy(prefix, bytes, at + FRAME_HEAD_BYTES);
    at = copy(message, bytes, at);
    const flags = Flag.endHeaders | Flag.endStream;
    writeFrameHead(bytes, at, trailers.length, FrameType.headers, flags, id);
    copy(trailers, bytes, at + FRAME_HEAD_BYTES);
    this.#finishStream(stream);
  }

  sendHeaders(stream: Http2Stream, block: Buffer, endStream: boolean): void {
    if (!stream.alive || !stream.localOpen) {
      if (endStream) this.#host.onWorkEnd(stream);
      return;
    }
    this.#writeHeaderBlock(stream.id, block, endStream ? Flag.endStream : 0);
    if (endStream) this.#finishStream(stream);
  }

  sendMessage(stream: Http2Stream, prefix: Buffer, message: Uint8Array): void {
    if (!stream.alive || !stream.localOpen) return;
    const out = this.#output;
    const length = prefix.length + message.length;
    const sendableBytes = Math.min(this.#connectionWindow, stream.sendWindow, FRAME_BYTES_MAX);
    if (stream.queue !== undefined || length > sendableBytes || out.isBlocked) {
      this.#enqueue(stream, prefix, message);
      return this.#sendQueued(stream);
    }
    this.#connectionWindow -= length;
    stream.sendWindow -= length;
    const at = out.reserve(FRAME_HEAD_BYTES + length);
    writeFrameHead(out.bytes, at, length, FrameType.data, 0, stream.id);
    const messageAt = copy(prefix, out.bytes, at + FRAME_HEAD_BYTES);
    copy(message, out.bytes, messageAt);
  }

  sendTrailers(stream: Http2Stream, block: Buffer): void {
    if (!this.#maySend(stream)) return this.#host.onWorkEnd(stream);
    if (stream.queue === undefined) {
      this.#writeHeaderBlock(stream.id, block, Flag.endStream);
      this.#finishStream(stream);
      return;
    }
    // The trailers must follow the queued DATA. `#onQueueEmptied` sends them.
    stream.trailers = block;
    this.#host.onWorkEnd(stream);
    this.#sendQueued(stream);
  }

  retireConnection(): void {
    this.#host.retire();
  }

  abort(stream: Http2Stream, code: ErrorCode): void {
    if (stream.alive) this.#host.resetStream(stream, code);
  }

  /** The peer has widened the connection's window. `pump` uses the new room. */
  widenConnection(increment: number): void {
    this.#connectionWindow += increment;
    if (this.#connectionWindow > WINDOW_MAX) {
      throw new ConnectionError(ErrorCode.flowControlError, 'a window above 2^31-1');
    }
  }

  /** Returns false if the window would exceed 2^31-1. */
  widenStream(stream: Http2Stream, increment: number): boolean {
    stream.sendWindow += increment;
    return stream.sendWindow <= WINDOW_MAX;
  }

  /** Drops the stream's queue, once the queue is empty or the stream no longer exists. */
  dropQueue(stream: Http2Stream): void {
    this.#queuedBytes -= stream.queuedBytes;
    stream.queue = undefined;
    stream.trailers = undefined;
    this.#queuedStreams.delete(stream);
    stream.onQueueEnd?.();
    stream.onQueueEnd = undefined;
  }

  /** Returns the streams whose queue last made progress before the time `beforeMs`. */
  stalledStreams(beforeMs: number): readonly Http2Stream[] {
    return [...this.#queuedStreams].filter(({ lastProgressMs }) => lastProgressMs < beforeMs);
  }

  /**
   * Sends as much as windows and socket allow, one frame per stream in turn. Then notifies the
   * `receiver` of each stream whose queue has room again.
   */
  pump(): void {
    for (const stream of this.#queuedStreams) {
      if (this.#output.isBlocked || this.#connectionWindow <= 0) break;
      const wasSent = this.#sendDataFrame(stream);
      if (!wasSent || stream.queue === undefined) continue;
      // Move the stream to the end, or the first streams would use up the whole window. This loop
      // then reaches the stream again, after the others.
      this.#queuedStreams.delete(stream);
      this.#queuedStreams.add(stream);
    }
    if (this.#streamsWithRoom.length === 0) return;
    const streamsWithRoom = this.#streamsWithRoom;
    this.#streamsWithRoom = [];
    for (const stream of streamsWithRoom) stream.receiver?.onSendRoom();
  }

  /** Sends as much as possible of one stream. */
  #sendQueued(stream: Http2Stream): void {
    while (stream.queue !== undefined && !this.#output.isBlocked) {
      const wasSent = this.#sendDataFrame(stream);
      if (!wasSent) return;
    }
  }

  /** False if the stream no longer exists, or its response is already complete. */
  #maySend(stream: Http2Stream): boolean {
    return stream.alive && stream.localOpen && stream.trailers === undefined;
  }

  #enqueue(stream: Http2Stream, prefix: Buffer, message: Uint8Array): void {
    if (stream.queue === undefined) {
      stream.queue = new SendQueue();
      stream.lastProgressMs = this.#host.nowMs;
      this.#queuedStreams.add(stream);
    }
    stream.queue.push(prefix);
    stream.queue.push(message);
    this.#queuedBytes += prefix.length + message.length;
  }

  /** Sends one frame. Returns false if a window is used up. */
  #sendDataFrame(stream: Http2Stream): boolean {
    const queue = stream.queue as SendQueue;
    const length = Math.min(
      this.#connectionWindow,
      stream.sendWindow,
      FRAME_BYTES_MAX,
      queue.length,
    );
    if (length <= 0) return false;
    const at = this.#output.reserve(FRAME_HEAD_BYTES + length);
    writeFrameHead(this.#output.bytes, at, length, FrameType.data, 0, stream.id);
    queue.take(this.#output.bytes, at + FRAME_HEAD_BYTES, length);
    this.#connectionWindow -= length;
    this.#queuedBytes -= length;
    stream.sendWindow -= length;
    stream.lastProgressMs = this.#host.nowMs;
    // The receiver gets a single notification when the queue shrinks to `sendRoomThreshold` bytes.
    if (queue.length <= stream.sendRoomThreshold) {
      stream.sendRoomThreshold = NEVER_NOTIFY;
      this.#streamsWithRoom.push(stream);
    }
    if (queue.length === 0) this.#onQueueEmptied(stream);
    return true;
  }

  #onQueueEmptied(stream: Http2Stream): void {
    const { trailers } = stream;
    this.dropQueue(stream);
    if (trailers === undefined) return;
    this.#writeHeaderBlock(stream.id, trailers, Flag.endStream);
    this.#finishStream(stream);
  }

  #finishStream(stream: Http2Stream): void {
    stream.localOpen = false;
    this.#host.onWorkEnd(stream);
    this.#host.onLocalEnd(stream);
  }

  /** Writes HEADERS, and CONTINUATION if the block does not fit in one frame. */
  #writeHeaderBlock(id: number, block: Uint8Array, flags: number): void {
    const max = FRAME_BYTES_MAX;
    const firstFrameFlags = block.length <= max ? Flag.endHeaders | flags : flags;
    this.#output.writeFrame(FrameType.headers, firstFrameFlags, id, block.subarray(0, max));
    for (let at = max; at < block.length; at += max) {
      const continuationFlags = at + max >= block.length ? Flag.endHeaders : 0;
      this.#output.writeFrame(
        FrameType.continuation,
        continuationFlags,
        id,
        block.subarray(at, at + max),
      );
    }
  }
}

/** Returns the offset after the copied bytes. For a few bytes, a loop is faster than `set`. */
function copy(from: Uint8Array, to: Buffer, at: number): number {
  const { length } = from;
  if (length > COPY_BY_LOOP_MAX) to.set(from, at);
  else for (let i = 0; i < length; i++) to[at + i] = from[i] as number;
  return at + length;
}
