/**
 * Answers requests to `/graphql`: decode, check, run, encode. It is loaded with the first request
 * (`GraphqlController`), together with everything that GraphQL needs.
 *
 * A request that is refused before it runs has the HTTP status of its error. Once a document runs,
 * the status is 200, and `errors` lists the fields that failed. So does a batch, with an answer
 * for each of its requests.
 */
import { failure, FailureException, refuse } from '@kvstore/contract';
import type { RequestCode } from '@kvstore/metrics';
import { ProblemException } from '@kvstore/nest-kit';
import type { Calls, OperationMonitor, Service } from '@kvstore/service';
import { getOperationAST, OperationTypeNode } from 'graphql';
import { namedType, requireJson } from '../http/accept.ts';
import type { HttpCall } from '../http/http-call.ts';
import { decodeCall, decodeRequest } from './decode.ts';
import { parseWithinLimits } from './document-limits.ts';
import { Engine } from './engine.ts';
import { answeredErrors } from './errors.ts';
import { Endpoints, GraphqlContext } from './graphql-context.ts';
import { GraphqlSocket, newSubscriptionServer } from './subscriptions/graphql-socket.ts';
import type { SocketHandlerFactory } from '../http/websocket/web-sockets.ts';

/** Clients that distinguish a refused request from a failed server ask for the first type. */
const TYPES = ['application/graphql-response+json', 'application/json'] as const;
type AnswerType = (typeof TYPES)[number];

export interface GraphqlAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | number>>;
  readonly body: string;
  /** Must be called when it is sent, or the client has gone. */
  readonly sent?: () => void;
}

/** With the code of its first error. */
type CodedAnswer = GraphqlAnswer & { readonly code: RequestCode };

/** An answer before it is encoded. */
interface Outcome {
  readonly status: number;
  readonly body: object;
  readonly code: RequestCode;
  readonly headers?: GraphqlAnswer['headers'];
}

export async function startEdge(service: Service): Promise<GraphqlEdge> {
  return new GraphqlEdge(service, await Engine.start());
}

export class GraphqlEdge {
  /** Handles a WebSocket. */
  readonly handlerFactory: SocketHandlerFactory;
  readonly #calls: Calls;
  readonly #engine: Engine;
  readonly #endpoints: Endpoints;
  /** Counts requests that were refused as a whole. */
  readonly #refused: OperationMonitor;
  readonly #loadedMs = performance.now();

  constructor(service: Service, engine: Engine) {
    this.#calls = service.calls;
    this.#refused = service.monitor.operation('graphql', 'document');
    this.#engine = engine;
    this.#endpoints = new Endpoints(service.calls);
    const subscriptions = newSubscriptionServer(engine.schema, service);
    this.handlerFactory = (socket) => new GraphqlSocket(socket, subscriptions);
  }

  /** Never rejects. */
  async answer(request: HttpCall): Promise<GraphqlAnswer> {
    const accept = request.field('accept');
    return this.#calls.group('graphql document', request, () => this.#answer(request, accept));
  }

  async #answer(request: HttpCall, accept: string | undefined): Promise<CodedAnswer> {
    let type: AnswerType = 'application/json';
    try {
      type = typeOf(accept);
      const { body, timeoutMs, mayWrite } = decodeRequest(request);
      // The first requests have waited for this code to load, which is not taken from their time.
      const deadlineMs = Math.max(request.arrivedMs, this.#loadedMs) + timeoutMs;
      // A batch shares it, and so the limits of time and of values.
      const context = new GraphqlContext(this.#endpoints, request, deadlineMs);
      const run = (members: unknown): Promise<Outcome> =>
        this.#run(members, mayWrite, context, request).catch((error: unknown) =>
          this.#refusal(error, request),
        );
      const outcome = await (Array.isArray(body) ? runBatch(body, run) : run(body));
      const sent = (): void => context.sent();
      try {
        return { ...answerOf(outcome, type), sent };
      } catch (error) {
        sent();
        throw error;
      }
    } catch (error) {
      return answerOf(await this.#refusal(error, request), type);
    }
  }

  async close(): Promise<void> {
    await this.#engine.close();
  }

  async #run(
    members: unknown,
    mayWrite: boolean,
    context: GraphqlContext,
    request: HttpCall,
  ): Promise<Outcome> {
    const call = decodeCall(members);
    const document = parseWithinLimits(call.document, call.variables);
    const operation = getOperationAST(document, call.operationName)?.operation;
    if (!mayWrite && operation === OperationTypeNode.MUTATION) {
      const detail = 'A GET only reads: send a mutation as POST with a JSON body.';
      throw new ProblemException(failure('METHOD_NOT_ALLOWED', detail), { allow: 'POST' });
    }
    if (operation === OperationTypeNode.SUBSCRIPTION) {
      refuse('A subscription needs a WebSocket to /graphql that speaks graphql-transport-ws.');
    }
    const { data, errors } = await this.#engine.run(
      call.document,
      context,
      call.variables,
      call.operationName,
    );
    const told = errors && { errors: answeredErrors(errors, this.#calls, request.requestId) };
    return { status: 200, body: { ...told, data }, code: told?.errors[0]?.extensions.code ?? 'OK' };
  }

  async #refusal(error: unknown, request: HttpCall): Promise<Outcome> {
    const limited = await this.#calls.countRefused(request.credentials);
    const thrown = limited === undefined ? error : new FailureException(limited);
    const { requestId, arrivedMs, socket, forwardedFor } = request;
    const errors = answeredErrors(causesOf(thrown), this.#calls, requestId);
    const { code, status } = errors[0]?.extensions ?? { code: 'INTERNAL' as const, status: 500 };
    this.#refused.record(code, arrivedMs, { requestId, socket, forwardedFor });
    const headers = thrown instanceof ProblemException ? thrown.headers : {};
    return { status: Number(status), body: { errors }, code, headers };
  }
}

/** One after another, so that each request sees the writes of those before it. */
async function runBatch(
  batch: readonly unknown[],
  run: (members: unknown) => Promise<Outcome>,
): Promise<Outcome> {
  const outcomes: Outcome[] = [];
  for (const members of batch) outcomes.push(await run(members));
  const code = outcomes.find((each) => each.code !== 'OK')?.code ?? 'OK';
  return { status: 200, body: outcomes.map(({ body }) => body), code };
}

/** The engine throws all errors of a document as one. */
function causesOf(thrown: unknown): readonly unknown[] {
  if (thrown instanceof Error && 'errors' in thrown && Array.isArray(thrown.errors)) {
    return thrown.errors;
  }
  return [thrown];
}

function typeOf(accept: string | undefined): AnswerType {
  const named = namedType(accept, TYPES);
  if (named === undefined) requireJson(accept);
  return named ?? 'application/json';
}

function answerOf({ status, body, code, headers: more }: Outcome, type: AnswerType): CodedAnswer {
  const headers = {
    'content-type': `${type}; charset=utf-8`,
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
    vary: 'Accept',
    ...more,
  };
  return { status, headers, body: JSON.stringify(body), code };
}
