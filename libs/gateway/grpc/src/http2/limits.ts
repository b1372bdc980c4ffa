/** Limits for what one peer can make this side hold or do. */
export interface Http2Limits {
  readonly connectionsMax: number;
  /**
   * The limit on the streams of one connection. A stream that was reset still counts while its
   * handler keeps working.
   */
  readonly streamsMax: number;
  /** The limit on the decoded size of a request's header fields, as RFC 9113 counts it. */
  readonly headerListBytesMax: number;
  /**
   * The limit on the encoded size of a header block, over all its frames. Exceeding it ends the
   * connection, whereas exceeding `headerListBytesMax` fails only that call.
   */
  readonly headerBlockBytesMax: number;
  readonly continuationsMax: number;
  /**
   * The receive window that a stream gets when its request outgrows the smaller initial window
   * (`FIRST_WINDOW_BYTES`).
   */
  readonly streamWindowBytes: number;
  readonly connectionWindowBytes: number;
  /** Reading from the connection pauses while more output bytes than this are waiting to be sent. */
  readonly outputBytesMax: number;
  /**
   * The limit on response bytes that wait for room in the peer's flow-control windows. Above it,
   * new streams are refused.
   */
  readonly queuedBytesMax: number;
  /**
   * Limits for streams that the peer resets or makes this side reset: a burst size and a rate per
   * second. Each stream that is answered earns the peer one additional reset.
   */
  readonly resetBurst: number;
  readonly resetsPerSecond: number;
  /** Burst size and rate for frames that advance no request, such as PING and SETTINGS. */
  readonly uselessFrameBurst: number;
  readonly uselessFramesPerSecond: number;
  /** Time from the accepted socket to the peer's SETTINGS. */
  readonly handshakeMsMax: number;
  /**
   * After this time without a byte from the peer, a PING is sent. If nothing arrives within
   * `keepaliveTimeoutMs`, the connection ends.
   */
  readonly keepaliveMs: number;
  readonly keepaliveTimeoutMs: number;
  /** After this time without a stream, GOAWAY is sent. */
  readonly idleMsMax: number;
  /**
   * The time limit for a stream to send its whole request. The same limit applies to a response
   * that makes no progress.
   */
  readonly stalledMsMax: number;
  /** Time for the peer of a closed connection to read what was written. */
  readonly lingerMsMax: number;
}

/**
 * The initial receive window of a stream. While a request waits for memory, the peer can send no
 * more of it than this.
 */
export const FIRST_WINDOW_BYTES = 64 * 1024;

export function firstWindowOf({ streamWindowBytes }: Http2Limits): number {
  return Math.min(FIRST_WINDOW_BYTES, streamWindowBytes);
}

export const HTTP2_LIMITS: Http2Limits = {
  connectionsMax: 10_000,
  streamsMax: 1_024,
  headerListBytesMax: 16 * 1024,
  headerBlockBytesMax: 1024 * 1024,
  continuationsMax: 128,
  streamWindowBytes: 4 * 1024 * 1024,
  connectionWindowBytes: 16 * 1024 * 1024,
  outputBytesMax: 1024 * 1024,
  queuedBytesMax: 64 * 1024 * 1024,
  resetBurst: 2_048,
  resetsPerSecond: 2_000,
  uselessFrameBurst: 1_000,
  uselessFramesPerSecond: 100,
  handshakeMsMax: 10_000,
  keepaliveMs: 60_000,
  keepaliveTimeoutMs: 20_000,
  idleMsMax: 30 * 60_000,
  stalledMsMax: 60_000,
  lingerMsMax: 1_000,
};
