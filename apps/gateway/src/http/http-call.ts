/** Adapts a request from node:http, Fastify and Nest to the service's call interface. */
import type { Socket } from 'node:net';
import type { ValueForm } from '@kvstore/api';
import { Limits } from '@kvstore/contract';
import type { HttpReply, HttpRequest } from '@kvstore/nest-kit';
import {
  type Credentials,
  type SpanAttributes,
  TRACE_RESPONSE,
  type TraceableCall,
} from '@kvstore/service';
import { identityOfRequest } from '../tls/client-certificate.ts';
import { isBackedUp } from './node-response.ts';
import { httpAttributes } from '../span-attributes.ts';

export class HttpCall implements TraceableCall {
  readonly request: HttpRequest;
  readonly reply: HttpReply;
  readonly requestId: string;
  readonly method: string;
  /** Path and query, exactly as sent. */
  readonly target: string;
  readonly socket: Socket;
  readonly credentials: Credentials;
  readonly forwardedFor: string | undefined;
  readonly arrivedMs = performance.now();
  timeoutMs: number = Limits.timeoutMsDefault;
  /** Whether the response shows a JSON value as a string (`text`) or as inline JSON (`json`). */
  valueForm: ValueForm = 'text';

  constructor(request: HttpRequest, reply: HttpReply) {
    this.request = request;
    this.reply = reply;
    this.requestId = request.id;
    this.method = request.raw.method ?? '';
    this.target = request.raw.url ?? '';
    this.socket = request.raw.socket;
    const identity = identityOfRequest(request.raw);
    this.credentials = identity.credentials;
    this.forwardedFor = identity.forwardedFor;
  }

  field(name: string): string | undefined {
    const value = this.request.raw.headers[name];
    return typeof value === 'string' ? value : undefined;
  }

  hasDisconnected(): boolean {
    return this.socket.destroyed;
  }

  /** Whether earlier responses on this connection are still waiting to be sent. */
  isBackedUp(): boolean {
    return isBackedUp(this.reply.raw);
  }

  /** For a retried write, the milliseconds since the client's first attempt. */
  get retryAge(): string | undefined {
    return this.field('kv-retry-age');
  }

  closeAfterResponse(): void {
    this.setHeader('connection', 'close');
  }

  setHeader(name: string, value: number | string): void {
    this.reply.raw.setHeader(name, value);
  }

  spanAttributes(): SpanAttributes {
    return httpAttributes(this, this.request.routeOptions.url, this.reply.raw.statusCode);
  }

  setTraceResponse(value: string): void {
    this.reply.raw.setHeader(TRACE_RESPONSE, value);
  }
}
