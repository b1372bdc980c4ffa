/**
 * One connection: reads requests, writes responses in request order, and closes. An unusual request
 * (one that this fast path does not serve, or that arrives too slowly) hands the socket over to the
 * `node:http` server.
 *
 *   open ── unusual request ──► leaving ── all answered ───────► gone: handed over
 *     ├──── drain(), and the last response is written ─────────► ending ──► gone: closed
 *     └──── the peer closes, or never sends a byte ────────────► ending
 * A socket error, or the timeout of an idle or stalled connection, leads straight to `gone`.
 *
 *
 * Invariants
 *   1. Bytes are parsed once and in order, either here or by the server that takes over.
 *   2. A handover happens at the start of a request, after all earlier responses are written.
 *   3. Responses are sent in request order. Those ready at the end of an event-loop turn share one
 *      write, unless their bodies are large or streamed.
 *   4. Unanswered requests, partial requests and unsent responses are bounded. Above a limit, the
 *      socket is not read.
 *   5. While a response is being streamed in parts, no other response is written.
 *   6. No request is accepted after a response that closes the connection (RFC 9112, 9.6).
 *   7. A pipelined GET or HEAD waits until earlier requests of other methods are answered, and vice
 *      versa. The socket is not read meanwhile.
 */
import type { Socket } from 'node:net';
import { assert, crash } from '@kvstore/std';
import type { HeadParser, RequestHead } from './head-parser.ts';
import type { Http1Limits } from './limits.ts';
import { Http1Request, type AnswerParts, type AnswerSink } from './request.ts';

/** The error codes of Node's parser for a request that was not received completely. */
export type RefusalCode = 'ERR_HTTP_REQUEST_TIMEOUT' | 'HPE_INVALID_EOF_STATE';

/** The state and callbacks shared by all connections. */
export interface ConnectionOwner {
  readonly limits: Http1Limits;
  /** Parses request heads, and holds the fields of the head that it parsed last. */
  readonly headParser: HeadParser;
  /**
   * Whether the fast path serves a request, judged by its head. If not, the connection is handed
   * over. `servesBody` makes a second check once the body has arrived.
   */
  readonly serves: (target: string, head: RequestHead) => boolean;
  readonly servesBody: (target: string, head: RequestHead, body: Buffer) => boolean;
  readonly handler: (request: Http1Request) => void;
  /** Returns the last lines of a response head. */
  headEnding(isFinalResponse: boolean): string;
  /** Asks the owner to call the connection's `flush` at the end of the event-loop turn. */
  scheduleFlush(connection: Http1Connection): void;
  /** Passes the socket to the `node:http` server. Unread bytes have been unshifted onto it. */
  handOver(connection: Http1Connection, socket: Socket): void;
  /** Sends an error response and closes the socket. */
  refuse(code: RefusalCode, socket: Socket): void;
  forgetConnection(connection: Http1Connection): void;
}

type State = 'open' | 'leaving' | 'ending' | 'gone';

/** Response bodies up to this size are sent in one write with their heads, and with other responses. */
const JOINED_BODY_BYTES_MAX = 8 * 1024;
/**
 * How long a connection stays open after `refuse` has sent an error response. Closing immediately
 * could reset the connection before the peer has read the error.
 */
const LINGER_MS = 1_000;
/**
 * Added to the announced keep-alive timeout, as Node does, so that the peer's next request does not
 * race with the close.
 */
const IDLE_MARGIN_MS = 1_000;
const NOTHING = Buffer.alloc(0);
/** An expected request size that every chunk reaches, so that parsing is retried each time. */
const SIZE_UNKNOWN = 0;

export class Http1Connection implements AnswerSink {
  readonly socket: Socket;
  readonly #owner: ConnectionOwner;
  #state: State = 'open';
  /** The ends of a list, linked by `next`, of the requests whose responses have not been written yet. */
  #oldestRequest: Http1Request | undefined;
  #newestRequest: Http1Request | undefined;
  #unwrittenResponses = 0;
  /** The chunks received so far of an incomplete request. */
  #requestChunks: Buffer[] = [];
  #requestChunkBytes = 0;
  /** The full size of the incomplete request, or `SIZE_UNKNOWN` while its head is incomplete. */
  #expectedRequestBytes = SIZE_UNKNOWN;
  /** The number of socket reads that the incomplete head has taken so far. */
  #partialHeadReads = 0;
  /** The `Host` of the last request, which the next one most likely repeats. */
  #lastHost = '';
  /** The responses that wait for `flush`, with one latin1 character for each byte. */
  #bufferedOutput = '';
  #isFlushScheduled = false;
  /** Set by `drain()`. */
  #closesWhenIdle = false;
  #peerEnded = false;
  #hasReceivedData = false;
  /** When the first bytes of the current request arrived. */
  #requestStartMs: number;
  #lastActivityMs: number;
  /** The socket's unsent bytes at the last stall check. An unchanged count is taken as no progress. */
  #lastUnsentBytes = 0;
  /** Whether the response to the oldest request is being streamed in parts. */
  #isStreaming = false;
  /** Wakes the streamed response that waits for the socket to become writable or to close. */
  #resumeStreaming: (() => void) | undefined;

  constructor(socket: Socket, owner: ConnectionOwner, nowMs: number) {
    this.socket = socket;
    this.#owner = owner;
    this.#requestStartMs = nowMs;
    this.#lastActivityMs = nowMs;
    socket.on('data', this.#onData).on('drain', this.#onSocketWritable).on('end', this.#onPeerEnd);
    socket.on('error', this.#onError).on('close', this.#onClose);
  }

  /** Closes the connection once the requests in flight are answered. */
  drain(): void {
    this.#closesWhenIdle = true;
    if (this.#state === 'open' && this.#isIdle) this.#end();
  }

  destroy(): void {
    this.socket.destroy();
  }

  /** Writes the output of this event-loop turn. */
  flush(nowMs: number): void {
    this.#isFlushScheduled = false;
    if (this.#state === 'gone') return;
    this.#lastActivityMs = nowMs;
    if (this.#bufferedOutput !== '') {
      this.socket.write(this.#bufferedOutput, 'latin1');
      this.#bufferedOutput = '';
    }
    if (this.#state === 'ending') this.socket.destroySoon();
    else this.#resumePendingWork();
  }

  /** Enforces the timeouts. */
  tick(nowMs: number): void {
    const { idleMsMax, firstByteMsMax, tickMs } = this.#owner.limits;
    const quietMs = nowMs - this.#lastActivityMs;
    if (this.#isStreaming && quietMs > idleMsMax) this.destroy();
    // The other timeouts apply only when all requests are answered.
    if (this.#unwrittenResponses > 0 || this.#isFlushScheduled) return;
    if (this.socket.writableLength > 0) return this.#checkStall(nowMs, quietMs > idleMsMax);
    if (this.#state === 'ending') {
      if (quietMs > LINGER_MS) this.destroy();
      return;
    }
    if (this.#hasPartialRequest) {
      // A request that takes more than one tick to arrive is left to `node:http`.
      if (nowMs - this.#requestStartMs > tickMs) this.#startHandover(this.#takeRequestChunks());
      return;
    }
    if (!this.#hasReceivedData) {
      if (quietMs > firstByteMsMax) this.#refuse('ERR_HTTP_REQUEST_TIMEOUT');
      return;
    }
    // The connection is idle between requests, so the keep-alive timeout applies.
    if (quietMs > idleMsMax + IDLE_MARGIN_MS) this.destroy();
  }

  // --- requests -----------------------------------------------------------------------------------

  /**
   * Parses a chunk at once, unless it continues an incomplete request. Such chunks are collected up
   * to the expected size. Too many chunks start the handover: this method counts those of a body,
   * and `#keepPartialHead` those of a head.
   */
  readonly #onData = (chunk: Buffer): void => {
    if (this.#state === 'ending') return;
    assert(this.#state === 'open', 'a paused socket gave data');
    const nowMs = performance.now();
    this.#hasReceivedData = true;
    this.#lastActivityMs = nowMs;
    if (!this.#hasPartialRequest) {
      this.#requestStartMs = nowMs;
      this.#parseRequests(chunk);
      return;
    }
    this.#requestChunks.push(chunk);
    this.#requestChunkBytes += chunk.length;
    if (this.#requestChunkBytes >= this.#expectedRequestBytes)
      this.#parseRequests(this.#takeRequestChunks());
    else if (this.#requestChunks.length === this.#owner.limits.requestReadsMax) {
      this.#startHandover(this.#takeRequestChunks());
    }
  };

  get #hasPartialRequest(): boolean {
    return this.#requestChunkBytes > 0;
  }

  #takeRequestChunks(): Buffer {
    const bytes = Buffer.concat(this.#requestChunks, this.#requestChunkBytes);
    this.#requestChunks = [];
    this.#requestChunkBytes = 0;
    return bytes;
  }

  /**
   * Parses and dispatches the requests in `bytes`. Stops at the first request that cannot be
   * dispatched:
   *   - An incomplete request is kept until more bytes arrive.
   *   - A request that has to wait is put back into the socket, which is paused.
   *   - An unusual request starts the handover.
   */
  #parseRequests(bytes: Buffer): void {
    const { headParser } = this.#owner;
    let at = 0;
    // Check the state each time: a synchronous response may have been the connection's last.
    while (at < bytes.length && this.#state === 'open') {
      if (this.#isAtLimit) return this.#pauseAndPutBack(bytes.subarray(at));
      const verdict = headParser.parse(bytes, at, this.#lastHost);
      this.#lastHost = headParser.host;
      if (verdict === 'partial') return this.#keepPartialHead(bytes.subarray(at));
      if (verdict === 'unusual' || !this.#owner.serves(headParser.target, headParser)) {
        return this.#startHandover(bytes.subarray(at));
      }
      const bodyAt = at + headParser.headBytes;
      const end = bodyAt + headParser.bodyBytes;
      if (end > bytes.length) return this.#keepRequestChunk(bytes.subarray(at), end - at);
      if (this.#mustWait(headParser.method)) return this.#pauseAndPutBack(bytes.subarray(at));
      const body = headParser.bodyBytes === 0 ? NOTHING : bytes.subarray(bodyAt, end);
      if (!this.#owner.servesBody(headParser.target, headParser, body))
        return this.#startHandover(bytes.subarray(at));
      this.#partialHeadReads = 0;
      this.#dispatch(body);
      at = end;
    }
  }

  /** Keeps an incomplete head until more bytes arrive. Starts the handover after too many reads. */
  #keepPartialHead(piece: Buffer): void {
    this.#partialHeadReads++;
    if (this.#partialHeadReads === this.#owner.limits.headReadsMax) this.#startHandover(piece);
    else this.#keepRequestChunk(piece, SIZE_UNKNOWN);
  }

  #keepRequestChunk(piece: Buffer, expectedBytes: number): void {
    this.#requestChunks.push(piece);
    this.#requestChunkBytes = piece.length;
    this.#expectedRequestBytes = expectedBytes;
  }

  #dispatch(body: Buffer): void {
    const { method, target, fields } = this.#owner.headParser;
    const request = new Http1Request(this, method, target, fields, body, this.#requestStartMs);
    if (this.#newestRequest === undefined) this.#oldestRequest = request;
    else this.#newestRequest.next = request;
    this.#newestRequest = request;
    this.#unwrittenResponses++;
    this.#owner.handler(request);
  }

  /**
   * Whether a pipelined request must wait (invariant 7). A read waits for earlier writes, whose
   * effects it must see, and a write waits for earlier reads (RFC 9112, 9.3.2). So the unanswered
   * requests are either all reads or all writes, and it is enough to check the last.
   */
  #mustWait(method: string): boolean {
    return (
      this.#newestRequest !== undefined &&
      isReadMethod(this.#newestRequest.method) !== isReadMethod(method)
    );
  }

  get #isAtLimit(): boolean {
    const { pipelineMax, outputBytesMax } = this.#owner.limits;
    if (this.#unwrittenResponses >= pipelineMax) return true;
    return this.#bufferedOutput.length + this.socket.writableLength > outputBytesMax;
  }

  /**
   * Pauses the socket, and puts `unread` back into it. `unread` starts at a request boundary. The
   * socket's 'end' event comes only after these bytes have been read again.
   */
  #pauseAndPutBack(unread: Buffer): void {
    this.socket.pause();
    this.socket.unshift(unread);
  }

  get #isPaused(): boolean {
    return this.socket.isPaused();
  }

  // --- answers ------------------------------------------------------------------------------------

  /** Whether earlier responses on this connection are still unsent. */
  isBackedUp(request: Http1Request): boolean {
    return request !== this.#oldestRequest || this.socket.writableLength > 0;
  }

  /** Called when the response to `request` is ready. */
  onAnswered(request: Http1Request): void {
    if (this.#state === 'gone') return this.#abandonResponse(request);
    if (request === this.#oldestRequest && !this.#isStreaming) this.#writeReadyResponses();
  }

  /**
   * The connection is closed, but a handler may be awaiting its streamed response.
   * `#streamResponse` then writes nothing, and only signals completion.
   */
  #abandonResponse(request: Http1Request): void {
    if (request.parts !== undefined) this.#streamResponse(request, request.parts).catch(crash);
  }

  /**
   * Writes the ready responses in request order. Stops at a streamed response, after which
   * `#finishStreamedResponse` calls this method again.
   */
  #writeReadyResponses(): void {
    let oldest = this.#oldestRequest;
    while (oldest?.answered === true) {
      if (oldest.parts !== undefined) {
        this.#isStreaming = true;
        this.#streamResponse(oldest, oldest.parts).catch(crash);
        return;
      }
      const next: Http1Request | undefined = oldest.next;
      // Unlink, so that an old request retains neither later requests nor its payload.
      oldest.next = undefined;
      this.#unwrittenResponses--;
      this.#oldestRequest = next;
      this.#writeResponse(oldest);
      oldest.responseBody = '';
      oldest = next;
    }
    if (oldest === undefined) this.#newestRequest = undefined;
  }

  #writeResponse({ head, responseBody }: Http1Request): void {
    const isFinalResponse = this.#closesWhenIdle && this.#state === 'open' && this.#hasNoRequests;
    if (isFinalResponse) this.#state = 'ending';
    const text = this.#bufferedOutput + head + this.#owner.headEnding(isFinalResponse);
    if (typeof responseBody === 'string') this.#bufferedOutput = text + responseBody;
    else if (responseBody.length <= JOINED_BODY_BYTES_MAX)
      this.#bufferedOutput = text + latin1(responseBody);
    else this.#writeSeparately(text, responseBody);
    this.#scheduleFlush();
  }

  async #streamResponse(
    request: Http1Request,
    { parts, onDone, onError }: AnswerParts,
  ): Promise<void> {
    if (this.#state !== 'gone') {
      this.socket.write(
        this.#bufferedOutput + request.head + this.#owner.headEnding(false),
        'latin1',
      );
      this.#bufferedOutput = '';
    }
    try {
      for await (const piece of parts) {
        if (this.#isGone) break;
        this.#lastActivityMs = performance.now();
        const hasRoom = this.socket.write(piece);
        if (!hasRoom) await new Promise<void>((resolve) => (this.#resumeStreaming = resolve));
        if (this.#isGone) break;
      }
    } catch (error) {
      this.destroy();
      onError(error);
      return;
    }
    onDone();
    if (!this.#isGone) this.#finishStreamedResponse(request);
  }

  /** A getter avoids stale type narrowing: the state can change while a response is written. */
  get #isGone(): boolean {
    return this.#state === 'gone';
  }

  #finishStreamedResponse(request: Http1Request): void {
    this.#isStreaming = false;
    this.#lastActivityMs = performance.now();
    this.#oldestRequest = request.next;
    request.next = undefined;
    this.#unwrittenResponses--;
    if (this.#oldestRequest === undefined) this.#newestRequest = undefined;
    this.#writeReadyResponses();
    // Schedule a flush even without output, because `flush` also resumes a paused socket, in which
    // further requests may be waiting.
    this.#scheduleFlush();
  }

  #scheduleFlush(): void {
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    this.#owner.scheduleFlush(this);
  }

  #writeSeparately(text: string, payload: Uint8Array): void {
    this.#bufferedOutput = '';
    this.socket.cork();
    this.socket.write(text, 'latin1');
    this.socket.write(payload);
    this.socket.uncork();
  }

  /**
   * Resumes the work that was waiting for responses to be written or for the socket to become
   * writable. A paused, open connection reads again once it is below its limits. A pending handover
   * or close takes place once all responses are written.
   */
  #resumePendingWork(): void {
    if (this.#state === 'open' && this.#isPaused) {
      if (!this.#isAtLimit) this.socket.resume();
      return;
    }
    if (this.#unwrittenResponses > 0 || this.#bufferedOutput !== '') return;
    if (this.#state === 'leaving') this.#handOver();
    else if (this.#peerEnded) this.#endAfterPeerEnded();
    else if (this.#closesWhenIdle && this.#hasNoRequests) this.#end();
  }

  // --- ends ---------------------------------------------------------------------------------------

  /** False while the socket is paused, because requests may be waiting in it. */
  get #hasNoRequests(): boolean {
    return this.#unwrittenResponses === 0 && !this.#hasPartialRequest && !this.#isPaused;
  }

  get #isIdle(): boolean {
    return this.#hasNoRequests && this.#bufferedOutput === '';
  }

  /** Starts the handover to the `node:http` server, which will read `unread` first. */
  #startHandover(unread: Buffer): void {
    this.#state = 'leaving';
    this.#pauseAndPutBack(unread);
    this.#resumePendingWork();
  }

  #handOver(): void {
    const socket = this.socket;
    if (socket.destroyed) return;
    this.#state = 'gone';
    socket
      .off('data', this.#onData)
      .off('drain', this.#onSocketWritable)
      .off('end', this.#onPeerEnd);
    socket.off('error', this.#onError).off('close', this.#onClose);
    this.#owner.handOver(this, socket);
    socket.resume();
  }

  #endAfterPeerEnded(): void {
    if (this.#hasPartialRequest) this.#refuse('HPE_INVALID_EOF_STATE');
    else this.#end();
  }

  #refuse(code: RefusalCode): void {
    this.#state = 'ending';
    this.#lastActivityMs = performance.now();
    this.#dropRequestChunks();
    this.#owner.refuse(code, this.socket);
  }

  #end(): void {
    this.#state = 'ending';
    this.socket.destroySoon();
  }

  /** Closes the connection if the peer has stopped reading the output that is still unsent. */
  #checkStall(nowMs: number, isQuietTooLong: boolean): void {
    const { writableLength } = this.socket;
    if (writableLength !== this.#lastUnsentBytes) {
      this.#lastUnsentBytes = writableLength;
      this.#lastActivityMs = nowMs;
    } else if (isQuietTooLong) this.destroy();
  }

  #dropRequestChunks(): void {
    this.#requestChunks = [];
    this.#requestChunkBytes = 0;
  }

  readonly #onSocketWritable = (): void => {
    this.#wakeStreamedResponse();
    if (this.#state !== 'ending') this.#resumePendingWork();
  };

  #wakeStreamedResponse(): void {
    const resumeStreaming = this.#resumeStreaming;
    this.#resumeStreaming = undefined;
    resumeStreaming?.();
  }

  readonly #onPeerEnd = (): void => {
    this.#peerEnded = true;
    if (this.#state === 'open') this.#resumePendingWork();
  };

  readonly #onError = (): void => {
    this.socket.destroy();
  };

  readonly #onClose = (): void => {
    this.#state = 'gone';
    this.#dropRequestChunks();
    // End the streamed responses that are still queued. Skip a response that is already streaming,
    // because `#wakeStreamedResponse` ends that one.
    let waiting = this.#isStreaming ? this.#oldestRequest?.next : this.#oldestRequest;
    for (; waiting !== undefined; waiting = waiting.next) this.#abandonResponse(waiting);
    this.#oldestRequest = undefined;
    this.#newestRequest = undefined;
    this.#wakeStreamedResponse();
    this.#owner.forgetConnection(this);
  };
}

function latin1(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');
}

function isReadMethod(method: string): boolean {
  return method === 'GET' || method === 'HEAD';
}
