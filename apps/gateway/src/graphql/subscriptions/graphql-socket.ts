/**
 * Subscriptions over a WebSocket, in the protocol graphql-transport-ws. Queries and mutations must be
 * sent by POST.
 *
 * The library `graphql-ws` checks the messages. Its server is not used, because it encodes each
 * result for each subscriber.
 */
import { type Failure, failure, refuse } from '@kvstore/contract';
import { isOutage, type Sender } from '@kvstore/service';
import { crashIfInvariant } from '@kvstore/std';
import { OperationTypeNode } from 'graphql';
import {
  CloseCode,
  type Message,
  MessageType,
  parseMessage,
  type SubscribeMessage,
} from 'graphql-ws';
import {
  type OpenSocket,
  type SocketHandler,
  TRY_AGAIN_LATER,
} from '../../http/websocket/open-socket.ts';
import { GRAPHQL_PROTOCOL } from '../../http/websocket/web-sockets.ts';
import { refusalErrors } from '../errors.ts';
import type { DocumentCache } from '../execution/document-cache.ts';
import type { PreparedOperation } from '../execution/execute.ts';
import { hasCredentialParameter, withCredentials } from './connection-params.ts';
import { Outbox } from './outbox.ts';
import { type Subscriber, Subscription, type SubscriptionDependencies } from './subscription.ts';

export const SUBSCRIPTIONS_MAX = 1_000;
const ID_LENGTH_MAX = 128;
const INIT_TIMEOUT_MS = 3_000;
const MESSAGE_END = Buffer.from('}');
/** Clients display the close reason, which is limited to 123 bytes. */
const SEND_CREDENTIALS = 'send {"authorization": "Bearer TOKEN"} as payload of connection_init';
const CHECK_CREDENTIALS = 'the credentials were refused; check the token, or the user and password';
const UNRECOGNIZED_CREDENTIALS = failure(
  'UNAUTHENTICATED',
  'The credentials have an unknown form.',
);

export class GraphqlSocket implements SocketHandler {
  /**
   * The close code for a client that answers no pings, such as a sleeping laptop. The default,
   * 1008, would stop graphql-ws clients from reconnecting.
   */
  readonly pingTimeoutCloseCode = TRY_AGAIN_LATER;
  readonly #socket: OpenSocket;
  readonly #dependencies: SubscriptionDependencies;
  readonly #documents: DocumentCache;
  readonly #outbox: Outbox;
  readonly #subscriptions = new Map<string, Subscription>();
  /** Closes the socket unless `connection_init` arrives in time. Undefined once that message has arrived. */
  #initTimer: NodeJS.Timeout | undefined;
  /** The client, with its credentials. Set once `connection_init` has been accepted. */
  #sender: Sender | undefined;

  constructor(
    socket: OpenSocket,
    dependencies: SubscriptionDependencies,
    documents: DocumentCache,
  ) {
    this.#socket = socket;
    this.#dependencies = dependencies;
    this.#documents = documents;
    this.#outbox = new Outbox(socket);
    this.#initTimer = setTimeout(() => {
      socket.close(CloseCode.ConnectionInitialisationTimeout, 'Connection initialisation timeout');
    }, INIT_TIMEOUT_MS);
    if (socket.protocol !== GRAPHQL_PROTOCOL) {
      socket.close(CloseCode.SubprotocolNotAcceptable, 'Subprotocol not acceptable');
    }
  }

  get isIdle(): boolean {
    return this.#subscriptions.size === 0;
  }

  receive(bytes: Buffer): void {
    this.#handle(bytes).catch((error: unknown) => {
      crashIfInvariant(error);
      this.#closeForInvalidMessage();
    });
  }

  onDrained(): void {
    this.#outbox.flush();
  }

  onClosed(): void {
    clearTimeout(this.#initTimer);
    for (const id of this.#subscriptions.keys()) this.#unsubscribe(id);
  }

  async #handle(bytes: Buffer): Promise<void> {
    const message = parseMessage(bytes.toString());
    switch (message.type) {
      case MessageType.ConnectionInit:
        return this.#onConnectionInit(message.payload ?? {});
      case MessageType.Subscribe:
        return this.#subscribe(message);
      case MessageType.Complete:
        return this.#unsubscribe(message.id);
      case MessageType.Ping:
        return this.#send({
          type: MessageType.Pong,
          ...(message.payload && { payload: message.payload }),
        });
      case MessageType.Pong:
        return undefined;
      default:
        return this.#closeForInvalidMessage();
    }
  }

  async #onConnectionInit(parameters: Readonly<Record<string, unknown>>): Promise<void> {
    if (this.#initTimer === undefined) {
      return this.#socket.close(
        CloseCode.TooManyInitialisationRequests,
        'Too many initialisation requests',
      );
    }
    clearTimeout(this.#initTimer);
    this.#initTimer = undefined;
    // Authenticate the client. Its credentials come from the payload of `connection_init`, or from
    // the WebSocket handshake.
    const { calls, audit } = this.#dependencies.service;
    const sender = withCredentials(this.#socket.sender, parameters);
    const authentication = await calls.authenticateWatcher(sender.credentials);
    const isGuest =
      authentication.kind === 'caller' && authentication.mapped?.auth_method === 'none';
    // Refuse a client that sent credentials in an unknown form, instead of silently admitting it as
    // a guest.
    const callerOrFailure =
      isGuest && hasCredentialParameter(parameters) ? UNRECOGNIZED_CREDENTIALS : authentication;
    if (callerOrFailure.kind === 'caller') {
      this.#sender = sender;
      return this.#send({ type: MessageType.ConnectionAck });
    }
    audit?.recordRefusal('graphql', 'Connect', sender, callerOrFailure);
    if (isOutage(callerOrFailure)) return this.#askToReconnect(callerOrFailure);
    const remedy = sender.credentials === undefined ? SEND_CREDENTIALS : CHECK_CREDENTIALS;
    return this.#socket.close(CloseCode.Forbidden, `${callerOrFailure.code}: ${remedy}`);
  }

  #subscribe(message: SubscribeMessage): void {
    const { id } = message;
    if (this.#sender === undefined)
      return this.#socket.close(CloseCode.Unauthorized, 'Unauthorized');
    if (this.#subscriptions.has(id)) {
      return this.#socket.close(
        CloseCode.SubscriberAlreadyExists,
        'A subscriber with this id already exists',
      );
    }
    try {
      const subscription = new Subscription(
        this.#dependencies,
        this.#prepare(message),
        this.#createSubscriber(id, this.#sender),
      );
      this.#subscriptions.set(id, subscription);
      subscription.start(message.payload.extensions);
    } catch (error) {
      this.#failSubscription(id, error);
    }
  }

  #prepare({ id, payload }: SubscribeMessage): PreparedOperation {
    if (id.length > ID_LENGTH_MAX) refuse(`An id may have at most ${ID_LENGTH_MAX} characters.`);
    if (this.#subscriptions.size >= SUBSCRIPTIONS_MAX) {
      refuse(
        `This connection has ${SUBSCRIPTIONS_MAX} subscriptions, which is the limit: watch a wider range with one of them, or open another connection.`,
      );
    }
    const prepared = this.#documents.prepare({
      document: payload.query,
      variables: payload.variables ?? {},
      operationName: payload.operationName || undefined,
    });
    const { operation } = prepared.plan;
    if (operation === OperationTypeNode.SUBSCRIPTION) return prepared;
    return refuse(`A WebSocket is for subscriptions: send a ${operation} by POST to /graphql.`);
  }

  #createSubscriber(id: string, sender: Sender): Subscriber {
    const messageStart = Buffer.from(`{"id":${JSON.stringify(id)},"type":"next","payload":`);
    return {
      sender,
      outbox: this.#outbox,
      sendResults: (results) =>
        this.#socket.sendAll(
          results.map((result) => Buffer.concat([messageStart, result, MESSAGE_END])),
        ),
      sendSharedResult: (result) => this.#socket.sendParts(messageStart, result, MESSAGE_END),
      fail: (error) => this.#failSubscription(id, error),
      askToReconnect: (why) => this.#askToReconnect(why),
    };
  }

  #unsubscribe(id: string): void {
    this.#subscriptions.get(id)?.close();
    this.#subscriptions.delete(id);
  }

  #failSubscription(id: string, error: unknown): void {
    this.#unsubscribe(id);
    const payload = refusalErrors(error, this.#dependencies.service.calls, this.#socket.requestId);
    this.#send({ id, type: MessageType.Error, payload });
  }

  #askToReconnect({ code }: Failure): void {
    // When the gateway shuts down, it first ends its watches, which leads here, and then closes its
    // sockets with 1001 (Going Away). Defer this close, so that the client gets 1001 in that case.
    queueMicrotask(() => this.#socket.close(TRY_AGAIN_LATER, `${code}: connect again`));
  }

  #closeForInvalidMessage(): void {
    this.#socket.close(CloseCode.BadRequest, 'Invalid message received');
  }

  #send(message: Message): void {
    this.#socket.send(JSON.stringify(message));
  }
}
