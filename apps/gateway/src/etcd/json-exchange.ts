/**
 * One call of etcd's API as JSON over HTTP, which etcd calls its JSON gateway. A unary call has one
 * response (`answer`, or `answerInParts` if it is large). A stream is a chunked response with one
 * line for each message (`send`).
 */
import { type IncomingMessage, type ServerResponse, STATUS_CODES } from 'node:http';
import type { Duplex } from 'node:stream';
import { type Failure, Limits } from '@kvstore/contract';
import {
  cancelReasonOf,
  decodeJson,
  encodeJson,
  type EtcdStatus,
  etcdStatusOf,
  jsonPieces,
  type Layout,
  layoutOf,
  type Message,
  methods,
  partsOf,
} from '@kvstore/features/etcd/api';
import { closesConnection, onClosed, REQUEST_ID_HEADER, requestIdOf } from '@kvstore/nest-kit';
import {
  type AnswerMemory,
  type Credentials,
  type SpanAttributes,
  TRACE_RESPONSE,
} from '@kvstore/service';
import { isBackedUp, writeParts } from '../http/node-response.ts';
import { identityOfRequest } from '../tls/client-certificate.ts';
import type { StreamExchange, UnaryExchange } from './exchange.ts';
import { httpAttributes } from '../span-attributes.ts';

/** HTTP statuses, indexed by gRPC status code (google/rpc/code.proto). */
const HTTP_STATUSES = [
  200, 499, 500, 400, 504, 404, 409, 403, 429, 400, 409, 400, 501, 500, 503, 500, 401,
];
const JSON_HEADERS = { 'content-type': 'application/json' };
const UNSENT_BYTES_MAX = 1024 * 1024;
const STALLED_MS_MAX = 60_000;

/** Each kind of call has its own shape of error. 'single' is a unary call. */
export type CallKind = 'single' | 'stream' | 'watch';

export class JsonExchange implements StreamExchange, UnaryExchange {
  readonly arrivedMs = performance.now();
  readonly timeoutMs = Limits.timeoutMsDefault;
  readonly requestId: string;
  readonly socket: Duplex;
  readonly target: string | undefined;
  readonly forwardedFor: string | undefined;
  credentials: Credentials;
  /** The body of a call that has a single request. */
  body = '';
  onDrain: (() => void) | undefined;
  onEnd: (() => void) | undefined;
  readonly #httpRequest: IncomingMessage;
  readonly #httpResponse: ServerResponse;
  readonly #kind: CallKind;

  constructor(request: IncomingMessage, response: ServerResponse, kind: CallKind) {
    this.#kind = kind;
    this.#httpRequest = request;
    this.#httpResponse = response;
    this.requestId = requestIdOf(this.field(REQUEST_ID_HEADER));
    this.socket = request.socket;
    this.target = request.url;
    const identity = identityOfRequest(request);
    this.credentials = identity.credentials;
    this.forwardedFor = identity.forwardedFor;
    response.setHeader(REQUEST_ID_HEADER, this.requestId);
    response.on('drain', () => this.onDrain?.()).on('close', () => this.onEnd?.());
  }

  get requiresLeader(): boolean {
    return this.field('grpc-metadata-hasleader') === 'true';
  }

  field(name: string): string | undefined {
    return this.#httpRequest.headers[name]?.toString();
  }

  hasDisconnected(): boolean {
    return this.socket.destroyed;
  }

  isBackedUp(): boolean {
    return isBackedUp(this.#httpResponse);
  }

  /**
   * Keeps the unsent bytes of the response counted against the memory budget, until the response
   * closes. The memory is released at once if the answer is too small to be counted, or if the
   * response has not been ended.
   */
  holdUntilSent(memory: AnswerMemory): void {
    const response = this.#httpResponse;
    if (!memory.isCounted || !response.writableEnded) return memory.close();
    memory.growTo(response.writableLength);
    onClosed(response.setTimeout(STALLED_MS_MAX), () => memory.close());
  }

  spanAttributes(): SpanAttributes {
    return httpAttributes(
      { method: 'POST', socket: this.socket },
      this.target?.split('?')[0],
      this.#httpResponse.statusCode,
    );
  }

  setTraceResponse(value: string): void {
    this.#httpResponse.setHeader(TRACE_RESPONSE, value);
  }

  setHeader(name: string, value: number | string): void {
    if (!this.#httpResponse.headersSent) this.#httpResponse.setHeader(name, value);
  }

  request(layout: Layout): Message {
    return decodeJson(layout, this.body);
  }

  answer(layout: Layout, response: object): void {
    answerJson(this.#httpResponse, 200, encodeJson(layout, response));
  }

  /**
   * Sends one large response in chunks. On a failure the connection is closed without the final
   * chunk, so the client can tell that the response is incomplete.
   */
  answerInParts(layout: Layout, message: Message): Promise<void> {
    const response = this.#httpResponse.writeHead(200, JSON_HEADERS);
    return writeParts(response, partsOf(jsonPieces(layout, message)), STALLED_MS_MAX);
  }

  /** Sends one message of a stream. Returns false if the caller should wait for `onDrain`. */
  send(layout: Layout, message: object): boolean {
    const response = this.#httpResponse;
    if (!response.headersSent) response.writeHead(200, JSON_HEADERS);
    // Disconnect a client that has fallen too far behind. The write below then sends nothing, and
    // returns false.
    if (response.writableLength > UNSENT_BYTES_MAX) response.destroy();
    // Use a single write, because some clients treat each chunk as a message.
    return response.write(`{"result":${encodeJson(layout, message)}}\n`);
  }

  get unsentBytes(): number {
    return this.#httpResponse.destroyed ? 0 : this.#httpResponse.writableLength;
  }

  disconnect(): void {
    this.#httpResponse.destroy();
  }

  end(): void {
    this.#httpResponse.end();
  }

  /**
   * Ends the call with an error. A unary call gets a flat error object (`answerError`). A stream
   * gets `{ error }`: as its last line if the response has begun, and otherwise as the body of an
   * HTTP error.
   */
  fail(failure: Failure): void {
    const response = this.#httpResponse;
    if (response.destroyed) return;
    if (closesConnection(failure) && !response.headersSent)
      response.setHeader('connection', 'close');
    const status = etcdStatusOf(failure);
    if (this.#kind === 'single' && !response.headersSent)
      return answerError(response, status, failure.detail);
    if (this.#kind === 'watch' && failure.code === 'UNAUTHENTICATED' && !response.headersSent) {
      // etcd reports an unauthenticated watch as created and canceled, so do the same. Some
      // clients, such as Patroni, ignore that response, so an error is also sent below.
      this.send(layoutOf(methods.Watch.response), {
        header: {},
        watch_id: -1n,
        created: true,
        canceled: true,
        cancel_reason: cancelReasonOf(failure),
      });
    }
    const httpCode = HTTP_STATUSES[status.code] ?? 500;
    // Send both `code` and the `grpc_code` and `http_code` fields. Which of them a client reads
    // depends on the etcd version that it was written for.
    const error = {
      ...status,
      grpc_code: status.code,
      http_code: httpCode,
      http_status: STATUS_CODES[httpCode],
    };
    if (response.headersSent) response.end(`${JSON.stringify({ error })}\n`);
    else
      answerJson(response, httpCode, JSON.stringify({ error, ...status, detail: failure.detail }));
  }
}

/**
 * Sends the error of a unary call. If `message` is one of etcd's error texts, `detail` has
 * KVStore's own explanation. The `error` field repeats the message for Patroni 3.0.
 */
export function answerError(
  response: ServerResponse,
  { code, message }: EtcdStatus,
  detail = message,
): void {
  const body = { error: message, code, message, ...(detail !== message && { detail }) };
  answerJson(response, HTTP_STATUSES[code] ?? 500, JSON.stringify(body));
}

export function answerJson(response: ServerResponse, status: number, json: string): void {
  const body = Buffer.from(json);
  response.writeHead(status, { ...JSON_HEADERS, 'content-length': body.length }).end(body);
}
