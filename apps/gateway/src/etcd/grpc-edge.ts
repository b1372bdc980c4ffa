/**
 * etcd's API over gRPC. The routes are independent of the protocol: they read a request from an
 * "exchange", and write the response to it. This file wraps each gRPC call in such an exchange.
 */
import type { Duplex } from 'node:stream';
import { type Failure, Limits } from '@kvstore/contract';
import {
  decodeProtobuf,
  encodeProtobuf,
  etcdStatusOf,
  type Layout,
  type Message,
  methods,
  partsOf,
  protobufLength,
  protobufPieces,
  UNIMPLEMENTED,
} from '@kvstore/features/etcd/api';
import type { RpcServer, Status, StreamCall, UnaryCall } from '@kvstore/grpc';
import { closesConnection, REQUEST_ID_HEADER, requestIdOf } from '@kvstore/nest-kit';
import {
  type AnswerMemory,
  type Credentials,
  type SpanAttributes,
  TRACE_RESPONSE,
} from '@kvstore/service';
import { readMessage, timeoutOf } from '../grpc/grpc-call.ts';
import { holdUntilSent } from '../grpc/hold-until-sent.ts';
import { identityOfCall } from '../tls/client-certificate.ts';
import type { StreamExchange, UnaryExchange } from './exchange.ts';
import type { EtcdRoutes } from './routes.ts';
import { rpcAttributes } from '../span-attributes.ts';

/** Stands in for the initial request of a bidirectional stream, whose requests all arrive later. */
const NO_MESSAGE = Buffer.alloc(0);

/**
 * Registers all routes with the server. A 'waiting' route, such as Lock, is served as a server
 * stream with a single response.
 */
export function serveGrpc(server: RpcServer, routes: EtcdRoutes): void {
  for (const { grpcPath, status } of UNIMPLEMENTED)
    server.unary(grpcPath, (_, call) => call.fail(status));
  for (const [name, route] of routes.byMethod) {
    const path = `/${methods[name].service}/${name}`;
    if (route.kind === 'unary') {
      server.unary(path, (message, call) => route.serve(new GrpcUnary(message, call)));
    } else if (route.kind === 'bidi-stream') {
      server.duplexStream(path, (call) => {
        const inbox = route.serve(new GrpcStream(NO_MESSAGE, call));
        return {
          message: (bytes) =>
            inbox.message((layout) => decode(layout, Buffer.from(bytes)), bytes.length),
          onHalfClose: () => inbox.onHalfClose(),
        };
      });
    } else server.serverStream(path, (message, call) => route.serve(new GrpcStream(message, call)));
  }
}

abstract class GrpcExchange<Call extends UnaryCall | StreamCall> {
  readonly arrivedMs: number;
  readonly socket: Duplex;
  readonly forwardedFor: string | undefined;
  credentials: Credentials;
  protected readonly call: Call;
  readonly #message: Buffer;
  #requestId: string | undefined;
  #statusCode = 0;

  constructor(message: Buffer, call: Call) {
    this.#message = message;
    this.call = call;
    this.arrivedMs = call.arrivedMs;
    this.socket = call.socket;
    const identity = identityOfCall(call);
    this.credentials = identity.credentials;
    this.forwardedFor = identity.forwardedFor;
  }

  get requestId(): string {
    return (this.#requestId ??= requestIdOf(this.field(REQUEST_ID_HEADER)));
  }

  get requiresLeader(): boolean {
    return this.field('hasleader') === 'true';
  }

  field(name: string): string | undefined {
    return this.call.metadata.get(name);
  }

  spanAttributes(): SpanAttributes {
    return rpcAttributes(this.field(':path'), this.#statusCode);
  }

  request(layout: Layout): Message {
    return decode(layout, this.#message);
  }

  /**
   * Converts a failure to a gRPC status. The message is etcd's, which clients expect. KVStore's own
   * message goes into the trailer `kv-detail`.
   */
  protected statusOf(why: Failure): Status {
    const metadata = { [REQUEST_ID_HEADER]: this.requestId, 'kv-detail': why.detail };
    const status = etcdStatusOf(why);
    this.#statusCode = status.code;
    return { ...status, metadata, retiresConnection: closesConnection(why) };
  }
}

class GrpcUnary extends GrpcExchange<UnaryCall> implements UnaryExchange {
  readonly timeoutMs = Math.max(timeoutOf(this.call), 1);
  /** Takes over the call when the response is sent in parts. */
  #stream: StreamCall | undefined;

  hasDisconnected(): boolean {
    return this.call.cancelled || this.#stream?.isEnded === true;
  }

  isBackedUp(): boolean {
    return this.call.isBackedUp;
  }

  holdUntilSent(memory: AnswerMemory): void {
    holdUntilSent(this.call, memory);
  }

  setTraceResponse(value: string): void {
    this.setHeader(TRACE_RESPONSE, value);
  }

  setHeader(name: string, value: number | string): void {
    this.call.trailingMetadata = { ...this.call.trailingMetadata, [name]: String(value) };
  }

  answer(layout: Layout, response: object): void {
    this.call.respond(encodeProtobuf(layout, response));
  }

  answerInParts(layout: Layout, response: Message): Promise<void> {
    const pieces = protobufPieces(layout, response);
    this.#stream = this.call.startStream();
    return this.#stream.writeInParts(protobufLength(pieces), partsOf(pieces));
  }

  fail(why: Failure): void {
    if (this.#stream === undefined) this.call.fail(this.statusOf(why));
    else this.#stream.end(this.statusOf(why));
  }
}

class GrpcStream extends GrpcExchange<StreamCall> implements StreamExchange {
  /**
   * The timeout of each store operation made for the stream. Only the client's deadline limits the
   * stream as a whole.
   */
  readonly timeoutMs = Limits.timeoutMsDefault;
  onDrain: (() => void) | undefined;
  onEnd: (() => void) | undefined;

  constructor(message: Buffer, call: StreamCall) {
    super(message, call);
    call.onDrain = () => this.onDrain?.();
    call.onEnd = () => this.onEnd?.();
  }

  hasDisconnected(): boolean {
    return this.call.isEnded;
  }

  setTraceResponse(): void {
    // Nothing to do: the trailers of a stream come too late to be of use.
  }

  send(layout: Layout, response: object): boolean {
    return this.call.write(encodeProtobuf(layout, response));
  }

  answer(layout: Layout, response: object): void {
    this.send(layout, response);
    this.end();
  }

  get unsentBytes(): number {
    return this.call.bufferedBytes;
  }

  disconnect(): void {
    this.call.abort();
  }

  end(): void {
    this.call.end();
  }

  fail(why: Failure): void {
    this.call.end(this.statusOf(why));
  }
}

function decode(layout: Layout, bytes: Buffer): Message {
  return readMessage(bytes, (message) => decodeProtobuf(layout, message));
}
