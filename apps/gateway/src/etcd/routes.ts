/**
 * Runs each handler of etcd's API through the call pipeline, which authenticates, traces and audits
 * the calls of all protocols.
 *
 * The etcd feature registers its handlers with `unary`, `blockingUnary`, `serverStream` and
 * `bidiStream`. Each becomes a `Route` in `byMethod`. A route serves an `Exchange`: one call of a
 * client, over gRPC or JSON. A `Layout` describes the fields of a message, for encoding and
 * decoding.
 *
 * For a stream, the pipeline covers only the opening. A handler can run later requests of the
 * stream as separate calls (`streamRequestRunner`). A blocking unary call, such as Lock, is served
 * as a stream whose opening lasts until its one response.
 */
import { type Failure, FailureException, isFailure, Limits } from '@kvstore/contract';
import {
  EtcdErrors,
  type EtcdHandler,
  type EtcdKeyspace,
  type EtcdRegistry,
  type EtcdStream,
  etcdSubjectOf,
  type EtcdTokens,
  type FirstRevision,
  isPaged,
  type Layout,
  layoutOf,
  type Message,
  type MethodName,
  methods,
  type RequestOf,
  type ResponseOf,
  type SpaceAlarm,
  type StreamReceiver,
} from '@kvstore/features/etcd/api';
import type { MetricRegistry } from '@kvstore/metrics';
import type {
  Authenticator,
  Call,
  Calls,
  Codec,
  Endpoint,
  OperationContext,
  Service,
} from '@kvstore/service';
import { credentialsOf, toEtcdAuthFailure } from './credentials.ts';
import type { Exchange, Inbox, StreamExchange, UnaryExchange } from './exchange.ts';
import { OpenStream } from './open-stream.ts';
import type { OpenStreams } from './open-streams.ts';

export type Route =
  | { readonly kind: 'unary'; serve(exchange: UnaryExchange): void }
  /**
   * 'waiting' and 'server-stream' calls both take a single request. A 'waiting' call
   * (`blockingUnary`) may block for a long time before its single response.
   */
  | { readonly kind: 'waiting' | 'server-stream'; serve(exchange: StreamExchange): void }
  | { readonly kind: 'bidi-stream'; serve(exchange: StreamExchange): Inbox };

/** The call for one request within an open stream. See `streamRequestRunner`. */
interface StreamRequestCall<Request> extends Call {
  readonly request: Request;
}

interface RouteParts extends Pick<
  EtcdRegistry,
  'keyspace' | 'authenticator' | 'tokens' | 'alarm' | 'metrics'
> {
  readonly firstRevision: FirstRevision;
  readonly streams: OpenStreams;
}

/** Stands in where the pipeline needs a request or a result, and a stream has none. */
const EMPTY_MESSAGE = {};

export class EtcdRoutes implements EtcdRegistry {
  readonly keyspace: EtcdKeyspace;
  readonly authenticator: Authenticator;
  readonly tokens: EtcdTokens;
  readonly alarm: SpaceAlarm;
  readonly metrics: MetricRegistry;
  readonly watches: Service['watches'];
  /** The registered routes, by method. */
  readonly byMethod = new Map<MethodName, Route>();
  readonly #calls: Calls;
  readonly #audit: Service['audit'];
  readonly #firstRevision: FirstRevision;
  readonly #streams: OpenStreams;
  readonly #subjectOf = (request: object, response?: object) =>
    etcdSubjectOf(this.keyspace.namespace, request, response);

  constructor(
    { calls, watches, audit }: Service,
    { keyspace, authenticator, tokens, alarm, metrics, firstRevision, streams }: RouteParts,
  ) {
    this.#calls = calls;
    this.#audit = audit;
    this.keyspace = keyspace;
    this.authenticator = authenticator;
    this.tokens = tokens;
    this.alarm = alarm;
    this.#firstRevision = firstRevision;
    this.#streams = streams;
    this.metrics = metrics;
    this.watches = watches;
  }

  unary<Name extends MethodName>(
    name: Name,
    handler: EtcdHandler<RequestOf<Name>, ResponseOf<Name>>,
    onEncoded?: (response: ResponseOf<Name>) => void,
  ): void {
    const { request, response } = layoutsOf(name);
    const runPipeline = this.#endpoint(name, handler as unknown as EtcdHandler<object, object>, {
      decode: (exchange: UnaryExchange) => this.#admitAndDecode(exchange, request),
      encode: (exchange, output) => {
        if (isPaged(output)) return exchange.answerInParts(response, output as Message);
        exchange.answer(response, output);
        return onEncoded?.(output as ResponseOf<Name>);
      },
      fail: (exchange, why) => exchange.fail(toEtcdAuthFailure(name, exchange, why)),
    });
    const serve = (exchange: UnaryExchange): void => {
      exchange.credentials = credentialsOf(name, exchange, this.tokens);
      this.#calls.serve(runPipeline, exchange);
    };
    this.byMethod.set(name, { kind: 'unary', serve });
  }

  /** Served like a stream with one response, whose `signal` lets the handler stop waiting. */
  blockingUnary<Name extends MethodName>(
    name: Name,
    handler: (
      request: RequestOf<Name>,
      context: OperationContext,
      signal: AbortSignal,
    ) => Promise<ResponseOf<Name> | Failure>,
  ): void {
    const serve = this.#streamingRoute(name, /* hasRequest */ true, async (request, stream) => {
      const output = (await handler(
        request as RequestOf<Name>,
        stream.context,
        stream.signal,
      )) as object;
      if (!isFailure(output)) stream.answer(output);
      return output;
    });
    this.byMethod.set(name, { kind: 'waiting', serve });
  }

  serverStream<Name extends MethodName>(
    name: Name,
    onOpen: (
      request: RequestOf<Name>,
      stream: EtcdStream<ResponseOf<Name>>,
    ) => Promise<void> | void,
  ): void {
    const serve = this.#streamingRoute(name, /* hasRequest */ true, async (request, stream) => {
      const { call, client } = stream.context;
      // The pipeline audits only the opening of the stream. This second audit operation is recorded
      // only if the stream later ends because the caller has lost access.
      const interruptionAudit = this.#audit
        ?.forOperation('etcd', name, { isAdministrative: false, subjectOf: this.#subjectOf })
        .begin(call);
      interruptionAudit?.setInput(request, client);
      await onOpen(request as RequestOf<Name>, stream);
      // `failureOf` is called only because it logs unexpected errors.
      stream.failed
        .then((why) => interruptionAudit?.recordIfAccessLost(why))
        .catch((error: unknown) => stream.failureOf(error));
      return EMPTY_MESSAGE;
    });
    this.byMethod.set(name, { kind: 'server-stream', serve });
  }

  bidiStream<Name extends MethodName>(
    name: Name,
    onOpen: (stream: EtcdStream<ResponseOf<Name>>) => StreamReceiver<RequestOf<Name>>,
  ): void {
    const serve = this.#streamingRoute(name, /* hasRequest */ false, async (_, stream) => {
      stream.deliverTo(onOpen(stream));
      return EMPTY_MESSAGE;
    });
    this.byMethod.set(name, { kind: 'bidi-stream', serve });
  }

  /**
   * Returns a function that runs one request within an open stream as a separate call through the
   * pipeline, with the stream's credentials.
   */
  streamRequestRunner<Request extends object, Response extends object>(
    name: string,
    handler: EtcdHandler<Request, Response>,
  ): (request: Request, stream: EtcdStream<never>) => Promise<Response | Failure> {
    const runPipeline = this.#endpoint<
      StreamRequestCall<Request>,
      Request,
      Response,
      Response | Failure
    >(name, handler, {
      decode: (call) => call.request,
      encode: (_, output) => output,
      fail: (_, why) => why,
    });
    return (request, { context, signal }) => {
      const { credentials, requestId, socket, forwardedFor } = context.call;
      return runPipeline({
        request,
        credentials,
        requestId,
        socket,
        forwardedFor,
        arrivedMs: performance.now(),
        timeoutMs: Limits.timeoutMsDefault,
        hasDisconnected: () => signal.aborted,
      });
    };
  }

  /**
   * Builds a streaming route. The call pipeline covers only the opening of the stream, until `onOpen`
   * resolves. `hasRequest` is false for a bidirectional stream, whose requests arrive later.
   *
   * For each exchange, the returned function creates a stream and starts the pipeline. The pipeline
   * authenticates the caller, decodes the request and calls `handler`, which calls `onOpen`.
   */
  #streamingRoute(
    name: MethodName,
    hasRequest: boolean,
    onOpen: (request: object, stream: OpenStream) => Promise<object>,
  ): (exchange: StreamExchange) => OpenStream {
    const streamParts = {
      ...layoutsOf(name),
      failureOf: this.#calls.handleException.bind(this.#calls),
    };
    // Lets the pipeline's callbacks find their stream. The exchange and `context.call` are the same
    // object.
    const streamByCall = new WeakMap<Call, OpenStream>();
    const handler: EtcdHandler<object, object> = async (request, context) => {
      const stream = streamByCall.get(context.call) as OpenStream;
      stream.setContext(context);
      this.#streams.add(stream);
      return stream.signal.aborted ? EMPTY_MESSAGE : onOpen(request, stream);
    };
    const runPipeline = this.#endpoint(name, handler, {
      decode: (exchange: Exchange) =>
        this.#admitAndDecode(exchange, hasRequest ? streamParts.request : undefined),
      // Responses are sent through the stream, so the handler's result is not encoded. A failure
      // still goes to `fail`.
      encode: () => undefined,
      fail: (exchange, why) =>
        streamByCall.get(exchange)?.end(toEtcdAuthFailure(name, exchange, why)),
    });
    return (exchange) => {
      exchange.credentials = credentialsOf(name, exchange, this.tokens);
      const stream = new OpenStream(exchange, streamParts);
      streamByCall.set(exchange, stream);
      this.#calls.serve(runPipeline, exchange);
      return stream;
    };
  }

  #endpoint<C extends Call, Input extends object, Output extends object, Answer>(
    name: string,
    handler: EtcdHandler<Input, Output>,
    codec: Codec<C, Input, Output, Answer>,
  ): Endpoint<C, Answer> {
    const fail = (call: C, why: Failure): Answer => {
      // A full folder does not mean that the namespace is out of space.
      if (why.code === 'QUOTA_EXCEEDED' && why.extra?.['reason'] !== 'folder-quota')
        this.alarm.noteRefusal();
      return codec.fail(call, why);
    };
    // These methods wait for other clients, so they are not logged as slow.
    const isLongRunning = name === 'Lock' || name === 'Campaign';
    return this.#calls.foreignEndpoint(
      'etcd',
      { name, handler, isLongRunning, subjectOf: this.#subjectOf },
      { ...codec, fail },
    );
  }

  /** `layout` is undefined for a bidirectional stream, which opens without a request. */
  #admitAndDecode(exchange: Exchange, layout: Layout | undefined): object | Promise<object> {
    if (!this.keyspace.hasLeader && exchange.requiresLeader)
      throw new FailureException(EtcdErrors.noLeader);
    const request = layout === undefined ? EMPTY_MESSAGE : exchange.request(layout);
    // Some etcd clients fail on an empty history, so requests wait until the store has at least one
    // change.
    return this.#firstRevision.isReached
      ? request
      : this.#firstRevision.ensureReached().then(() => request);
  }
}

function layoutsOf(name: MethodName): { request: Layout; response: Layout } {
  const { request, response } = methods[name];
  return { request: layoutOf(request), response: layoutOf(response) };
}
