/**
 * The limits of the HTTP/1.1 fast path. A request that exceeds a limit on its size or on its number
 * of socket reads is handed over to the `node:http` server, not refused.
 */
export interface Http1Limits {
  /** The maximum size of the request line and all header fields together. */
  readonly headBytesMax: number;
  /** The maximum number of socket reads for one request head. */
  readonly headReadsMax: number;
  readonly bodyBytesMax: number;
  /** The maximum number of socket reads for one request. Each read is held as a separate buffer. */
  readonly requestReadsMax: number;
  /** The limit of unanswered requests per connection. Above it, reading pauses. */
  readonly pipelineMax: number;
  /** The limit of unsent response bytes per connection. Above it, reading pauses. */
  readonly outputBytesMax: number;
  /** The timeout from accepting a connection to its first byte. */
  readonly firstByteMsMax: number;
  /**
   * The idle timeout between requests, which is announced to the peer. The same timeout applies to
   * a response that the peer has stopped reading.
   */
  readonly idleMsMax: number;
  /**
   * The interval of timeout checks. A request that takes longer than this to arrive is handed over
   * to `node:http`.
   */
  readonly tickMs: number;
}

export const HTTP1_LIMITS: Http1Limits = {
  headBytesMax: 8 * 1024,
  headReadsMax: 4,
  bodyBytesMax: 64 * 1024,
  requestReadsMax: 64,
  pipelineMax: 64,
  outputBytesMax: 1024 * 1024,
  firstByteMsMax: 10_000,
  idleMsMax: 75_000,
  tickMs: 1_000,
};
