/**
 * A single-key request and its response, as the handlers see them. There is one implementation for
 * each HTTP edge: `NodeExchange` for Fastify and Nest, and `HotExchange` for the fast path that
 * bypasses them.
 */
import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { ValueForm } from '@kvstore/api';
import { Limits } from '@kvstore/contract';
import type { Http1Request } from '@kvstore/http1';
import { requestIdOf, type HttpReply, type HttpRequest } from '@kvstore/nest-kit';
import {
  type Credentials,
  type OutgoingValue,
  type SpanAttributes,
  TRACE_RESPONSE,
  type TraceableCall,
} from '@kvstore/service';
import {
  type Forwarded,
  FORWARDED_CLIENT_CERT,
  FORWARDED_FOR,
  proxyOn,
} from '../../proxy/forwarded.ts';
import { connectionCredentials } from '../../tls/client-certificate.ts';
import { readValue, type BodyReadResult } from '../body.ts';
import { DIGEST_FIELDS } from '../digests.ts';
import { HttpCall } from '../http-call.ts';
import { writeParts } from '../node-response.ts';
import { httpAttributes } from '../../span-attributes.ts';

/** The header fields that handlers use. A handler that uses an unlisted name fails to compile. */
export const KEY_FIELDS = [
  'accept',
  'accept-encoding',
  'authorization',
  'content-encoding',
  'content-range',
  'content-type',
  'idempotency-key',
  'if-match',
  'if-none-match',
  'if-unmodified-since',
  'kv-retry-age',
  'traceparent',
  'tracestate',
  'x-request-id',
  FORWARDED_CLIENT_CERT,
  FORWARDED_FOR,
  ...DIGEST_FIELDS,
] as const;
export type KeyField = (typeof KEY_FIELDS)[number];

/** The part of an exchange that decoders need. */
export interface KeyFields {
  field(name: KeyField): string | undefined;
}

export interface KeyExchange extends TraceableCall {
  field(name: KeyField): string | undefined;
  readonly socket: Socket;
  readonly method: string;
  /** Path and query, exactly as sent. */
  readonly target: string;
  timeoutMs: number;
  /** Whether `respondParts` has sent something, so that no other answer can follow. */
  readonly hasBegun: boolean;
  /** Must be called before `respond`. */
  closeAfterResponse(): void;
  /** Reads the body. May be called once. */
  readValue(): BodyReadResult | Promise<BodyReadResult>;
  /**
   * Sends the answer. Called once. `headerLines` are complete header lines, each with CRLF, without
   * Content-Length. `body` is bytes, or text in which every character is one byte. If `body` is
   * undefined, no Content-Length is sent.
   */
  respond(status: number, headerLines: string, body: string | Uint8Array | undefined): void;
  /**
   * Sends an answer whose body comes in parts, and resolves when it is sent or the client has
   * disconnected. If `parts` throws, closes the connection, so that a truncated body does not look
   * complete, and rethrows.
   */
  respondParts(status: number, headerLines: string, value: OutgoingValue): Promise<void>;
}

/** A client that reads nothing for this long is treated as disconnected. */
const STALLED_MS = 75_000;

/** The exchange for requests through node:http, Fastify and Nest. */
export class NodeExchange extends HttpCall implements KeyExchange {
  constructor(request: HttpRequest, reply: HttpReply) {
    super(request, reply);
    // Keep Fastify from sending a response, because this class writes to the raw response itself.
    reply.hijack();
  }

  get hasBegun(): boolean {
    return this.reply.raw.headersSent;
  }

  readValue(): BodyReadResult | Promise<BodyReadResult> {
    return readValue(this.request.raw);
  }

  respond(status: number, headerLines: string, body: string | Uint8Array | undefined): void {
    const response = this.#writeHead(status, headerLines, body?.length);
    if (typeof body === 'string') response.end(body, 'latin1');
    else response.end(body);
  }

  respondParts(
    status: number,
    headerLines: string,
    { bytes: contentLength, parts }: OutgoingValue,
  ): Promise<void> {
    return writeParts(this.#writeHead(status, headerLines, contentLength), parts, STALLED_MS);
  }

  #writeHead(
    status: number,
    headerLines: string,
    contentLength: number | undefined,
  ): ServerResponse {
    const headers = headerLines.split('\r\n').flatMap(nameAndValue);
    if (contentLength !== undefined) headers.push('content-length', String(contentLength));
    return this.reply.raw.writeHead(status, headers);
  }
}

function nameAndValue(line: string): string[] {
  const colon = line.indexOf(': ');
  return colon === -1 ? [] : [line.slice(0, colon), line.slice(colon + 2)];
}

/** The exchange for the hot routes of `HttpApp`. The body has arrived and is not chunked. */
export class HotExchange implements KeyExchange {
  readonly requestId: string;
  timeoutMs: number = Limits.timeoutMsDefault;
  valueForm: ValueForm = 'text';
  hasBegun = false;
  readonly #request: Http1Request;
  /**
   * The client's address and certificate, as reported by a proxy. Undefined unless the connection
   * comes from a trusted proxy.
   */
  readonly #forwarded: Forwarded | undefined;
  readonly #route: string | undefined;
  #status: number | undefined;

  /** `route` is the pattern of the path, in the router's syntax. */
  constructor(request: Http1Request, route?: string) {
    this.#route = route;
    this.#request = request;
    this.#forwarded = proxyOn(request.socket)?.read(
      request.field(FORWARDED_FOR),
      request.field(FORWARDED_CLIENT_CERT),
    );
    this.requestId = requestIdOf(request.field('x-request-id'));
  }

  get method(): string {
    return this.#request.method;
  }

  get target(): string {
    return this.#request.target;
  }

  get socket(): Socket {
    return this.#request.socket;
  }

  get arrivedMs(): number {
    return this.#request.arrivedMs;
  }

  field(name: KeyField): string | undefined {
    return this.#request.field(name);
  }

  get credentials(): Credentials {
    return connectionCredentials(this.socket, this.field('authorization'), this.#forwarded);
  }

  get forwardedFor(): string | undefined {
    return this.#forwarded?.address;
  }

  /**
   * Whether the client has disconnected. `readableEnded` is checked too, because the hot edge keeps
   * a half-closed socket open until the answer is sent, unlike node:http.
   */
  hasDisconnected(): boolean {
    return this.socket.destroyed || this.socket.readableEnded;
  }

  /** Whether earlier responses on this connection are still waiting to be sent. */
  isBackedUp(): boolean {
    return this.#request.isBackedUp;
  }

  /** For a retried write, the milliseconds since the client's first attempt. */
  get retryAge(): string | undefined {
    return this.field('kv-retry-age');
  }

  setHeader(name: string, value: number | string): void {
    this.#request.extraHeaderLines += `${name}: ${value}\r\n`;
  }

  spanAttributes(): SpanAttributes {
    return httpAttributes(this, this.#route, this.#status);
  }

  setTraceResponse(value: string): void {
    this.#request.extraHeaderLines += `${TRACE_RESPONSE}: ${value}\r\n`;
  }

  closeAfterResponse(): void {
    this.#request.closeAfterResponse();
  }

  readValue(): Uint8Array {
    return this.#request.body;
  }

  respond(status: number, headerLines: string, body: string | Uint8Array | undefined): void {
    this.#status = status;
    this.#request.respond(status, headerLines, body);
  }

  respondParts(
    status: number,
    headerLines: string,
    { bytes: contentLength, parts }: OutgoingValue,
  ): Promise<void> {
    this.hasBegun = true;
    this.#status = status;
    return this.#request.respondInParts(status, headerLines, contentLength, parts);
  }
}
