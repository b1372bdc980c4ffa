/**
 * A call that is answered by a stream of messages, with flow control: the writer is notified when to
 * wait and when to continue. A message costs at most one copy into the connection's buffer, and no
 * promise, timer or emitter.
 *
 * The class has two further uses. `writeInParts` sends a single large message piece by piece. And
 * `BidiCall` extends it with a stream of requests; without that, the whole request has arrived
 * before the call is created.
 *
 * Invariants
 *   1. A writer that waits after `write` returns false is never cut off because of unsent bytes. At
 *      most `HIGH_WATER_BYTES` plus one message are queued here.
 *   2. A writer that does not wait is cut off if it writes while more than `CUT_OFF_BYTES` are
 *      queued, or earlier if the whole connection has too much queued.
 *   3. `onEnd` is called once, unless the handler has called `end` before. Afterwards nothing is
 *      called, and no new message is sent.
 */
import type { Duplex } from 'node:stream';
import { assert } from '@kvstore/std';
import { ErrorCode } from '../http2/protocol.ts';
import type { Http2Stream, StreamReceiver } from '../http2/stream.ts';
import { type CallDetails, type CallLimits, CLOSING, UNEXPECTED } from './call.ts';
import { tooLarge } from './message-reader.ts';
import type { Metadata } from './metadata.ts';
import {
  messagePrefix,
  OK_TRAILERS,
  onlyTrailers,
  RESPONSE_HEADERS,
  trailers,
} from './response.ts';
import { StatusCode, type Status } from './status.ts';

/**
 * Above this many queued bytes, `write` tells the writer to wait. The value is the 64 MiB that a
 * connection may queue (`queuedBytesMax`), divided by its 1,024 streams.
 */
const HIGH_WATER_BYTES = 64 * 1024;
/** A waiting writer may continue once the queue has shrunk to this size. */
const LOW_WATER_BYTES = 16 * 1024;
const CUT_OFF_BYTES = 1024 * 1024;
const TIMER_MS_MAX = 0x7fff_ffff;

const NO_PREFIX = Buffer.alloc(0);
const OK: Status = { code: StatusCode.ok, message: '' };
const DEADLINE_PASSED: Status = {
  code: StatusCode.deadlineExceeded,
  message: 'The deadline has passed.',
};
const TOO_SLOW: Status = {
  code: StatusCode.resourceExhausted,
  message: 'The caller is not reading its responses.',
};

/** The handler owns `message`. */
export type StreamHandler = (message: Buffer, call: StreamCall) => void;

export class StreamCall implements StreamReceiver {
  /**
   * Whether the peer is expected to finish its request soon. If false, the time limit for sending a
   * whole request does not apply.
   */
  readonly hasRequestTimeLimit: boolean = false;
  /**
   * Called after `write` has returned `false`, when the peer has read enough and `write` may be
   * called again.
   */
  onDrain: (() => void) | undefined;
  /**
   * Called when the call ends for any reason other than the handler calling `end`: the peer has
   * cancelled the call or does not read, the time limit has passed, the connection is lost, or the
   * server closes.
   */
  onEnd: (() => void) | undefined;
  readonly #stream: Http2Stream;
  readonly #details: CallDetails;
  readonly #limits: CallLimits;
  readonly #headers: Buffer;
  readonly #deadlineTimer: NodeJS.Timeout | undefined;
  #headersSent = false;
  #awaitsDrain = false;
  #isEnded = false;
  /** True while `writeInParts` sends its message. */
  #isWritingInParts = false;

  constructor(
    stream: Http2Stream,
    details: CallDetails,
    limits: CallLimits,
    headers: Buffer = RESPONSE_HEADERS,
  ) {
    this.#stream = stream;
    this.#details = details;
    this.#limits = limits;
    this.#headers = headers;
    const { timeoutMs } = details;
    // A timeout that is too long for a timer (over 24 days) is not enforced. Clamping it would end
    // a long-lived call too early.
    if (timeoutMs !== undefined && timeoutMs <= TIMER_MS_MAX) {
      const leftMs = Math.max(timeoutMs - (performance.now() - stream.arrivedMs), 1);
      this.#deadlineTimer = setTimeout(
        () => this.terminate(DEADLINE_PASSED, ErrorCode.cancel),
        leftMs,
      ).unref();
    }
  }

  /** When the header fields arrived, according to `performance.now()`. */
  get arrivedMs(): number {
    return this.#stream.arrivedMs;
  }

  /**
   * The timeout, counted from the call's arrival, or undefined if the caller has set none. The call
   * ends automatically when it expires.
   */
  get timeoutMs(): number | undefined {
    return this.#details.timeoutMs;
  }

  get metadata(): Metadata {
    return this.#details.metadata;
  }

  /** The socket of the call's connection. */
  get socket(): Duplex {
    return this.#stream.socket;
  }

  /** Whether the call was ended by either side. Later messages are dropped. */
  get isEnded(): boolean {
    return this.#isEnded;
  }

  /** Bytes that were not sent yet. */
  get bufferedBytes(): number {
    return this.#stream.queuedBytes;
  }

  /**
   * The bytes of `message` must never change afterwards: it may be queued, and a large one is not
   * copied. So one buffer can be written to many calls, and is in memory only once.
   *
   * Returns false if the call has ended or the writer must wait for `onDrain`. If the writer keeps
   * writing, the call ends with RESOURCE_EXHAUSTED when 1 MiB is queued, or earlier if the
   * connection has no more room.
   */
  write(message: Uint8Array): boolean {
    if (this.#isEnded) return false;
    const stream = this.#stream;
    const { responseBytesMax } = this.#limits;
    if (message.length > responseBytesMax) {
      this.terminate(tooLarge('response', message.length, responseBytesMax));
      return false;
    }
    if (stream.queuedBytes > HIGH_WATER_BYTES && this.#isQueueOverfull()) {
      this.terminate(TOO_SLOW);
      return false;
    }
    return this.#send(messagePrefix(message.length), message);
  }

  /**
   * Sends one message of `length` bytes in parts, and ends the call. The next part is requested
   * when the peer has read most of the previous part, so the message is never fully in memory.
   * Closes `parts` early if the call ends. If `parts` throws, the error is rethrown, and the
   * handler must end the call with the status for that error.
   */
  async writeInParts(length: number, parts: AsyncIterable<Uint8Array>): Promise<void> {
    assert(length <= this.#limits.responseBytesMax, 'the message is too large');
    // Wakes the loop below while it waits for room. The end of the call wakes it too, so that it
    // can return.
    let resumeWriting = (): void => undefined;
    this.onDrain = () => resumeWriting();
    this.onEnd = () => resumeWriting();
    this.#isWritingInParts = true;
    let prefix = Buffer.from(messagePrefix(length));
    for await (const part of parts) {
      if (this.#isEnded) return;
      const hasRoom = this.#send(prefix, part);
      // The parts form one message, so only the first part has the length prefix.
      prefix = NO_PREFIX;
      if (!hasRoom) await new Promise<void>((resolve) => (resumeWriting = resolve));
      if (this.#isEnded) return;
    }
    this.end();
  }

  /** Returns false if the writer must wait. */
  #send(prefix: Buffer, bytes: Uint8Array): boolean {
    const stream = this.#stream;
    if (!this.#headersSent) stream.sendHeaders(this.#headers, /* endStream */ false);
    this.#headersSent = true;
    stream.sendMessage(prefix, bytes);
    if (stream.queuedBytes <= HIGH_WATER_BYTES) return true;
    // The queue is full. Setting `sendRoomThreshold` asks the stream to call `onSendRoom` once.
    this.#awaitsDrain = true;
    stream.sendRoomThreshold = LOW_WATER_BYTES;
    return false;
  }

  /** Ends the call after the queued messages are sent. The default status is OK. */
  end(status: Status = OK): void {
    if (this.#isEnded) return;
    this.#markEnded();
    if (status.retiresConnection === true) this.#stream.retireConnection();
    const isOk = status.code === StatusCode.ok && status.metadata === undefined;
    if (!this.#headersSent) this.#stream.sendHeaders(onlyTrailers(status), /* endStream */ true);
    else this.#stream.sendTrailers(isOk ? OK_TRAILERS : trailers(status));
  }

  /** Drops the queued messages, even after `end`. Clients see UNAVAILABLE. */
  abort(): void {
    this.#stream.abort(ErrorCode.refusedStream);
  }

  /** Runs code of the handler. If it throws, only this call ends, and not the connection. */
  runGuarded(callback: (() => void) | undefined): void {
    try {
      callback?.();
    } catch (error) {
      this.#limits.onError(error);
      this.end(UNEXPECTED);
    }
  }

  data(_bytes: Buffer, _start: number, _end: number): void {
    // Nothing to do: the request has already ended.
  }

  onRequestEnd(): void {
    // Nothing to do: the request has already ended.
  }

  /**
   * Called when the stream is reset or lost. Returns whether work for it continues, which is never
   * the case here.
   */
  onReset(): boolean {
    if (this.#isEnded) return false;
    this.#markEnded();
    this.runGuarded(this.onEnd);
    return false;
  }

  /** Called when the server shuts down. */
  onServerClose(): void {
    // A single message that is being sent in parts may finish, like the response of a unary call.
    if (this.#isEnded || this.#isWritingInParts) return;
    this.end(CLOSING);
    this.runGuarded(this.onEnd);
  }

  /** Called when the send queue has shrunk to `sendRoomThreshold` bytes. */
  onSendRoom(): void {
    if (!this.#awaitsDrain || this.#isEnded) return;
    // The queue has grown again since it shrank. The stream notifies only once, so ask again.
    if (this.#stream.queuedBytes > LOW_WATER_BYTES) {
      this.#stream.sendRoomThreshold = LOW_WATER_BYTES;
      return;
    }
    this.#awaitsDrain = false;
    this.runGuarded(this.onDrain);
  }

  /**
   * Ends the call from this side, at once. If nothing is queued, `status` is sent. Otherwise the
   * stream is reset with `code`, which drops the queued messages, and clients derive the status
   * from that code (gRPC, PROTOCOL-HTTP2.md). The default code means RESOURCE_EXHAUSTED.
   */
  protected terminate(status: Status, code: ErrorCode = ErrorCode.enhanceYourCalm): void {
    if (this.#isEnded) return;
    // Aborting leads to `onReset`, which marks the call as ended and calls `onEnd`.
    if (this.#stream.queuedBytes > 0) return this.#stream.abort(code);
    this.end(status);
    this.runGuarded(this.onEnd);
  }

  /** Called when the call is over, to free what was kept for its request. */
  protected onReleased(): void {
    // Nothing is kept here.
  }

  /** Whether too many bytes are queued, on the whole connection (`isConnectionOverfull`) or on this stream. */
  #isQueueOverfull(): boolean {
    return this.#stream.isConnectionOverfull || this.#stream.queuedBytes > CUT_OFF_BYTES;
  }

  #markEnded(): void {
    this.#isEnded = true;
    clearTimeout(this.#deadlineTimer);
    this.onReleased();
  }
}
