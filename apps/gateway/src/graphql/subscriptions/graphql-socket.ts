/**
 * Subscriptions over a WebSocket with the protocol graphql-transport-ws, which the library
 * `graphql-ws` implements. Documents are checked like those of requests. Queries and mutations must
 * be sent by POST.
 */
import { type Failure, FailureException, refuse } from '@kvstore/contract';
import { isOutage, type Sender, type Service } from '@kvstore/service';
import {
  type ExecutionArgs,
  type ExecutionResult,
  getOperationAST,
  GraphQLError,
  type GraphQLSchema,
  OperationTypeNode,
  subscribe,
  validate,
} from 'graphql';
import {
  CloseCode,
  type Context,
  makeServer,
  type Server,
  type SubscribePayload,
} from 'graphql-ws';
import { credentialsFrom } from '../../tls/client-certificate.ts';
import {
  type OpenSocket,
  type SocketHandler,
  TRY_AGAIN_LATER,
} from '../../http/websocket/open-socket.ts';
import { parseWithinLimits } from '../document-limits.ts';
import { answeredErrors } from '../errors.ts';
import { Slots } from './slots.ts';
import { SubscriptionContext } from './subscription-context.ts';

export const SUBSCRIPTIONS_MAX = 1_000;
const ID_LENGTH_MAX = 128;
/** Limit for encoded changes that the peer has not accepted yet. */
const UNREAD_MAX = 16;

interface Extra {
  readonly socket: GraphqlSocket;
  readonly requestId: string;
  readonly slots: Slots;
}
type SocketContext = Context<Record<string, unknown> | undefined, Extra>;
export type SubscriptionServer = Server<Extra>;

/** Shared by all sockets. */
export function newSubscriptionServer(
  schema: GraphQLSchema,
  { calls, watches, audit }: Service,
): SubscriptionServer {
  const shown = (errors: readonly unknown[], { extra }: SocketContext): never[] =>
    answeredErrors(errors.map(withoutWrapper), calls, extra.requestId) as never[];
  return makeServer<Record<string, unknown> | undefined, Extra>({
    onConnect: async (context) => {
      const { socket } = context.extra;
      socket.connected(context);
      const caller = await calls.authenticateWatcher(socket.sender.credentials);
      if (caller.kind === 'caller') return true;
      audit?.refused('graphql', 'Connect', socket.sender, caller);
      if (isOutage(caller)) socket.askToReconnect(caller);
      else socket.refuse(caller);
      return false;
    },
    onSubscribe: (context, id, payload) => {
      try {
        const { slots, socket } = context.extra;
        checkRoom(context, id);
        const contextValue = new SubscriptionContext(watches, socket.sender, slots);
        return { ...argumentsOf(schema, payload), contextValue };
      } catch (error) {
        return errorsOf(error);
      }
    },
    subscribe: async (args) => {
      const result = await subscribe(args);
      return Symbol.asyncIterator in result ? result : failed(result);
    },
    onError: (context, _id, _payload, errors) => {
      const why = failureIn(errors[0]);
      if (why !== undefined && isOutage(why)) context.extra.socket.askToReconnect(why);
      return shown(errors, context);
    },
    onNext: (context, _id, _payload, _args, result) =>
      result.errors && {
        data: result.data ?? null,
        errors: shown(result.errors, context),
      },
  });
}

export class GraphqlSocket implements SocketHandler {
  /** graphql-ws does not reconnect after 1008, which a laptop would get when it wakes up. */
  readonly silenceCode = TRY_AGAIN_LATER;
  readonly #socket: OpenSocket;
  #context: SocketContext | undefined;
  #receive = async (_message: string): Promise<void> => undefined;
  readonly #closed: (code: number, reason: string) => Promise<void>;

  constructor(socket: OpenSocket, server: SubscriptionServer) {
    this.#socket = socket;
    const { protocol, requestId } = socket;
    const ends = server.opened(
      {
        protocol,
        send: (message) => new Promise((resolve) => socket.send(message, resolve)),
        close: (code = CloseCode.InternalServerError, reason = '') => socket.close(code, reason),
        onMessage: (receive) => (this.#receive = receive),
      },
      { socket: this, requestId, slots: new Slots(UNREAD_MAX) },
    );
    this.#closed = async (code, reason) => ends(code, reason);
  }

  connected(context: SocketContext): void {
    this.#context = context;
  }

  /** A browser can send credentials only as a parameter of `connection_init`. */
  get sender(): Sender {
    const { authorization, Authorization = authorization } = this.#context?.connectionParams ?? {};
    const { sender } = this.#socket;
    return typeof Authorization === 'string'
      ? { ...sender, credentials: credentialsFrom(sender, Authorization) }
      : sender;
  }

  /** The reason is what a client shows, and has at most 123 bytes. */
  refuse({ code }: Failure): void {
    const remedy = 'send {"authorization": "Bearer TOKEN"} as payload of connection_init';
    this.#socket.close(CloseCode.Forbidden, `${code}: ${remedy}`);
  }

  /** Clients subscribe again after this close code, but never after an error message. */
  askToReconnect({ code }: Failure): void {
    this.#socket.close(TRY_AGAIN_LATER, `${code}: connect again`);
  }

  get isIdle(): boolean {
    return Object.keys(this.#context?.subscriptions ?? {}).length === 0;
  }

  /** For a subscription, the promise is pending until the subscription ends. */
  receive(message: Buffer): void {
    this.#receive(message.toString()).catch(() =>
      this.#socket.close(CloseCode.BadRequest, 'Invalid message received'),
    );
  }

  /** Nothing to do: each subscription waits for its own message. */
  drained(): void {}

  closed(code: number, reason: string): void {
    void this.#closed(code, reason);
  }
}

function checkRoom({ subscriptions }: SocketContext, id: string): void {
  if (id.length > ID_LENGTH_MAX) refuse(`An id has at most ${ID_LENGTH_MAX} characters.`);
  // The new subscription is already included.
  if (Object.keys(subscriptions).length <= SUBSCRIPTIONS_MAX) return;
  refuse(
    `This connection has ${SUBSCRIPTIONS_MAX} subscriptions, which is the limit: watch a longer range with one of them, or open another connection.`,
  );
}

function argumentsOf(
  schema: GraphQLSchema,
  { query, variables, operationName }: SubscribePayload,
): ExecutionArgs {
  const document = parseWithinLimits(query, variables ?? {});
  const operation = getOperationAST(document, operationName)?.operation;
  if (operation !== undefined && operation !== OperationTypeNode.SUBSCRIPTION) {
    refuse(`A WebSocket is for subscriptions: send a ${operation} by POST to /graphql.`);
  }
  const errors = validate(schema, document);
  if (errors.length > 0) throw new AggregateError(errors);
  return { schema, document, variableValues: variables, operationName };
}

/** The library reports only errors of its own class. */
function errorsOf(error: unknown): readonly GraphQLError[] {
  if (error instanceof AggregateError) return error.errors as readonly GraphQLError[];
  if (error instanceof GraphQLError) return [error];
  return [new GraphQLError('', { originalError: error as Error })];
}

/** Throws the error, so that it is sent as an error of the subscription and not as an event. */
function failed({ errors = [] }: ExecutionResult): AsyncIterable<ExecutionResult> {
  const error = errors[0] ?? new Error('a subscription without events or errors');
  return { [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(error) }) };
}

function failureIn(error: unknown): Failure | undefined {
  if (error instanceof GraphQLError) return failureIn(error.originalError);
  return error instanceof FailureException ? error.failure : undefined;
}

/** The original error, without the wrapper that GraphQL adds to errors of an iterator. */
function withoutWrapper(error: unknown): unknown {
  const cause = error instanceof GraphQLError ? error.originalError : undefined;
  return cause instanceof GraphQLError ? cause : error;
}
