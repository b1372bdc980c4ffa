/**
 * The server's side of one HTTP/2 connection (RFC 9113): the effect of each frame, the states of
 * streams, the flow control for incoming data, and errors. `Sender` does the flow control for
 * outgoing data, `Output` holds outgoing bytes, and `Http2Session` has the socket and the clock. A
 * stream is `alive` until it is closed, and `remoteOpen` while the peer is still sending its
 * request.
 *
 * Invariants
 *   1. `#streams` holds the open streams. Ids only increase, and a closed stream is never reopened.
 *   2. At most `streamsMax` streams are open, and at most `streamsMax` have a running handler. The
 *      counts differ because a handler may keep running after its stream was reset.
 *
 * A connection error is thrown (`ConnectionError`, `HpackError`) and leads to GOAWAY. A stream
 * error leads to RST_STREAM at once. Two token buckets ("budgets") stop floods. One limits the
 * resets that the peer causes. The other limits useless frames: those that advance no request. Both
 * refill with time and with real requests, and an empty one is a connection error.
 */
import { InFlightMap } from '@kvstore/std';
import { LRUCache } from 'lru-cache';
import type { HeaderField } from '../hpack/static-table.ts';
import { HeaderBlock } from './header-block.ts';
import { firstWindowOf, type Http2Limits } from './limits.ts';
import type { Output } from './output.ts';
import { ConnectionError, ErrorCode, Flag, FrameType, WINDOW_MAX } from './protocol.ts';
import { type Head, RequestHeadDecoder } from './request-heads.ts';
import { Sender, type SenderHost } from './sender.ts';
import { PeerSettings } from './settings.ts';
import { Http2Stream, type StreamReceiver } from './stream.ts';
import { TokenBucket } from './token-bucket.ts';

export interface RequestHandler<Request> {
  /**
   * Must depend on the fields only. The result is immutable, because requests with the same header
   * block share it.
   */
  interpretHeaders(fields: readonly HeaderField[]): Request;
  /** May answer the stream at once. */
  open(stream: Http2Stream, request: Request): StreamReceiver;
  /** Header block of the whole answer to a request whose fields are invalid or too large. */
  encodeRefusal(kind: 'malformed' | 'too-large', why: string): Buffer;
}

/** Each new stream refunds this many tokens to the budget of useless frames. */
const USELESS_FRAMES_PER_STREAM = 2;
/** Older streams that ended early are treated like any other closed stream. */
const ENDED_EARLY_MAX = 2_048;
const STREAM_ID_MAX = 0x7fff_ffff;
/** The priority fields: 4 bytes of stream dependency, and 1 of weight. */
const PRIORITY_BYTES = 5;

export class Http2Connection<Request = unknown> implements SenderHost {
  /** The current time. `Http2Session` sets it. */
  nowMs: number;
  /** When the last stream was closed. */
  idleSinceMs: number;
  /** Asks the peer to open no more streams. */
  readonly retire: () => void;
  readonly #limits: Http2Limits;
  readonly #handler: RequestHandler<Request>;
  readonly #output: Output;
  readonly #sender: Sender;
  readonly #headDecoder: RequestHeadDecoder<Request>;
  /** Collects a header block that is split over HEADERS and CONTINUATION frames. */
  readonly #partialBlock: HeaderBlock;
  readonly #peerSettings = new PeerSettings();
  readonly #streams = new InFlightMap<number, Http2Stream>();
  /**
   * Recent streams that this side ended while the peer was still sending. Late frames on them are
   * not an error.
   */
  readonly #endedEarly = new LRUCache<number, true>({
    maxSize: ENDED_EARLY_MAX,
    sizeCalculation: () => 1,
  });
  readonly #resetBudget: TokenBucket;
  readonly #uselessFrameBudget: TokenBucket;
  readonly #onPingAck: (payload: Buffer) => void;
  /** Caches the stream of the last frame, because DATA usually follows its HEADERS. */
  #lastUsedStream: Http2Stream | undefined;
  /** The highest stream id on which the peer has sent a request. */
  #lastId = 0;
  #runningHandlerCount = 0;
  /** Streams that were answered since the last reset. Each refunds one token to the budget of resets. */
  #answeredSinceReset = 0;
  /** The initial receive window of each stream. */
  readonly #initialStreamWindow: number;
  #connectionReceiveWindow: number;
  #settingsSeen = false;
  /** Lowered at GOAWAY, which announces that streams with higher ids are refused. */
  #acceptedIdMax = STREAM_ID_MAX;

  constructor(options: {
    readonly limits: Http2Limits;
    readonly handler: RequestHandler<Request>;
    readonly output: Output;
    readonly nowMs: number;
    readonly onPingAck: (payload: Buffer) => void;
    readonly retire: () => void;
  }) {
    const { limits, handler, nowMs } = options;
    this.#limits = limits;
    this.#handler = handler;
    this.#output = options.output;
    this.#onPingAck = options.onPingAck;
    this.retire = options.retire;
    this.nowMs = nowMs;
    this.idleSinceMs = nowMs;
    this.#sender = new Sender(options.output, this, limits.queuedBytesMax);
    this.#headDecoder = new RequestHeadDecoder(limits.headerListBytesMax, (fields) =>
      handler.interpretHeaders(fields),
    );
    this.#partialBlock = new HeaderBlock(limits, this.#headDecoder.splitBlock);
    this.#resetBudget = new TokenBucket(limits.resetBurst, limits.resetsPerSecond, nowMs);
    this.#uselessFrameBudget = new TokenBucket(
      limits.uselessFrameBurst,
      limits.uselessFramesPerSecond,
      nowMs,
    );
    this.#initialStreamWindow = firstWindowOf(limits);
    this.#connectionReceiveWindow = limits.connectionWindowBytes;
  }

  get settingsSeen(): boolean {
    return this.#settingsSeen;
  }

  get streamCount(): number {
    return this.#streams.size;
  }

  get lastId(): number {
    return this.#lastId;
  }

  /** Refuses all later streams. */
  refuseNewStreams(): void {
    this.#acceptedIdMax = this.#lastId;
  }

  /**
   * Handles one frame of the peer. `id` is its stream, or 0 for the connection itself. The payload
   * is `bytes` from `start` to `end`. Throws `ConnectionError` or `HpackError`.
   */
  readonly handleFrame = (
    type: number,
    flags: number,
    id: number,
    bytes: Buffer,
    start: number,
    end: number,
  ): void => {
    const awaitsContinuation = this.#partialBlock.streamId !== 0;
    if (awaitsContinuation && type !== FrameType.continuation) {
      throw protocolError('a frame within a header block');
    }
    if (!this.#settingsSeen && type !== FrameType.settings) throw protocolError('no SETTINGS');
    switch (type) {
      case FrameType.data:
        return this.#onData(flags, id, bytes, start, end);
      case FrameType.headers:
        return this.#onHeaders(flags, id, bytes, start, end);
      case FrameType.windowUpdate:
        return this.#onWindowUpdate(id, bytes, start, end);
      case FrameType.rstStream:
        return this.#onRstStream(id, start, end);
      case FrameType.settings:
        return this.#onSettings(flags, id, bytes, start, end);
      case FrameType.ping:
        return this.#onPing(flags, id, bytes, start, end);
      case FrameType.continuation:
        return this.#onContinuation(flags, id, bytes, start, end);
      case FrameType.goaway:
        if (id !== 0) throw protocolError('GOAWAY on a stream');
        if (end - start < 8) throw frameSizeError('GOAWAY');
        return this.#chargeUselessFrame();
      case FrameType.pushPromise:
        throw protocolError('PUSH_PROMISE from a client');
      case FrameType.priority:
        if (id === 0) throw protocolError('PRIORITY on stream 0');
        return this.#onPriority(id, end - start);
      default:
        return this.#chargeUselessFrame();
    }
  };

  /**
   * Called when the last frame of a response was written. If the peer is still sending its request
   * (`remoteOpen`), a reset without an error asks it to stop.
   */
  onLocalEnd(stream: Http2Stream): void {
    this.#answeredSinceReset++;
    if (stream.remoteOpen) {
      this.#endedEarly.set(stream.id, true);
      this.#writeReset(stream.id, ErrorCode.noError);
    }
    this.#closeStream(stream);
  }

  /** Called when the stream's handler has finished. May be called more than once. */
  onWorkEnd(stream: Http2Stream): void {
    if (!stream.isHandlerRunning) return;
    stream.isHandlerRunning = false;
    this.#runningHandlerCount--;
  }

  resetStream(stream: Http2Stream, code: ErrorCode): void {
    if (stream.remoteOpen) this.#endedEarly.set(stream.id, true);
    this.#writeReset(stream.id, code);
    this.#dropStream(stream);
  }

  /** Sends queued data. Called when windows have grown or the socket accepts more. */
  pump(): void {
    this.#sender.pump();
  }

  /** Called when the connection is lost. */
  dropAll(): void {
    for (const stream of this.#streams.values()) this.#dropStream(stream);
  }

  /** Called when the server closes. */
  drainStreams(): void {
    for (const stream of this.#streams.values()) stream.receiver?.onServerClose();
  }

  /** Resets streams that have made no progress for too long. */
  dropStalled(): void {
    const beforeMs = this.nowMs - this.#limits.stalledMsMax;
    for (const stream of this.#streams.values()) {
      const awaitsRequestEnd = stream.remoteOpen && stream.receiver?.hasRequestTimeLimit === true;
      if (awaitsRequestEnd && stream.arrivedMs < beforeMs)
        this.resetStream(stream, ErrorCode.cancel);
    }
    // gRPC clients report `enhanceYourCalm` as RESOURCE_EXHAUSTED, whereas `cancel` would look like
    // their own cancellation.
    for (const stream of this.#sender.stalledStreams(beforeMs)) {
      this.resetStream(stream, ErrorCode.enhanceYourCalm);
    }
  }

  #onData(flags: number, id: number, bytes: Buffer, start: number, end: number): void {
    this.#consumeConnectionWindow(end - start);
    const stream = this.#findOpenStream(id, 'DATA');
    // `from` and `to` enclose the body bytes. Flow control also counts the padding around them.
    let [from, to] = [start, end];
    if ((flags & Flag.padded) !== 0) {
      to = end - paddingOf(bytes, start, end);
      from = start + 1;
    }
    const hasBodyBytes = from < to;
    if (stream === undefined || !stream.remoteOpen)
      return this.#onFrameAfterEnd(id, stream, hasBodyBytes);
    stream.receiveWindow -= end - start;
    if (stream.receiveWindow < 0) return this.#streamError(stream, ErrorCode.flowControlError);
    stream.receivedBytes += to - from;
    const endsStream = (flags & Flag.endStream) !== 0;
    // Clear `remoteOpen` before delivering the data. The receiver may answer at once, for example
    // to refuse the data, and `onLocalEnd` would otherwise send a needless reset.
    if (endsStream) stream.remoteOpen = false;
    if (hasBodyBytes) stream.receiver?.data(bytes, from, to);
    else if (!endsStream) this.#chargeUselessFrame();
    if (endsStream) this.#onRemoteEnd(stream);
    else if (stream.alive) this.#replenishStreamWindow(stream);
  }

  #onRemoteEnd(stream: Http2Stream): void {
    stream.remoteOpen = false;
    if (!stream.alive) return;
    const { contentLength, receivedBytes } = stream;
    if (contentLength !== undefined && contentLength !== receivedBytes) {
      return this.#streamError(stream, ErrorCode.protocolError);
    }
    stream.receiver?.onRequestEnd();
  }

  #onHeaders(flags: number, id: number, bytes: Buffer, start: number, end: number): void {
    if (!isClientStream(id)) throw protocolError('HEADERS on a stream that a client cannot open');
    let [from, to] = [start, end];
    if ((flags & Flag.padded) !== 0) {
      to = end - paddingOf(bytes, start, end);
      from = start + 1;
    }
    if ((flags & Flag.priority) !== 0) {
      from += PRIORITY_BYTES;
      if (from > to) throw frameSizeError('HEADERS');
    }
    const endsStream = (flags & Flag.endStream) !== 0;
    // A complete block is a request if its stream id is new, and otherwise a request's trailers.
    if ((flags & Flag.endHeaders) === 0)
      this.#partialBlock.begin(id, endsStream, bytes.subarray(from, to));
    else if (id > this.#lastId)
      this.#onRequest(id, endsStream, this.#headDecoder.decode(bytes, from, to));
    else this.#onTrailers(id, endsStream, this.#headDecoder.decodeTrailers(bytes, from, to));
  }

  #onContinuation(flags: number, id: number, bytes: Buffer, start: number, end: number): void {
    if (id === 0) throw protocolError('CONTINUATION on stream 0');
    const { endStream } = this.#partialBlock;
    this.#partialBlock.add(id, bytes.subarray(start, end));
    if ((flags & Flag.endHeaders) === 0) return;
    const list = this.#partialBlock.finish();
    if (id > this.#lastId) this.#onRequest(id, endStream, this.#headDecoder.fromHeaderList(list));
    else this.#onTrailers(id, endStream, this.#headDecoder.areValidTrailers(list));
  }

  #onTrailers(id: number, endsStream: boolean, isValid: boolean): void {
    const stream = this.#streams.get(id);
    if (stream === undefined && !this.#endedEarly.has(id)) {
      throw new ConnectionError(ErrorCode.streamClosed, 'HEADERS on a closed stream');
    }
    if (stream === undefined || !stream.remoteOpen) {
      return this.#onFrameAfterEnd(id, stream, /* hasBodyBytes */ false);
    }
    if (isValid && endsStream) this.#onRemoteEnd(stream);
    else this.#streamError(stream, ErrorCode.protocolError);
  }

  #onRequest(id: number, endsStream: boolean, head: Head<Request>): void {
    this.#lastId = id;
    if (id > this.#acceptedIdMax)
      return this.#resetUnopened(id, endsStream, ErrorCode.refusedStream);
    if (head.kind !== 'request') return this.#refuseFields(id, endsStream, head);
    const { streamsMax } = this.#limits;
    const full = this.#streams.size >= streamsMax || this.#runningHandlerCount >= streamsMax;
    if (full || this.#sender.isOverfull)
      return this.#resetUnopened(id, endsStream, ErrorCode.refusedStream);
    const { initialWindow } = this.#peerSettings;
    const { contentLength, request } = head;
    const stream = new Http2Stream(
      { id, arrivedMs: this.nowMs, contentLength },
      { receive: this.#initialStreamWindow, send: initialWindow },
      this.#sender,
      this.#replenishStreamWindow,
    );
    stream.remoteOpen = !endsStream;
    this.#streams.set(id, stream);
    this.#lastUsedStream = stream;
    this.#runningHandlerCount++;
    this.#uselessFrameBudget.refund(USELESS_FRAMES_PER_STREAM);
    stream.receiver = this.#handler.open(stream, request);
    if (endsStream) this.#onRemoteEnd(stream);
  }

  #refuseFields(
    id: number,
    endsStream: boolean,
    head: Exclude<Head<Request>, { kind: 'request' }>,
  ): void {
    // Answer without opening a stream, and send a reset only if the peer is still sending. Either
    // way, the refusal is charged to the budget of resets.
    const bytesMax = this.#limits.headerListBytesMax;
    const [why, code] =
      head.kind === 'malformed'
        ? [head.why, ErrorCode.protocolError]
        : [`The metadata has more than ${bytesMax} bytes.`, ErrorCode.noError];
    const answer = this.#handler.encodeRefusal(head.kind, why);
    this.#output.writeFrame(FrameType.headers, Flag.endHeaders | Flag.endStream, id, answer);
    if (endsStream) this.#chargeReset();
    else this.#resetUnopened(id, endsStream, code);
  }

  #resetUnopened(id: number, endsStream: boolean, code: ErrorCode): void {
    this.#chargeReset();
    if (!endsStream) this.#endedEarly.set(id, true);
    this.#writeReset(id, code);
  }

  /**
   * PRIORITY is ignored, and counts as a useless frame. But if the stream is open and the payload
   * is not 5 bytes long, the frame is a stream error (RFC 9113, section 6.3).
   */
  #onPriority(id: number, length: number): void {
    if (length === PRIORITY_BYTES) return this.#chargeUselessFrame();
    const stream = this.#streams.get(id);
    if (stream === undefined) this.#chargeUselessFrame();
    else this.#streamError(stream, ErrorCode.frameSizeError);
  }

  #onWindowUpdate(id: number, bytes: Buffer, start: number, end: number): void {
    if (end - start !== 4) throw frameSizeError('WINDOW_UPDATE');
    // The mask clears the reserved top bit.
    const increment = bytes.readUInt32BE(start) & WINDOW_MAX;
    if (id === 0) {
      if (increment === 0) throw protocolError('a WINDOW_UPDATE of 0');
      return this.#sender.widenConnection(increment);
    }
    const stream = this.#findOpenStream(id, 'WINDOW_UPDATE');
    if (stream === undefined) return;
    if (increment === 0) return this.#streamError(stream, ErrorCode.protocolError);
    if (!this.#sender.widenStream(stream, increment)) {
      this.#streamError(stream, ErrorCode.flowControlError);
    }
  }

  #onRstStream(id: number, start: number, end: number): void {
    if (end - start !== 4) throw frameSizeError('RST_STREAM');
    // The peer resets a stream that it never opened. RFC 9113, section 5.1 makes this a connection
    // error. It is tolerated, because clients on gRPC's C core (Python, Ruby, PHP) do it when a
    // deadline passes before HEADERS are sent. `#lastId` is not advanced, because the client may
    // still open streams with lower ids.
    if (id > this.#lastId && isClientStream(id)) return this.#chargeReset();
    const stream = this.#findOpenStream(id, 'RST_STREAM');
    if (stream === undefined) return this.#chargeUselessFrame();
    this.#chargeReset();
    this.#dropStream(stream);
  }

  #onSettings(flags: number, id: number, bytes: Buffer, start: number, end: number): void {
    if (id !== 0) throw protocolError('SETTINGS on a stream');
    const ack = (flags & Flag.ack) !== 0;
    if (ack) {
      if (end !== start) throw frameSizeError('an acknowledgement of SETTINGS');
      if (!this.#settingsSeen) throw protocolError('no SETTINGS');
      return this.#chargeUselessFrame();
    }
    this.#settingsSeen = true;
    this.#chargeUselessFrame();
    const before = this.#peerSettings.initialWindow;
    this.#peerSettings.apply(bytes, start, end);
    const change = this.#peerSettings.initialWindow - before;
    if (change !== 0) {
      for (const stream of this.#streams.values()) {
        if (!this.#sender.widenStream(stream, change)) {
          throw new ConnectionError(ErrorCode.flowControlError, 'a window above 2^31-1');
        }
      }
    }
    this.#output.writeFrame(FrameType.settings, Flag.ack, 0, NOTHING);
  }

  #onPing(flags: number, id: number, bytes: Buffer, start: number, end: number): void {
    if (id !== 0) throw protocolError('PING on a stream');
    if (end - start !== 8) throw frameSizeError('PING');
    this.#chargeUselessFrame();
    const payload = bytes.subarray(start, end);
    if ((flags & Flag.ack) !== 0) this.#onPingAck(payload);
    else this.#output.writeFrame(FrameType.ping, Flag.ack, 0, payload);
  }

  /**
   * Returns the stream with this id, or undefined if it is closed. Throws if the stream was never
   * opened ("idle" in RFC 9113).
   */
  #findOpenStream(id: number, what: string): Http2Stream | undefined {
    const recent = this.#lastUsedStream;
    if (recent?.id === id) return recent;
    if (id > this.#lastId || !isClientStream(id)) throw protocolError(`${what} on an idle stream`);
    const stream = this.#streams.get(id);
    if (stream !== undefined) this.#lastUsedStream = stream;
    return stream;
  }

  /**
   * Handles DATA or HEADERS after the end of a stream. There are three cases:
   *   1. The stream is still open, but the peer had ended its request. This is a stream error.
   *   2. This side ended the stream early. The frame may have been in flight, and is ignored. The
   *      frame counts as useless unless it carries body bytes.
   *   3. On any other closed stream, the frame counts as useless, and is answered with a reset.
   */
  #onFrameAfterEnd(id: number, stream: Http2Stream | undefined, hasBodyBytes: boolean): void {
    if (stream !== undefined) return this.#streamError(stream, ErrorCode.streamClosed);
    const wasEndedEarly = this.#endedEarly.has(id);
    if (wasEndedEarly) {
      if (!hasBodyBytes) this.#chargeUselessFrame();
      return;
    }
    this.#chargeUselessFrame();
    this.#writeReset(id, ErrorCode.streamClosed);
  }

  /**
   * Charges received bytes to the connection's window, and refills the window once half of it is
   * used. The refill does not wait for the bytes to be processed, because `BufferBudget` limits how
   * many are buffered.
   */
  #consumeConnectionWindow(count: number): void {
    this.#connectionReceiveWindow -= count;
    if (this.#connectionReceiveWindow < 0) {
      throw new ConnectionError(ErrorCode.flowControlError, 'DATA beyond the window');
    }
    const size = this.#limits.connectionWindowBytes;
    if (this.#connectionReceiveWindow >= size >>> 1) return;
    this.#writeWindowUpdate(0, size - this.#connectionReceiveWindow);
    this.#connectionReceiveWindow = size;
  }

  /**
   * A stream keeps its initial window until half of that is used. From then on, the window is
   * refilled to `streamWindowBytes` whenever less than half of that size is left.
   */
  readonly #replenishStreamWindow = (stream: Http2Stream): void => {
    // Most requests fit the initial window, and need no WINDOW_UPDATE.
    const isSmall =
      stream.receivedBytes < this.#initialStreamWindow &&
      stream.receiveWindow >= this.#initialStreamWindow >>> 1;
    if (isSmall || stream.isPaused) return;
    const size = this.#limits.streamWindowBytes;
    if (stream.receiveWindow >= size >>> 1) return;
    this.#writeWindowUpdate(stream.id, size - stream.receiveWindow);
    stream.receiveWindow = size;
  };

  /** Resets a stream because of an error of the peer. */
  #streamError(stream: Http2Stream, code: ErrorCode): void {
    this.#chargeReset();
    this.resetStream(stream, code);
  }

  /** Aborts a stream: discards its unsent data, closes it, and notifies its receiver. */
  #dropStream(stream: Http2Stream): void {
    this.#sender.dropQueue(stream);
    this.#closeStream(stream);
    // While its handler is still working, the stream counts against `streamsMax`.
    const isHandlerStillWorking = stream.receiver?.onReset() === true;
    if (!isHandlerStillWorking) this.onWorkEnd(stream);
  }

  #closeStream(stream: Http2Stream): void {
    stream.alive = false;
    this.#streams.delete(stream.id);
    if (this.#lastUsedStream === stream) this.#lastUsedStream = undefined;
    this.idleSinceMs = this.nowMs;
  }

  #chargeReset(): void {
    this.#resetBudget.refund(this.#answeredSinceReset);
    this.#answeredSinceReset = 0;
    this.#charge(this.#resetBudget, 'stream resets');
  }

  #chargeUselessFrame(): void {
    this.#charge(this.#uselessFrameBudget, 'useless frames');
  }

  #charge(budget: TokenBucket, what: string): void {
    if (budget.tryTake(this.nowMs)) return;
    throw new ConnectionError(ErrorCode.enhanceYourCalm, `too many ${what}`);
  }

  #writeReset(id: number, code: ErrorCode): void {
    this.#output.writeFrame(FrameType.rstStream, 0, id, uint32(code));
  }

  #writeWindowUpdate(id: number, increment: number): void {
    this.#output.writeFrame(FrameType.windowUpdate, 0, id, uint32(increment));
  }
}

const NOTHING = Buffer.alloc(0);

/** Streams that a client opens have odd ids. */
function isClientStream(id: number): boolean {
  return (id & 1) === 1;
}

function uint32(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

/**
 * Returns the length of the padding, which the payload's first byte gives. Throws if that byte is
 * missing, or the padding does not fit in the rest of the payload.
 */
function paddingOf(bytes: Buffer, start: number, end: number): number {
  const length = start < end ? bytes[start] : undefined;
  if (length === undefined || length >= end - start)
    throw protocolError('padding longer than its frame');
  return length;
}

function protocolError(message: string): ConnectionError {
  return new ConnectionError(ErrorCode.protocolError, message);
}

function frameSizeError(what: string): ConnectionError {
  return new ConnectionError(ErrorCode.frameSizeError, `${what} with the wrong size`);
}
