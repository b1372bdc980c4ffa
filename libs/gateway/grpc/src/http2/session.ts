/**
 * An HTTP/2 session, that is, one connection with its socket: reading, pauses, time limits, and how
 * it ends.
 *
 *   open ── drain() ──► draining ── nothing left ──► ended ── socket closed ──► closed
 *     └───────────────── an error ───────────────────┘
 *
 * An idle session drains. A session whose peer misses the time limit of the handshake or of a
 * keepalive PING has its socket destroyed, and so goes straight to `closed`.
 *
 * Draining follows RFC 9113, section 6.8. A first GOAWAY asks the peer to open no more streams, but
 * refuses none, because some may be in transit. A PING follows. By the time the peer answers the
 * PING, those streams have arrived, and a final GOAWAY names the last accepted stream.
 *
 * In the state `ended`, data from the peer is read and dropped for a moment (lingering). Closing at
 * once would reset the connection before the peer has read GOAWAY.
 */
import type { Duplex } from 'node:stream';
import { HpackError } from '../hpack/hpack-error.ts';
import { Http2Connection, type RequestHandler } from './connection.ts';
import { FrameParser } from './frame-parser.ts';
import { firstWindowOf, type Http2Limits } from './limits.ts';
import { Output } from './output.ts';
import { ConnectionError, ErrorCode, FrameType, SettingId, WINDOW_DEFAULT } from './protocol.ts';
import { encodeSettings } from './settings.ts';

export interface SessionOwner {
  /** The owner must call `flush` at the end of the event-loop turn. */
  scheduleFlush(session: Http2Session): void;
  /** Called with an unexpected exception, after which the session ends. */
  onError(error: unknown): void;
  onSessionClosed(session: Http2Session): void;
}

type State = 'open' | 'draining' | 'ended' | 'closed';

/** The payload of a PING must have exactly 8 bytes. */
const KEEPALIVE_PING_PAYLOAD = Buffer.from('keepaliv', 'latin1');
const DRAIN_PING_PAYLOAD = Buffer.from('drain...', 'latin1');
/** If the peer does not answer the PING of a drain, the final GOAWAY is sent after this time. */
const DRAIN_PING_MS_MAX = 1_000;
const STREAM_ID_MAX = 2 ** 31 - 1;
/** The stream id of frames that concern the whole connection. */
const CONNECTION_STREAM = 0;
const NO_FLAGS = 0;

export class Http2Session {
  readonly #socket: Duplex;
  readonly #owner: SessionOwner;
  readonly #limits: Http2Limits;
  readonly #output: Output;
  readonly #parser: FrameParser;
  /** Handles the parsed frames, and owns the streams. */
  readonly #connection: Http2Connection;
  readonly #openedMs: number;
  #state: State = 'open';
  #lastActivityMs: number;
  /**
   * When the unanswered keepalive PING was sent, if there is one. Any data from the peer counts as
   * an answer.
   */
  #keepaliveSentAtMs: number | undefined;
  #drainStartedMs = 0;
  #hasSentFinalGoaway = false;
  #endedMs = 0;
  /** Reading pauses while too much output waits, because further requests would add to it. */
  #isReadingPaused = false;

  constructor(
    socket: Duplex,
    handler: RequestHandler<unknown>,
    limits: Http2Limits,
    owner: SessionOwner,
  ) {
    const nowMs = performance.now();
    this.#socket = socket;
    this.#owner = owner;
    this.#limits = limits;
    this.#openedMs = nowMs;
    this.#lastActivityMs = nowMs;
    this.#output = new Output(socket, () => owner.scheduleFlush(this));
    const onPingAck = (payload: Buffer): void => this.#onPingAck(payload);
    const retire = (): void => this.#retire();
    const output = this.#output;
    this.#connection = new Http2Connection({ limits, handler, output, nowMs, onPingAck, retire });
    this.#parser = new FrameParser(this.#connection.handleFrame);
    this.#sendPreface();
    socket.on('data', (chunk: Buffer) => this.#read(chunk));
    socket.on('drain', () => this.#onSocketWritable());
    socket.on('end', () => socket.end());
    socket.on('error', () => socket.destroy());
    socket.on('close', () => this.#onSocketClose());
  }

  /** Writes everything that was produced in this turn. */
  flush(): void {
    this.#output.flush();
    if (this.#state === 'draining') this.#endIfDrained();
    if (!this.#isReadingPaused && this.#output.waitingBytes > this.#limits.outputBytesMax) {
      this.#isReadingPaused = true;
      this.#socket.pause();
    }
  }

  /** Stops accepting streams, ends the endless ones, and lets the others finish. */
  drain(): void {
    this.#retire();
    if (this.#state === 'draining') this.#connection.drainStreams();
  }

  /** Stops accepting streams. The open ones go on, however long they take. */
  #retire(): void {
    if (this.#state !== 'open') return;
    this.#state = 'draining';
    this.#drainStartedMs = performance.now();
    // The peer's first SETTINGS frame has not arrived, so there is no open stream to wait for.
    if (!this.#connection.settingsSeen) {
      this.#sendFinalGoaway();
      return this.#end();
    }
    // With the highest possible id, this GOAWAY refuses no stream.
    this.#sendGoaway(STREAM_ID_MAX, ErrorCode.noError, '');
    this.#output.writeFrame(FrameType.ping, NO_FLAGS, CONNECTION_STREAM, DRAIN_PING_PAYLOAD);
  }

  destroy(): void {
    this.#socket.destroy();
  }

  /**
   * Enforces the time limits for lingering, the handshake, stalled streams, keepalive, draining and
   * idleness. Called twice a second.
   */
  tick(nowMs: number): void {
    this.#connection.nowMs = nowMs;
    const { handshakeMsMax, idleMsMax, lingerMsMax } = this.#limits;
    if (this.#state === 'ended') {
      if (nowMs - this.#endedMs > lingerMsMax) this.destroy();
      return;
    }
    if (!this.#connection.settingsSeen) {
      if (nowMs - this.#openedMs > handshakeMsMax) this.destroy();
      return;
    }
    this.#connection.dropStalled();
    this.#keepAlive(nowMs);
    if (this.#state === 'draining') {
      if (nowMs - this.#drainStartedMs > DRAIN_PING_MS_MAX) this.#sendFinalGoaway();
      this.#endIfDrained();
    } else if (this.#connection.streamCount === 0) {
      if (nowMs - this.#connection.idleSinceMs > idleMsMax) this.drain();
    }
  }

  #sendPreface(): void {
    const { streamsMax, headerListBytesMax, connectionWindowBytes } = this.#limits;
    const settings = encodeSettings([
      [SettingId.maxConcurrentStreams, streamsMax],
      [SettingId.initialWindowSize, firstWindowOf(this.#limits)],
      [SettingId.maxHeaderListSize, headerListBytesMax],
    ]);
    this.#output.writeFrame(FrameType.settings, NO_FLAGS, CONNECTION_STREAM, settings);
    // SETTINGS sets only the windows of streams. The connection's window needs a WINDOW_UPDATE.
    const windowIncrement = Buffer.alloc(4);
    windowIncrement.writeUInt32BE(connectionWindowBytes - WINDOW_DEFAULT);
    this.#output.writeFrame(FrameType.windowUpdate, NO_FLAGS, CONNECTION_STREAM, windowIncrement);
  }

  #read(chunk: Buffer): void {
    if (this.#state === 'ended') return;
    const nowMs = performance.now();
    this.#lastActivityMs = nowMs;
    this.#keepaliveSentAtMs = undefined;
    this.#connection.nowMs = nowMs;
    try {
      this.#parser.push(chunk);
      this.#connection.pump();
    } catch (error) {
      if (error instanceof ConnectionError) this.#fail(error.code, error.message);
      else if (error instanceof HpackError) this.#fail(ErrorCode.compressionError, error.message);
      else {
        this.#owner.onError(error);
        this.#fail(ErrorCode.internalError, 'an unexpected error');
      }
    }
  }

  #fail(code: ErrorCode, message: string): void {
    this.#sendGoaway(this.#connection.lastId, code, message);
    this.#end();
  }

  /**
   * Called when the socket has sent its buffered data. This counts as a sign of life, because the
   * peer is reading, however slowly.
   */
  #onSocketWritable(): void {
    const nowMs = performance.now();
    this.#lastActivityMs = nowMs;
    this.#connection.nowMs = nowMs;
    this.#output.onDrain();
    this.#connection.pump();
    if (this.#state === 'draining') this.#endIfDrained();
    if (!this.#isReadingPaused || this.#output.waitingBytes > this.#limits.outputBytesMax) return;
    this.#isReadingPaused = false;
    this.#socket.resume();
  }

  #keepAlive(nowMs: number): void {
    const { keepaliveMs, keepaliveTimeoutMs } = this.#limits;
    if (this.#keepaliveSentAtMs !== undefined) {
      if (nowMs - this.#keepaliveSentAtMs > keepaliveTimeoutMs) this.destroy();
    } else if (nowMs - this.#lastActivityMs > keepaliveMs) {
      this.#keepaliveSentAtMs = nowMs;
      this.#output.writeFrame(FrameType.ping, NO_FLAGS, CONNECTION_STREAM, KEEPALIVE_PING_PAYLOAD);
    }
  }

  #onPingAck(payload: Buffer): void {
    if (this.#state === 'draining' && payload.equals(DRAIN_PING_PAYLOAD)) this.#sendFinalGoaway();
  }

  /** Refuses all later streams, and tells the peer the last accepted one. */
  #sendFinalGoaway(): void {
    if (this.#hasSentFinalGoaway) return;
    this.#hasSentFinalGoaway = true;
    this.#connection.refuseNewStreams();
    this.#sendGoaway(this.#connection.lastId, ErrorCode.noError, '');
  }

  /**
   * Ends a draining session once no stream is open, and all responses are handed to the kernel.
   * Ending earlier could lose buffered output, because an ended session destroys its socket after
   * `lingerMsMax`.
   */
  #endIfDrained(): void {
    if (!this.#hasSentFinalGoaway || this.#connection.streamCount > 0) return;
    if (this.#output.waitingBytes === 0) this.#end();
  }

  #end(): void {
    if (this.#state === 'ended' || this.#state === 'closed') return;
    this.#state = 'ended';
    this.#endedMs = performance.now();
    this.#parser.stop();
    this.#output.flush();
    this.#connection.dropAll();
    // The socket may be paused, and the state `ended` must read and drop the peer's data.
    this.#socket.resume();
    this.#socket.end();
  }

  #onSocketClose(): void {
    this.#state = 'closed';
    this.#parser.stop();
    this.#connection.dropAll();
    this.#owner.onSessionClosed(this);
  }

  #sendGoaway(lastId: number, code: ErrorCode, message: string): void {
    const payload = Buffer.alloc(8 + message.length);
    payload.writeUInt32BE(lastId, 0);
    payload.writeUInt32BE(code, 4);
    payload.write(message, 8, 'latin1');
    this.#output.writeFrame(FrameType.goaway, NO_FLAGS, CONNECTION_STREAM, payload);
  }
}
