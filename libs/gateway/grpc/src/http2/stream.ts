/**
 * One request and its response (RFC 9113, section 5.1). A stream is open from its HEADERS until
 * both sides have ended it or one side has reset it.
 *
 * Most fields without `#` are managed by the connection. The stream's handler (`StreamReceiver`)
 * sets only `receiver`, `isPaused`, `onQueueEnd` and `sendRoomThreshold`, and otherwise uses the
 * methods. Those are safe to call at any time, because they send nothing if the stream no longer
 * exists.
 */

import type { Duplex } from 'node:stream';
import type { ErrorCode } from './protocol.ts';
import type { SendQueue } from './send-queue.ts';

/**
 * The local handler of a stream. The bytes that it receives are views, which stay valid while they
 * are referenced.
 */
export interface StreamReceiver {
  /** True if the request is a single message. A peer that does not end such a request in time is cut off. */
  readonly hasRequestTimeLimit: boolean;
  /** A part of the body. */
  data(bytes: Buffer, start: number, end: number): void;
  /** The peer has sent the whole request. */
  onRequestEnd(): void;
  /**
   * Called when the stream is reset or lost. Returns true if work for it continues. The stream then
   * counts against the connection's stream limit until it is answered, although that answer is not
   * sent.
   */
  onReset(): boolean;
  /** Called when the server closes. A call that would stay open until the peer ends it must end now. */
  onServerClose(): void;
  /** Called when the stream's queue has shrunk to `sendRoomThreshold` bytes or fewer. */
  onSendRoom(): void;
}

/** Sends data of a stream, with flow control. */
export interface StreamSender {
  sendResponse(
    stream: Http2Stream,
    headers: Buffer,
    prefix: Buffer,
    message: Uint8Array,
    trailers: Buffer,
  ): void;
  sendHeaders(stream: Http2Stream, block: Buffer, endStream: boolean): void;
  sendMessage(stream: Http2Stream, prefix: Buffer, message: Uint8Array): void;
  sendTrailers(stream: Http2Stream, block: Buffer): void;
  abort(stream: Http2Stream, code: ErrorCode): void;
  retireConnection(): void;
  /** Whether the bytes queued on the connection exceed its memory limit. */
  readonly isOverfull: boolean;
  /** Whether the peer is far behind with reading. */
  readonly isBackedUp: boolean;
  readonly socket: Duplex;
}

export class Http2Stream {
  readonly id: number;
  /** When the request arrived, according to `performance.now()`. */
  readonly arrivedMs: number;
  readonly contentLength: number | undefined;
  receiver: StreamReceiver | undefined;
  /** Whether the peer may still send. */
  remoteOpen = true;
  /** Whether the last frame of the response is still to be sent. */
  localOpen = true;
  /**
   * Whether the request is still being handled. Such a stream counts against the connection's
   * stream limit, even after a reset.
   */
  isHandlerRunning = true;
  /** True until the stream is closed or reset. */
  alive = true;
  /**
   * While true, the receive window is not replenished, so the peer soon has to stop sending.
   * `resume` clears this flag.
   */
  isPaused = false;
  receivedBytes = 0;
  receiveWindow: number;
  sendWindow: number;
  /** Data that waits for a window or the socket. Undefined if there is none. */
  queue: SendQueue | undefined;
  /** Called once when the queue is sent or dropped. */
  onQueueEnd: (() => void) | undefined;
  /** The receiver's `onSendRoom` is called once when the queue shrinks to this many bytes. -1 disables the call. */
  sendRoomThreshold = -1;
  /** Sent when the queue is empty. */
  trailers: Uint8Array | undefined;
  /** The timestamp at which the queue last made progress. */
  lastProgressMs = 0;
  readonly #sender: StreamSender;
  readonly #replenishReceiveWindow: (stream: Http2Stream) => void;

  constructor(
    request: {
      readonly id: number;
      readonly arrivedMs: number;
      readonly contentLength: number | undefined;
    },
    windows: { readonly receive: number; readonly send: number },
    sender: StreamSender,
    replenishReceiveWindow: (stream: Http2Stream) => void,
  ) {
    this.id = request.id;
    this.arrivedMs = request.arrivedMs;
    this.contentLength = request.contentLength;
    this.receiveWindow = windows.receive;
    this.sendWindow = windows.send;
    this.#sender = sender;
    this.#replenishReceiveWindow = replenishReceiveWindow;
  }

  /** Lets the peer send the rest of its request. */
  resume(): void {
    this.isPaused = false;
    if (this.alive && this.remoteOpen) this.#replenishReceiveWindow(this);
  }

  /** Sends a whole response. `prefix` is copied. The stream takes ownership of `message`. */
  sendResponse(headers: Buffer, prefix: Buffer, message: Uint8Array, trailers: Buffer): void {
    this.#sender.sendResponse(this, headers, prefix, message, trailers);
  }

  /** Sends a response of header fields only, or the beginning of a longer one. */
  sendHeaders(block: Buffer, endStream: boolean): void {
    this.#sender.sendHeaders(this, block, endStream);
  }

  /**
   * Sends a message between headers and trailers. `prefix` is copied. `message` must not change
   * before it is sent.
   */
  sendMessage(prefix: Buffer, message: Uint8Array): void {
    this.#sender.sendMessage(this, prefix, message);
  }

  /** Ends the response after the queued data. */
  sendTrailers(block: Buffer): void {
    this.#sender.sendTrailers(this, block);
  }

  /** Resets the stream and drops its queue. The receiver is notified as for any other reset. */
  abort(code: ErrorCode): void {
    this.#sender.abort(this, code);
  }

  /** Asks the peer to open no more streams on this connection, which closes after its last one. */
  retireConnection(): void {
    this.#sender.retireConnection();
  }

  /** The socket of the stream's connection. */
  get socket(): Duplex {
    return this.#sender.socket;
  }

  get isBackedUp(): boolean {
    return this.#sender.isBackedUp;
  }

  get queuedBytes(): number {
    return this.queue === undefined ? 0 : this.queue.length;
  }

  /**
   * Whether the connection holds too many bytes. Then streams that hold more than their share
   * should end.
   */
  get isConnectionOverfull(): boolean {
    return this.#sender.isOverfull;
  }
}
