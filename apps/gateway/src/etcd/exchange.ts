/**
 * One call on the etcd port. The gRPC and JSON transports both implement these interfaces for
 * `EtcdRoutes`. A `Layout` describes the fields of a message type, for decoding and encoding.
 */
import type { Failure } from '@kvstore/contract';
import type { Layout, Message } from '@kvstore/features/etcd/api';
import type { Credentials, TraceableCall, WatchConnection } from '@kvstore/service';

export interface Exchange extends TraceableCall {
  /**
   * Mutable, because etcd's method `Authenticate` has the credentials in its request message, which
   * is decoded later than the headers.
   */
  credentials: Credentials;
  /** Whether the client wants a refusal when there is no leader. */
  readonly requiresLeader: boolean;
  /** Returns a gRPC metadata field or an HTTP header. */
  field(name: string): string | undefined;
  /** Decodes the call's only request. Throws `FailureException`. */
  request(layout: Layout): Message;
  /** Sends the only response. Either this or `fail` ends the call. */
  answer(layout: Layout, response: object): void;
  fail(why: Failure): void;
}

export interface UnaryExchange extends Exchange {
  /**
   * Sends a large response whose rows are read page by page (`PagedRows`), as fast as the client
   * accepts them. If this method throws, the caller must call `fail`, so that the client gets an
   * error and never a truncated response.
   */
  answerInParts(layout: Layout, response: Message): Promise<void>;
}

export interface StreamExchange extends Exchange, WatchConnection {
  onDrain: (() => void) | undefined;
  /** Called when the stream ends other than through `answer`, `fail` or `end`. */
  onEnd: (() => void) | undefined;
  /** Returns false if the caller should wait for `onDrain`. */
  send(layout: Layout, response: object): boolean;
  end(): void;
}

/** Receives the requests of a bidirectional stream. */
export interface Inbox {
  /**
   * Called for each request. `bytes` is the request's encoded size. `decode` returns the request,
   * or throws `FailureException`.
   */
  message(decode: (layout: Layout) => Message, bytes: number): void;
  onHalfClose(): void;
}
