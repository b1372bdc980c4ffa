/**
 * Answers requests to `/graphql`: decode, check, run, encode. This module is loaded on the first
 * request (`GraphqlLoader`), together with everything that GraphQL needs.
 *
 * A request that is refused before it runs has the HTTP status of its error. Once a document runs,
 * the status is 200, and `errors` lists the fields that failed. The status is also 200 for an event
 * stream, for a batch, which has one answer per request, and for an unknown hash of a persisted
 * query.
 *
 * There are three entry points: `answer` for JSON, `answerWithEvents` for server-sent events, and
 * `handlerFactory` for WebSockets.
 */
import { failure, FailureException, refuse } from '@kvstore/contract';
import type { RequestCode } from '@kvstore/metrics';
import { closesConnection } from '@kvstore/nest-kit';
import {
  type AnswerBudget,
  AnswerMemory,
  type Calls,
  type OperationMonitor,
  type Service,
} from '@kvstore/service';
import { OperationTypeNode } from 'graphql';
import {
  acceptsJson,
  EVENT_STREAM,
  GRAPHQL_TYPES,
  preferredMediaType,
  requireJson,
} from '../http/accept.ts';
import type { KeyExchange, NodeExchange } from '../http/keys/key-exchange.ts';
import type { SocketHandlerFactory } from '../http/websocket/web-sockets.ts';
import { decodeCall, decodeRequest, type GraphqlRequest } from './decode.ts';
import { responseError, responseErrors, refusalErrors, resultJson } from './errors.ts';
import { DocumentCache } from './execution/document-cache.ts';
import { Engine } from './execution/engine.ts';
import { execute, type PreparedOperation } from './execution/execute.ts';
import { Endpoints, GraphqlContext } from './graphql-context.ts';
import { checkInputs } from './check-inputs.ts';
import { lostResultsError } from './lost-results.ts';
import {
  PersistedQueries,
  PersistedQueryNotFound,
  type PersistedQueryChannel,
  withProtocolCode,
} from './persisted-queries.ts';
import { respond } from './respond.ts';
import { ChangeEncoder } from './subscriptions/change-encoder.ts';
import { GraphqlSocket } from './subscriptions/graphql-socket.ts';
import { GraphqlStream } from './subscriptions/graphql-stream.ts';
import type { SubscriptionDependencies } from './subscriptions/subscription.ts';

const NEEDS_STREAM = `A subscription needs a WebSocket to /graphql that speaks graphql-transport-ws, or a separate request with Accept: ${EVENT_STREAM}.`;

interface Outcome {
  readonly status: number;
  /** Undefined if a subscription has begun, and writes to its stream. */
  readonly json: string | undefined;
  /** The code of the first error. */
  readonly code: RequestCode;
}

const SUBSCRIBED: Outcome = { status: 200, json: undefined, code: 'OK' };

/** `threadChannel` asks the gateway's other threads for the text of a persisted query. */
export async function startEdge(
  service: Service,
  threadChannel?: PersistedQueryChannel,
): Promise<GraphqlEdge> {
  return new GraphqlEdge(service, await Engine.start(), threadChannel);
}

export class GraphqlEdge {
  /** Creates the handler for a WebSocket. */
  readonly handlerFactory: SocketHandlerFactory;
  readonly documents: DocumentCache;
  readonly persistedQueries: PersistedQueries;
  readonly #answerBudget: AnswerBudget;
  readonly #calls: Calls;
  readonly #engine: Engine;
  readonly #endpoints: Endpoints;
  readonly #subscriptionParts: SubscriptionDependencies;
  /** Counts requests that were refused as a whole. */
  readonly #refusalMonitor: OperationMonitor;
  readonly #loadedAtMs = performance.now();

  constructor(service: Service, engine: Engine, threadChannel?: PersistedQueryChannel) {
    this.persistedQueries = new PersistedQueries(threadChannel);
    this.#answerBudget = service.answers;
    this.#calls = service.calls;
    this.#refusalMonitor = service.monitor.monitorFor('graphql', 'document');
    this.#engine = engine;
    this.#endpoints = new Endpoints(service.calls);
    this.#subscriptionParts = { service, encoder: new ChangeEncoder(service.calls) };
    this.documents = new DocumentCache(engine.schema, service.answers.bytesPerThread / 4);
    this.handlerFactory = (socket) =>
      new GraphqlSocket(socket, this.#subscriptionParts, this.documents);
  }

  /** Answers with JSON. `#calls.traceGroup` puts all calls that the document makes into one trace. */
  answer(exchange: KeyExchange, body: Uint8Array): Promise<unknown> {
    return this.#calls.traceGroup('graphql document', exchange, () =>
      this.#runAndRespond(exchange, body),
    );
  }

  /**
   * Answers a client that accepts server-sent events. If it accepts JSON too, only a subscription
   * gets events.
   */
  answerWithEvents(exchange: NodeExchange, body: Uint8Array): Promise<unknown> {
    const stream = new GraphqlStream(exchange, this.#subscriptionParts);
    return this.#calls.traceGroup('graphql document', exchange, () =>
      this.#runAndRespond(exchange, body, stream),
    );
  }

  async close(): Promise<void> {
    await this.#engine.close();
  }

  async #runAndRespond(
    exchange: KeyExchange,
    body: Uint8Array,
    stream?: GraphqlStream,
  ): Promise<Outcome> {
    const accept = exchange.field('accept');
    // Use whichever of `GRAPHQL_TYPES` the client prefers. If the client names none, the response
    // is plain JSON, or an event stream if the client accepts only that.
    const requestedType = preferredMediaType(accept, GRAPHQL_TYPES);
    const acceptsOnlyEvents =
      stream !== undefined && requestedType === undefined && !acceptsJson(accept);
    const responseType = acceptsOnlyEvents ? EVENT_STREAM : (requestedType ?? 'application/json');
    const memory = new AnswerMemory(this.#answerBudget, exchange);
    try {
      if (requestedType === undefined && stream === undefined) requireJson(accept);
      const request = decodeRequest(exchange, body);
      exchange.timeoutMs = request.timeoutMs;
      // Time spent waiting for this code to load does not count against the timeout.
      const deadlineMs = Math.max(exchange.arrivedMs, this.#loadedAtMs) + request.timeoutMs;
      // All requests of a batch share one context, including its limits on time, values and memory.
      const context = new GraphqlContext(this.#endpoints, exchange, deadlineMs, memory);
      const outcome = Array.isArray(request.body)
        ? await this.#runBatch(request, exchange, context)
        : await this.#runRequest(request, exchange, context, stream);
      const { status, json } = outcome;
      if (json !== undefined) {
        const sending = respond(
          exchange,
          responseType,
          { status, json, text: context.text },
          memory,
        );
        if (sending !== undefined) await sending;
      }
      context.releasePages();
      return outcome;
    } catch (error) {
      if (exchange.hasBegun) throw error;
      const refusal = await this.#handleRefusal(error, exchange);
      await respond(exchange, responseType, { ...refusal, text: undefined }, memory);
      return refusal;
    } finally {
      memory.close();
    }
  }

  /** Runs the requests sequentially, so that each request sees the writes of those before it. */
  async #runBatch(
    batch: GraphqlRequest,
    exchange: KeyExchange,
    context: GraphqlContext,
  ): Promise<Outcome> {
    const outcomes: Outcome[] = [];
    for (const body of batch.body as readonly unknown[]) {
      const running = this.#runRequest({ ...batch, body }, exchange, context);
      outcomes.push(await running.catch((error: unknown) => this.#handleRefusal(error, exchange)));
    }
    const code = outcomes.find((each) => each.code !== 'OK')?.code ?? 'OK';
    return { status: 200, json: `[${outcomes.map(({ json }) => json).join(',')}]`, code };
  }

  async #runRequest(
    request: GraphqlRequest,
    exchange: KeyExchange,
    context: GraphqlContext,
    stream?: GraphqlStream,
  ): Promise<Outcome> {
    const fetching = this.persistedQueries.fetchIfUnknown(request.body);
    if (fetching !== undefined) await fetching;
    const prepared = this.#prepare(request);
    if (prepared.plan.operation === OperationTypeNode.SUBSCRIPTION) {
      if (stream === undefined) refuse(NEEDS_STREAM);
      const { extensions } = request.body as { readonly extensions?: unknown };
      await stream.subscribe(prepared, extensions);
      return SUBSCRIBED;
    }
    const isMutation = prepared.plan.operation === OperationTypeNode.MUTATION;
    if (isMutation) checkInputs(prepared);
    // The answer's text may turn out not to fit in memory. Record that a mutation has begun, so
    // that the error in that case does not claim that nothing was written.
    context.text.hasMutationBegun ||= isMutation;
    const executed = await execute(prepared, context, undefined, context.text);
    const errors = responseErrors(executed.errors, this.#calls, exchange.requestId);
    if (errors.some(({ extensions }) => closesConnection(extensions)))
      exchange.closeAfterResponse();
    const lost = isMutation ? lostResultsError(prepared.plan, executed) : undefined;
    if (lost !== undefined) errors.push(responseError(lost, this.#calls, exchange.requestId));
    const code = errors[0]?.extensions.code ?? 'OK';
    return { status: 200, json: resultJson(errors, executed.data), code };
  }

  #prepare({ body, mayWrite }: GraphqlRequest): PreparedOperation {
    const call = decodeCall(body, this.persistedQueries);
    const prepared = this.documents.prepare(call);
    if (call.shouldPersist) this.persistedQueries.store(call.document);
    if (mayWrite || prepared.plan.operation !== OperationTypeNode.MUTATION) return prepared;
    const detail = 'A GET only reads: send a mutation as POST with a JSON body.';
    throw new FailureException(failure('METHOD_NOT_ALLOWED', detail));
  }

  async #handleRefusal(
    error: unknown,
    exchange: KeyExchange,
  ): Promise<Outcome & { readonly json: string }> {
    // A refused request still counts toward the caller's rate limit. If that limit is exceeded, its
    // error is reported instead.
    const rateLimitFailure = await this.#calls.chargeRefusedRequest(exchange.credentials);
    const thrown = rateLimitFailure === undefined ? error : new FailureException(rateLimitFailure);
    const { requestId, arrivedMs, socket, forwardedFor } = exchange;
    const errors = refusalErrors(thrown, this.#calls, requestId);
    // An unknown hash of a persisted query is not a failure: the protocol expects the client to
    // repeat the request with the query's text.
    if (thrown instanceof PersistedQueryNotFound) {
      return { status: 200, json: resultJson(errors.map(withProtocolCode)), code: 'OK' };
    }
    const { code, status } = errors[0]?.extensions ?? { code: 'INTERNAL' as const, status: 500 };
    this.#refusalMonitor.record(code, arrivedMs, { requestId, socket, forwardedFor });
    return { status: Number(status), json: resultJson(errors), code };
  }
}
