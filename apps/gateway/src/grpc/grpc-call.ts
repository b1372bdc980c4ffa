/** Adapts a unary gRPC call to the service's call interface. */
import type { Duplex } from 'node:stream';
import { FieldError } from '@kvstore/api';
import { type Failure, failure, FailureException, Limits, refuse } from '@kvstore/contract';
import type { StreamCall, UnaryCall } from '@kvstore/grpc';
import { REQUEST_ID_HEADER, requestIdOf } from '@kvstore/nest-kit';
import {
  type AnswerMemory,
  type Credentials,
  type OutgoingValue,
  type SpanAttributes,
  TRACE_RESPONSE,
  type TraceableCall,
} from '@kvstore/service';
import { DecodeError } from '@kvstore/std';
import { identityOfCall } from '../tls/client-certificate.ts';
import { grpcFailure } from './grpc-failure.ts';
import { holdUntilSent } from './hold-until-sent.ts';
import { rpcAttributes } from '../span-attributes.ts';

/** The part of a caller's deadline that is reserved for sending the answer. */
const REPLY_MARGIN_MS_MAX = 50;

export class GrpcCall implements TraceableCall {
  readonly arrivedMs: number;
  readonly socket: Duplex;
  readonly credentials: Credentials;
  readonly forwardedFor: string | undefined;
  readonly timeoutMs: number;
  readonly #message: Buffer;
  readonly #call: UnaryCall;
  #requestId: string | undefined;
  #statusCode = 0;
  /** Set once `respondParts` has started to stream the answer. */
  #stream: StreamCall | undefined;

  constructor(message: Buffer, call: UnaryCall) {
    this.#message = message;
    this.#call = call;
    this.arrivedMs = call.arrivedMs;
    this.socket = call.socket;
    const identity = identityOfCall(call);
    this.credentials = identity.credentials;
    this.forwardedFor = identity.forwardedFor;
    this.timeoutMs = timeoutOf(call);
  }

  /** Generated lazily, because most single-key calls need no request id. */
  get requestId(): string {
    return (this.#requestId ??= requestIdOf(this.field(REQUEST_ID_HEADER)));
  }

  field(name: string): string | undefined {
    return this.#call.metadata.get(name);
  }

  /** For a retried write, the milliseconds since the client's first attempt. */
  get retryAge(): string | undefined {
    return this.field('kv-retry-age');
  }

  hasDisconnected(): boolean {
    return this.#call.cancelled;
  }

  isBackedUp(): boolean {
    return this.#call.isBackedUp;
  }

  holdUntilSent(memory: AnswerMemory): void {
    holdUntilSent(this.#call, memory);
  }

  spanAttributes(): SpanAttributes {
    return rpcAttributes(this.field(':path'), this.#statusCode);
  }

  setTraceResponse(value: string): void {
    this.setHeader(TRACE_RESPONSE, value);
  }

  setHeader(name: string, value: number | string): void {
    this.#call.trailingMetadata = { ...this.#call.trailingMetadata, [name]: String(value) };
  }

  /** Throws `FailureException` if the message is invalid, or the deadline has passed. */
  read<Message>(decode: (message: Buffer) => Message): Message {
    if (this.timeoutMs < 1) {
      throw new FailureException(failure('DEADLINE_EXCEEDED', 'The deadline has passed.'));
    }
    return readMessage(this.#message, decode);
  }

  respond(message: Uint8Array): void {
    this.#call.respond(message);
  }

  /** Sends one message that ends with a large value. Propagates errors from reading the parts. */
  async respondParts(head: Uint8Array, { bytes, parts }: OutgoingValue): Promise<void> {
    this.#stream = this.#call.startStream();
    await this.#stream.writeInParts(head.length + bytes, prependHead(head, parts));
  }

  /**
   * Ends the call with an error. This is safe even if part of a message was sent, because clients
   * then discard the message.
   */
  fail(why: Failure): void {
    const status = grpcFailure(why, this.requestId);
    this.#statusCode = status.code;
    if (this.#stream === undefined) this.#call.fail(status);
    else this.#stream.end(status);
  }
}

/** Throws `FailureException` if the message is invalid. */
export function readMessage<Message>(bytes: Buffer, decode: (bytes: Buffer) => Message): Message {
  try {
    return decode(bytes);
  } catch (error) {
    if (error instanceof FieldError) refuse(error.sentence);
    if (error instanceof DecodeError) refuse('The message is not a valid request for this method.');
    throw error;
  }
}

async function* prependHead(
  head: Uint8Array,
  parts: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  let isFirst = true;
  for await (const part of parts) {
    yield isFirst ? Buffer.concat([head, part]) : part;
    isFirst = false;
  }
}

/**
 * Returns the operation's timeout, which ends slightly before the caller's deadline. The margin
 * lets a timeout error reach the caller, who needs to learn that the outcome of a write is unknown.
 */
export function timeoutOf({ timeoutMs, arrivedMs }: UnaryCall): number {
  if (timeoutMs === undefined) return Limits.timeoutMsDefault;
  const remainingMs = Math.floor(timeoutMs - (performance.now() - arrivedMs));
  return Math.min(
    remainingMs - Math.min(REPLY_MARGIN_MS_MAX, Math.floor(remainingMs / 10)),
    Limits.timeoutMsMax,
  );
}
