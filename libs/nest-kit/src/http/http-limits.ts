/** What a client may send, how long it may take, and how many may come. */
export interface HttpLimits {
  /** Of the request line and all headers together. */
  readonly headerBytesMax: number;
  /** Of bodies that Fastify reads. */
  readonly bodyBytesMax: number;
  /** Of bodies that are left to the handlers: what one counts whose length is not announced. */
  readonly rawBodyBytesMax: number;
  /** Of the bodies of all requests that are not answered yet, those for the hot routes apart. */
  readonly bodiesBytesMax: number;
  /** From the first byte of a request to the end of its headers. */
  readonly headersTimeoutMs: number;
  /** From the first byte of a request to the end of its body. `excludingBackpressure` extends it. */
  readonly requestTimeoutMs: number;
  /** How long a connection may idle between requests. */
  readonly keepAliveTimeoutMs: number;
  /** How often the limits above are checked; a fifth as often for what Node's own server serves. */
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
