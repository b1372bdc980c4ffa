/**
 * The registry of etcd method handlers. A handler is registered once, and knows neither gRPC nor
 * JSON. Every call goes through the pipeline of `call.ts`. A handler returns a `Failure`, or throws
 * it as a `FailureException`.
 */
import type { Failure } from '@kvstore/contract';
import type { MetricRegistry } from '@kvstore/metrics';
import type { Authenticator, OperationContext, WatchConnection, Watches } from '@kvstore/service';
import type { EtcdKeyspace } from './keyspace.ts';
import type { MethodName, RequestOf, ResponseOf } from './methods.ts';
import type { SpaceAlarm } from './space-alarm.ts';
import type { EtcdTokens } from './tokens.ts';

export type EtcdHandler<Request, Response> = (
  request: Request,
  context: OperationContext,
) => Promise<Response | Failure>;

/**
 * The server's side of an open stream. The stream ends when the handler calls `end`, when the
 * client's access is revoked, when the gateway stops, or when the client requires a leader and
 * there is none.
 */
export interface EtcdStream<Response> {
  /** The context of the call that opened the stream. */
  readonly context: OperationContext;
  readonly connection: WatchConnection;
  /** Aborts when either side ends the stream. */
  readonly signal: AbortSignal;
  /** Called after `send` has returned false, when there is room again. */
  onDrain: (() => void) | undefined;
  /** Returns false if the sender must wait for `onDrain`. A sender that does not wait is cut off when 1 MiB is unsent. */
  send(response: Response): boolean;
  /** Ends the stream after the responses already sent. Without `why`, the status is OK. */
  end(why?: Failure): void;
  /** Converts an exception of background work to a failure, and logs it if it is a bug. */
  failureOf(error: unknown): Failure;
}

/** The methods are called one after another: the next call waits for the previous call's promise. */
export interface StreamReceiver<Request> {
  onMessage(request: Request): Promise<void> | void;
  /** Called when the client has finished sending, but still receives. */
  onHalfClose(): Promise<void> | void;
}

export interface EtcdRegistry {
  readonly keyspace: EtcdKeyspace;
  readonly authenticator: Authenticator;
  readonly tokens: EtcdTokens;
  readonly alarm: SpaceAlarm;
  readonly metrics: MetricRegistry;
  readonly watches: Watches;
  /**
   * Registers a method with one request and one response. `onEncoded` is called once the response
   * has been encoded, unless it is sent in parts.
   */
  unary<Name extends MethodName>(
    name: Name,
    handler: EtcdHandler<RequestOf<Name>, ResponseOf<Name>>,
    onEncoded?: (response: ResponseOf<Name>) => void,
  ): void;
  /**
   * Registers a unary method that may wait without a time limit. `signal` aborts when the call is
   * cancelled.
   */
  blockingUnary<Name extends MethodName>(
    name: Name,
    handler: (
      request: RequestOf<Name>,
      context: OperationContext,
      signal: AbortSignal,
    ) => Promise<ResponseOf<Name> | Failure>,
  ): void;
  /**
   * Registers a method that answers with a stream. The stream stays open after `open` has resolved,
   * until it is ended.
   */
  serverStream<Name extends MethodName>(
    name: Name,
    open: (request: RequestOf<Name>, stream: EtcdStream<ResponseOf<Name>>) => Promise<void> | void,
  ): void;
  bidiStream<Name extends MethodName>(
    name: Name,
    open: (stream: EtcdStream<ResponseOf<Name>>) => StreamReceiver<RequestOf<Name>>,
  ): void;
  /**
   * Wraps a handler so that each stream message runs as a separate call, with limits, metrics and
   * an audit record under `name`. The returned function never rejects.
   */
  streamRequestRunner<Request extends object, Response extends object>(
    name: string,
    handler: EtcdHandler<Request, Response>,
  ): (request: Request, stream: EtcdStream<never>) => Promise<Response | Failure>;
}
