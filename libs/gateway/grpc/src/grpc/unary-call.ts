/**
 * A call with one request message and one response message. On the fast path, the request message
 * arrives in one piece with the end of the stream, and the handler gets a view of the received
 * chunk, without a copy. The response is written together with its headers and trailers. No
 * promise, emitter or stream is created.
 *
 * A call with a streamed response also begins here, and is handed over by `startStream`.
 *
 * Invariants
 *   1. The handler is called at most once, when the whole request has arrived.
 *   2. The caller gets one answer: from the handler, or a refusal before the handler was called.
 *   3. While a large message waits for memory, flow control pauses its sender. The wait is cut
 *      short if the caller cancels or the stream times out as stalled.
 */
import type { Duplex } from 'node:stream';
import { assert, type Permit } from '@kvstore/std';
import { FIRST_WINDOW_BYTES } from '../http2/limits.ts';
import type { Http2Stream, StreamReceiver } from '../http2/stream.ts';
import { type CallDetails, type CallLimits, WRONG_MESSAGE_COUNT, UNEXPECTED } from './call.ts';
import { MessageReader, NO_ROOM, tooLarge, type MessageSink } from './message-reader.ts';
import type { Metadata } from './metadata.ts';
import {
  HEADERS_WITH_CODINGS,
  messagePrefix,
  OK_TRAILERS,
  onlyTrailers,
  PREFIX_BYTES,
  RESPONSE_HEADERS,
  trailers,
} from './response.ts';
import { type ResponseMetadata, type Status, StatusCode } from './status.ts';
import { StreamCall } from './stream-call.ts';
import type { CompressedCall } from './decompress.ts';

/**
 * The handler owns `message`. The buffer may be a view into a received chunk, so holding on to it
 * can keep up to 64 KiB of other data in memory.
 */
export type UnaryHandler = (message: Buffer, call: UnaryCall) => void;

/**
 * Besides the handler, three objects call into this class. A request passes them in this order:
 *   1. The HTTP/2 connection (`StreamReceiver`) passes each chunk to `data`.
 *   2. Off the fast path, a `MessageReader` collects the chunks, and calls `onLengthAnnounced` and
 *      `onMessage` (`MessageSink`).
 *   3. The connection calls `onRequestEnd`, which runs the handler. A compressed message first goes
 *      to the decompressor, and returns through `onDecompressed` (`CompressedCall`).
 */
export class UnaryCall implements StreamReceiver, MessageSink, CompressedCall {
  /** The request is a single message, so a peer that does not finish it in time is cut off. */
  readonly hasRequestTimeLimit = true;
  /** Trailing metadata, which `respond` and `fail` send with the status. */
  trailingMetadata: ResponseMetadata | undefined;
  readonly #stream: Http2Stream;
  readonly #details: CallDetails;
  readonly #handler: UnaryHandler;
  readonly #limits: CallLimits;
  #reader: MessageReader | undefined;
  #requestMessage: Buffer | undefined;
  #memoryPermit: Permit | undefined;
  #decompressedBytes = 0;
  #wasHandlerCalled = false;
  #answered = false;
  #cancelled = false;

  constructor(
    stream: Http2Stream,
    details: CallDetails,
    handler: UnaryHandler,
    limits: CallLimits,
  ) {
    this.#stream = stream;
    this.#details = details;
    this.#handler = handler;
    this.#limits = limits;
  }

  /** When the header fields arrived, according to `performance.now()`. */
  get arrivedMs(): number {
    return this.#stream.arrivedMs;
  }

  /** The timeout, counted from the call's arrival. Undefined if the caller has set none. */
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

  /**
   * Whether the caller has cancelled the call. The handler must still respond, but nothing is sent.
   */
  get cancelled(): boolean {
    return this.#cancelled;
  }

  /** Whether the caller is far behind with reading the responses on this connection. */
  get isBackedUp(): boolean {
    return this.#stream.isBackedUp;
  }

  /** Bytes of the response that wait for a flow-control window or the socket. */
  get unsentBytes(): number {
    return this.#stream.queuedBytes;
  }

  /** Calls back when the `unsentBytes` are sent or dropped. Requires `unsentBytes` > 0. */
  onSent(callback: () => void): void {
    this.#stream.onQueueEnd = callback;
  }

  /** The call takes ownership of `message`. */
  respond(message: Uint8Array): void {
    const { responseBytesMax } = this.#limits;
    if (message.length > responseBytesMax) {
      return this.fail(tooLarge('response', message.length, responseBytesMax));
    }
    this.#markAnswered();
    const prefix = messagePrefix(message.length);
    const { trailingMetadata: metadata } = this;
    const trailerBlock = metadata
      ? trailers({ code: StatusCode.ok, message: '', metadata })
      : OK_TRAILERS;
    this.#stream.sendResponse(this.#responseHeaders, prefix, message, trailerBlock);
  }

  fail(status: Status): void {
    this.#markAnswered();
    if (status.retiresConnection === true) this.#stream.retireConnection();
    const metadata = { ...status.metadata, ...this.trailingMetadata };
    this.#stream.sendHeaders(onlyTrailers({ ...status, metadata }), /* endStream */ true);
  }

  /**
   * Answers with a stream of messages, or one message in parts. The returned `StreamCall` takes
   * over the rest of the call.
   */
  startStream(): StreamCall {
    this.#markAnswered();
    const streamCall = new StreamCall(
      this.#stream,
      this.#details,
      this.#limits,
      this.#responseHeaders,
    );
    this.#stream.receiver = streamCall;
    return streamCall;
  }

  /**
   * True until the request has ended. A message that arrives before then must wait for the end, so
   * the `MessageReader` copies it instead of passing a view of the received chunk.
   */
  get mustBufferMessage(): boolean {
    return this.#stream.remoteOpen;
  }

  data(bytes: Buffer, start: number, end: number): void {
    if (this.#answered) return;
    // The fast path: this chunk is both the first (no reader exists yet) and the last. The
    // connection clears `remoteOpen` before it delivers the last chunk, and then calls
    // `onRequestEnd`.
    if (this.#reader === undefined && !this.#stream.remoteOpen) {
      if (this.#isOneWholeMessage(bytes, start, end)) {
        this.#requestMessage = bytes.subarray(start + PREFIX_BYTES, end);
        return;
      }
    }
    const { messageBytesMax, budget, shareOf } = this.#limits;
    this.#reader ??= new MessageReader(
      this,
      messageBytesMax,
      budget,
      shareOf?.(this.metadata, this.socket),
    );
    this.#reader.push(bytes, start, end);
  }

  /**
   * Called with a message's length, before its body is collected. A message larger than the initial
   * flow-control window needs a memory permit. A second message is refused, because a unary request
   * has only one.
   */
  onLengthAnnounced(length: number): void {
    if (this.#requestMessage !== undefined) return this.refuse(WRONG_MESSAGE_COUNT);
    if (PREFIX_BYTES + length <= FIRST_WINDOW_BYTES) return;
    this.#memoryPermit = this.#limits.largeMessages.acquire(
      length,
      () => this.#stream.resume(),
      this.#reader?.share,
    );
    if (this.#memoryPermit === undefined) this.refuse(NO_ROOM);
    else this.#stream.isPaused = !this.#memoryPermit.isGranted;
  }

  onRequestEnd(): void {
    if (this.#answered) return;
    const message = this.#requestMessage;
    if (message === undefined || this.#reader?.hasPartialMessage === true)
      return this.refuse(WRONG_MESSAGE_COUNT);
    // The decompressor reads `coding` and `compressed`, and then calls `onDecompressed`.
    if (this.#reader?.isCompressed === true) this.#limits.decompressor.add(this);
    else this.#invokeHandler(message);
  }

  get coding(): string | undefined {
    return this.metadata.get('grpc-encoding');
  }

  get compressed(): Buffer | undefined {
    return this.#requestMessage;
  }

  onDecompressed(result: Buffer | Status): void {
    if (!Buffer.isBuffer(result)) return this.refuse(result);
    this.#decompressedBytes = result.length;
    this.#invokeHandler(result);
  }

  #invokeHandler(message: Buffer): void {
    this.#requestMessage = undefined;
    this.#wasHandlerCalled = true;
    try {
      this.#handler(message, this);
    } catch (error) {
      this.#limits.onError(error);
      if (!this.#answered) this.fail(UNEXPECTED);
    }
  }

  /** Called when the stream is reset or lost. Returns true if the handler is still working. */
  onReset(): boolean {
    this.#cancelled = true;
    this.#requestMessage = undefined;
    const isHandlerRunning = this.#wasHandlerCalled && !this.#answered;
    // Keep the memory permit while the handler runs, because the handler still has the message in
    // memory.
    if (!isHandlerRunning) this.#releaseMemory();
    return isHandlerRunning;
  }

  onServerClose(): void {
    // Nothing to do: the call ends by itself.
  }

  onSendRoom(): void {
    // Nothing to do: a single answer never waits for room.
  }

  /**
   * Called by the `MessageReader` with a complete request message. The check for a second message
   * is repeated, because a message that needs no collecting skips `onLengthAnnounced`.
   */
  onMessage(bytes: Buffer): void {
    if (this.#requestMessage === undefined) this.#requestMessage = bytes;
    else this.refuse(WRONG_MESSAGE_COUNT);
  }

  /** Rejects the request with `status`, unless the call has been answered already. */
  refuse(status: Status): void {
    if (!this.#answered) this.fail(status);
  }

  /**
   * The response headers. If the request was compressed, they also list the accepted compression
   * formats.
   */
  get #responseHeaders(): Buffer {
    return this.#reader?.isCompressed === true ? HEADERS_WITH_CODINGS : RESPONSE_HEADERS;
  }

  /**
   * Whether the range is exactly one uncompressed message within the size limit. A message's prefix
   * is a compression flag (one byte) and a length (four bytes).
   */
  #isOneWholeMessage(bytes: Buffer, start: number, end: number): boolean {
    const length = end - start - PREFIX_BYTES;
    return (
      length >= 0 &&
      bytes[start] === 0 &&
      bytes.readUInt32BE(start + 1) === length &&
      length <= this.#limits.messageBytesMax
    );
  }

  #markAnswered(): void {
    assert(!this.#answered, 'a call was answered twice');
    this.#answered = true;
    this.#releaseMemory();
  }

  #releaseMemory(): void {
    // Only a call with a reader can have reserved memory.
    if (this.#reader === undefined) return;
    this.#reader.stop();
    this.#memoryPermit?.release();
    if (this.#reader.isCompressed) this.#limits.decompressor.release(this, this.#decompressedBytes);
    this.#decompressedBytes = 0;
  }
}
