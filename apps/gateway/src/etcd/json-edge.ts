/**
 * etcd's JSON gateway at `/v3/`. Other paths are pages for monitoring.
 *
 * The body of a request is normally read whole, within the `BODY_…` limits and a memory budget. The
 * body of a bidirectional stream is read message by message, and only each message is limited.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { failure, type Failure, FailureException, GrpcStatus, Limits } from '@kvstore/contract';
import {
  decodeJson,
  EtcdErrors,
  etcdStatusOf,
  methods,
  UNIMPLEMENTED,
} from '@kvstore/features/etcd/api';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { BodyMemoryLimiter } from '@kvstore/nest-kit';
import { crashIfInvariant } from '@kvstore/std';
import type { HostGuard } from '../http/host-guard.ts';
import type { Inbox } from './exchange.ts';
import type { EtcdRoutes, Route } from './routes.ts';
import { answerError, type CallKind, JsonExchange } from './json-exchange.ts';
import { JsonSplitter } from './json-splitter.ts';
import { type PageSources, servePage } from './pages.ts';

/** Fits a 1.5 MiB request in base64, plus some overhead. */
const BODY_BYTES_MAX = 3 * 1024 * 1024;
const BODY_MS_MAX = 60_000;
const STREAM_MESSAGE_BYTES_MAX = 64 * 1024;
const API_PATH = /^\/v3(?:beta|alpha)?\/(.*)$/;
const PROBE_PATH = /^\/(health|livez|readyz)(\/|$)/;
const SLOW_BODY = failure('REQUEST_TIMEOUT', 'The body did not arrive within a minute.');
/** Prevents cross-site request forgery from a browser that can reach the port. */
const BROWSER_REQUEST_DENIED = failure(
  'PERMISSION_DENIED',
  'The etcd port does not accept requests from web pages.',
);

export class JsonEdge {
  readonly #routes = new Map<string, Route>();
  readonly #log: EventLog;
  readonly #pages: PageSources;
  readonly #hostGuard: HostGuard;
  /** The memory budget for bodies that are arriving or not answered yet. */
  readonly #bodyBudget: BodyMemoryLimiter;

  constructor(
    routes: EtcdRoutes,
    pages: PageSources,
    hostGuard: HostGuard,
    bodiesBytesMax: number,
    log: EventLog,
  ) {
    this.#log = log;
    for (const [name, route] of routes.byMethod)
      for (const path of methods[name].routes) this.#routes.set(path, route);
    this.#pages = pages;
    this.#hostGuard = hostGuard;
    this.#bodyBudget = new BodyMemoryLimiter({
      bytesMax: bodiesBytesMax,
      bodyBytesMaxOf: () => BODY_BYTES_MAX,
      waitMsMax: () => Limits.timeoutMsDefault,
    });
  }

  serve(request: IncomingMessage, response: ServerResponse): void {
    this.#route(request, response).catch((error: unknown) => {
      crashIfInvariant(error);
      this.#log.event('error', 'call failed', { err: error });
      response.destroy();
    });
  }

  async #route(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const [path = ''] = (request.url ?? '').split('?');
    const hostCheck = PROBE_PATH.test(path) ? undefined : this.#hostGuard.refusalOf(request);
    const refusal = hostCheck && (await hostCheck);
    // etcd's text for a denied permission would hide the remedy.
    if (refusal !== undefined)
      return answerError(response, { code: etcdStatusOf(refusal).code, message: refusal.detail });
    const apiPath = API_PATH.exec(path)?.[1];
    if (apiPath === undefined) return servePage(request.url ?? '', response, this.#pages);
    const route = this.#routes.get(apiPath);
    if (route === undefined || request.method !== 'POST') {
      const message = route ? 'Method Not Allowed' : 'The server does not implement this method.';
      const unimplementedMethod = UNIMPLEMENTED.find((each) => each.route === apiPath);
      return answerError(
        response,
        unimplementedMethod?.status ?? { code: GrpcStatus.unimplemented, message },
      );
    }
    const exchange = new JsonExchange(request, response, callKindOf(apiPath, route));
    // Browsers send an `Origin` header with every POST.
    if (request.headers.origin !== undefined) return exchange.fail(BROWSER_REQUEST_DENIED);
    if (route.kind === 'bidi-stream') return readMessages(request, route.serve(exchange));
    const body = await new Promise<string | Failure>((resolve) => {
      this.#bodyBudget.reserve(request, response, (hasRoom) => {
        if (hasRoom) this.#readBody(request, response, resolve);
        else resolve(EtcdErrors.tooManyRequests);
      });
    });
    if (typeof body !== 'string') return exchange.fail(body);
    exchange.body = body;
    route.serve(exchange);
  }

  /** `onBody` is called once, unless the client disconnects. */
  #readBody(
    request: IncomingMessage,
    response: ServerResponse,
    onBody: (body: string | Failure) => void,
  ): void {
    const chunks: Buffer[] = [];
    let bytes = 0;
    // Stops reading and calls `onBody`. The 'end' event calls this without an argument. `refusal`
    // is set if the body is too large or too slow.
    const finish = (refusal?: Failure): void => {
      clearTimeout(timer);
      request.off('data', onData).off('end', finish);
      if (refusal === SLOW_BODY) response.setHeader('connection', 'close');
      const received = chunks.splice(0);
      onBody(refusal ?? Buffer.concat(received).toString());
    };
    const onData = (chunk: Buffer): void => {
      bytes += chunk.length;
      chunks.push(chunk);
      if (bytes > BODY_BYTES_MAX) finish(EtcdErrors.tooLarge);
    };
    const timer = setTimeout(finish, BODY_MS_MAX, SLOW_BODY);
    request.on('data', onData).on('end', finish);
    response.on('close', () => {
      clearTimeout(timer);
      request.off('data', onData).off('end', finish);
    });
  }
}

/** A 'waiting' route, such as Lock, may block for long, but has a single response like a unary one. */
function callKindOf(path: string, { kind }: Route): CallKind {
  if (methods.Watch.routes.includes(path)) return 'watch';
  return kind === 'unary' || kind === 'waiting' ? 'single' : 'stream';
}

/**
 * Reads the body of a bidirectional stream, which is a sequence of JSON messages, and passes each
 * message to `inbox` as it arrives.
 */
function readMessages(request: IncomingMessage, inbox: Inbox): void {
  const splitter = new JsonSplitter();
  // The inbox takes a function that decodes the message, and the message's size. An oversized
  // message fails when it is decoded.
  const deliver = (text: string): void =>
    inbox.message((layout) => {
      if (text.length > STREAM_MESSAGE_BYTES_MAX) throw new FailureException(EtcdErrors.tooLarge);
      return decodeJson(layout, text);
    }, text.length);
  request.on('data', (chunk: Buffer) => {
    for (const text of splitter.push(chunk)) deliver(text);
    // An incomplete message that is already too large is delivered now, so that it fails instead of
    // growing further.
    if (splitter.pendingBytes > STREAM_MESSAGE_BYTES_MAX) deliver(splitter.takeBuffered());
  });
  request.on('end', () => {
    const rest = splitter.takeBuffered();
    if (rest.trim() !== '') deliver(rest);
    inbox.onHalfClose();
  });
}
