/** One call on the etcd port, as gRPC and JSON each present it to `EtcdRoutes`. */
import type { Failure } from '@kvstore/contract';
import type { Layout, Message } from '@kvstore/features/etcd/api';
import type { Credentials, TraceableCall, WatchConnection } from '@kvstore/service';

export interface Exchange extends TraceableCall {
  /** `Authenticate` has them in its request. */
  credentials: Credentials;
  /** Whether the client wants a refusal when there is no leader. */
  readonly requiresLeader: boolean;
  /** Of the metadata, or of the header. */
  field(name: string): string | undefined;
  /** Its only request. Throws `FailureException`. */
  request(layout: Layout): Message;
  /** Its only response, or `fail`, ends it. */
  answer(layout: Layout, response: object): void;
  fail(why: Failure): void;
}

export interface UnaryExchange extends Exchange {
  /**
   * Sends a response with `PagedRows` as fast as the client takes it. If it throws, `fail` must follow,
   * and the client gets an error, never a shorter response.
   */
  answerInParts(layout: Layout, response: Message): Promise<void>;
}

export interface StreamExchange extends Exchange, WatchConnection {
  onDrain: (() => void) | undefined;
  /** Called when it is over, but not by `answer`, `fail` or `end`. */
  onEnd: (() => void) | undefined;
  /** False: wait for `onDrain`. */
  send(layout: Layout, response: object): boolean;
  end(): void;
}

/** Takes the requests of a bidirectional stream. */
export interface Inbox {
  /** `decode` throws `FailureException`. */
  message(decode: (layout: Layout) => Message, bytes: number): void;
  halfClosed(): void;
}
