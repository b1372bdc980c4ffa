/** Limits on the size and duration of requests, and on the number of connections. */
export interface HttpLimits {
  /** The maximum size of the request line and all headers together. */
  readonly headerBytesMax: number;
  /** The maximum size of a body that Fastify reads. */
  readonly bodyBytesMax: number;
  /** The size assumed for a body that a handler reads itself, if it has no Content-Length. */
  readonly rawBodyBytesMax: number;
  /** The maximum total body size of all unanswered requests, excluding hot routes. */
  readonly bodiesBytesMax: number;
  /** The timeout from the first byte of a request to the end of its headers. */
  readonly headersTimeoutMs: number;
  /**
   * The timeout from the first byte of a request to the end of its body. If a handler reads the
   * body through `excludingBackpressure`, the time that it spends processing the parts does not
   * count.
   */
  readonly requestTimeoutMs: number;
  /** How long a connection may idle between requests. */
  readonly keepAliveTimeoutMs: number;
  /**
   * The interval at which timeouts are checked. It is five times as long for connections that
   * Node's own server handles.
   */
  readonly timeoutCheckMs: number;
  readonly connectionsMax: number;
}

export const httpLimits: HttpLimits = {
  headerBytesMax: 16 * 1024,
  bodyBytesMax: 4 * 1024 * 1024,
  rawBodyBytesMax: 1024 * 1024,
  bodiesBytesMax: 1024 * 1024 * 1024,
  headersTimeoutMs: 10_000,
  requestTimeoutMs: 300_000,
  keepAliveTimeoutMs: 75_000,
  timeoutCheckMs: 1_000,
  connectionsMax: 20_000,
};
