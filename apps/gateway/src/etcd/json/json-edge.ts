/** etcd's JSON gateway at `/v3/`, with `/version` and the pages of health. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { type Failure, failure, GrpcStatus } from '@kvstore/contract';
import {
  ETCD_CLUSTER_VERSION,
  ETCD_VERSION,
  EtcdErrors,
  methods,
  raise,
} from '@kvstore/service/etcd';
import type { Inbox } from '../exchange.ts';
import type { EtcdRoutes, Route } from '../routes.ts';
import { decodeJson } from './json-codec.ts';
import { answerError, answerJson, type CallKind, JsonExchange } from './json-exchange.ts';
import { JsonSplitter } from './json-splitter.ts';

/** A request of 1.5 MiB in base64, and some room. */
const BODY_BYTES_MAX = 3 * 1024 * 1024;
const BODY_MS_MAX = 60_000;
const STREAM_MESSAGE_BYTES_MAX = 64 * 1024;
const API_PATH = /^\/v3(?:beta|alpha)?\/(.*)$/;
const SLOW_BODY = failure('REQUEST_TIMEOUT', 'The body did not arrive within a minute.');
/** Prevents cross-site request forgery from a browser that can reach the port. */
const FROM_A_PAGE = failure('PERMISSION_DENIED', 'The etcd port takes no requests from web pages.');

export class JsonEdge {
  readonly #routes = new Map<string, Route>();
  readonly #notReady: () => string | undefined;
  /** For bodies that are arriving or not answered yet. */
  #roomBytes: number;

  constructor(routes: EtcdRoutes, notReady: () => string | undefined, bodiesBytesMax: number) {
    for (const [name, route] of routes.all)
      for (const path of methods[name].routes) this.#routes.set(path, route);
    this.#notReady = notReady;
    this.#roomBytes = bodiesBytesMax;
  }

  serve(request: IncomingMessage, response: ServerResponse): void {
    const [path = ''] = (request.url ?? '').split('?');
    const method = API_PATH.exec(path)?.[1];
    if (method === undefined) return this.#servePage(path, response);
    const route = this.#routes.get(method);
    if (route === undefined || request.method !== 'POST') {
      const message = route ? 'Method Not Allowed' : 'The server does not implement this method.';
      return answerError(response, { code: GrpcStatus.unimplemented, message });
    }
    const exchange = new JsonExchange(request, response, callKindOf(method, route));
    if (request.headers.origin !== undefined) return exchange.fail(FROM_A_PAGE);
    if (route.kind === 'bidi-stream') return readMessages(request, route.serve(exchange));
    this.#readBody(request, response, (body) => {
      if (typeof body !== 'string') return exchange.fail(body);
      exchange.body = body;
      route.serve(exchange);
    });
  }

  #servePage(path: string, response: ServerResponse): void {
    const reason = this.#notReady();
    const status = reason === undefined ? 200 : 503;
    if (path === '/version') {
      const versions = { etcdserver: ETCD_VERSION, etcdcluster: ETCD_CLUSTER_VERSION };
      answerJson(response, 200, JSON.stringify(versions));
    } else if (path === '/health') {
      answerJson(
        response,
        status,
        JSON.stringify({ health: String(status === 200), reason: reason ?? '' }),
      );
    } else if (path === '/readyz') response.writeHead(status).end(`${reason ?? 'ok'}\n`);
    else if (path === '/livez') response.end('ok\n');
    else answerError(response, { code: GrpcStatus.notFound, message: 'Not Found' });
  }

  /** `then` is called once, unless the client leaves. */
  #readBody(
    request: IncomingMessage,
    response: ServerResponse,
    then: (body: string | Failure) => void,
  ): void {
    const chunks: Buffer[] = [];
    let bytes = 0;
    const finish = (refusal?: Failure): void => {
      clearTimeout(timer);
      request.off('data', take).off('end', finish);
      if (refusal === SLOW_BODY) response.setHeader('connection', 'close');
      const received = chunks.splice(0);
      then(refusal ?? Buffer.concat(received).toString());
    };
    const take = (chunk: Buffer): void => {
      bytes += chunk.length;
      this.#roomBytes -= chunk.length;
      chunks.push(chunk);
      if (bytes > BODY_BYTES_MAX) finish(EtcdErrors.tooLarge);
      else if (this.#roomBytes < 0) finish(EtcdErrors.tooManyRequests);
    };
    const timer = setTimeout(finish, BODY_MS_MAX, SLOW_BODY);
    request.on('data', take).on('end', finish);
    response.on('close', () => {
      clearTimeout(timer);
      request.off('data', take).off('end', finish);
      this.#roomBytes += bytes;
    });
  }
}

function callKindOf(path: string, { kind }: Route): CallKind {
  if (methods.Watch.routes.includes(path)) return 'watch';
  return kind === 'unary' || kind === 'waiting' ? 'single' : 'stream';
}

function readMessages(request: IncomingMessage, inbox: Inbox): void {
  const splitter = new JsonSplitter();
  const deliver = (text: string): void =>
    inbox.message(
      (layout) =>
        text.length > STREAM_MESSAGE_BYTES_MAX
          ? raise(EtcdErrors.tooLarge)
          : decodeJson(layout, text),
      text.length,
    );
  request.on('data', (chunk: Buffer) => {
    for (const text of splitter.push(chunk)) deliver(text);
    if (splitter.pendingBytes > STREAM_MESSAGE_BYTES_MAX) deliver(splitter.rest());
  });
  request.on('end', () => {
    const rest = splitter.rest();
    if (rest.trim() !== '') deliver(rest);
    inbox.halfClosed();
  });
}
