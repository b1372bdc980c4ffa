/**
 * The only place where exceptions become responses: anything thrown by a route, Nest or Fastify is
 * sent as a problem document. An unrecognized error becomes INTERNAL. It is logged with the request
 * id, and the client sees only that id.
 */
import { crashIfInvariant } from '@kvstore/std';
import { Catch, HttpException, type ArgumentsHost, type ExceptionFilter } from '@nestjs/common';
import { type Failure, failure, FailureException } from '@kvstore/contract';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { errorCode } from '@kvstore/lifecycle';
import type { HttpReply, HttpRequest } from './http-types.ts';
import { ProblemException, type ProblemHeaders, writeProblem } from './problem.ts';
import type { RouteTable } from './route-table.ts';

@Catch()
export class ProblemFilter implements ExceptionFilter {
  readonly #log: EventLog;
  readonly #routes: RouteTable;
  readonly #bodyBytesMax: number;

  constructor(log: EventLog, routes: RouteTable, bodyBytesMax: number) {
    this.#log = log;
    this.#routes = routes;
    this.#bodyBytesMax = bodyBytesMax;
  }

  catch(exception: unknown, host: ArgumentsHost): void {
    const http = host.switchToHttp();
    this.answer(exception, http.getRequest<HttpRequest>(), http.getResponse<HttpReply>());
  }

  answer(exception: unknown, request: HttpRequest, reply: HttpReply): void {
    const { raw } = reply;
    // A response has already begun, so only a broken connection can still signal the error.
    if (raw.headersSent) {
      raw.destroy();
      return;
    }
    const found = this.#failureOf(exception, request);
    if (found.failure.code === 'INTERNAL') {
      crashIfInvariant(exception);
      this.#log.event('error', 'request failed', {
        request_id: request.id,
        err: exception,
      });
    }
    // Keep Fastify from sending a response of its own.
    reply.hijack();
    // The connection stays open, and Node discards the rest of the request body. Closing would
    // reset it, so a client that is still sending could not read the answer.
    writeProblem(raw, found.failure, request.id, found.headers);
  }

  #failureOf(
    exception: unknown,
    request: HttpRequest,
  ): { readonly failure: Failure; readonly headers: ProblemHeaders } {
    if (exception instanceof ProblemException) return exception;
    if (exception instanceof FailureException) return { failure: exception.failure, headers: {} };
    if (isNotFound(exception)) return this.#unroutable(request);
    const { 'content-length': contentLength } = request.raw.headers;
    return {
      failure: failureOfFramework(exception, this.#bodyBytesMax, contentLength),
      headers: {},
    };
  }

  #unroutable(request: HttpRequest): {
    readonly failure: Failure;
    readonly headers: ProblemHeaders;
  } {
    const methods = this.#routes.methodsOf(pathOf(request.raw.url ?? ''));
    if (methods.length === 0) {
      return { failure: failure('ROUTE_NOT_FOUND', NO_ROUTE), headers: {} };
    }
    const allow = methods.join(', ');
    return {
      failure: failure('METHOD_NOT_ALLOWED', `This route supports only ${allow}.`),
      headers: { allow },
    };
  }
}

const NO_ROUTE =
  'There is no such route. See /docs for the full list; most routes begin with /api/v1.';

function isNotFound(exception: unknown): boolean {
  return exception instanceof HttpException && exception.getStatus() === 404;
}

/**
 * Maps Fastify's error codes to failures. Falls back on the HTTP status, so that a 4xx from the
 * framework does not become a 500.
 */
function failureOfFramework(
  exception: unknown,
  bodyBytesMax: number,
  contentLength: string | undefined,
): Failure {
  const cause = exception instanceof HttpException ? (exception.cause ?? exception) : exception;
  switch (errorCode(cause)) {
    case 'FST_ERR_CTP_BODY_TOO_LARGE':
      return bodyTooLarge(bodyBytesMax, contentLength);
    case 'FST_ERR_BAD_URL':
      return failure(
        'INVALID_ARGUMENT',
        'The URL is not well-formed: it must be percent-encoded UTF-8.',
      );
    case 'FST_ERR_MAX_PARAM_LENGTH':
      return failure('HEADERS_TOO_LARGE', 'The URL is too long.');
    case 'FST_ERR_CTP_INVALID_CONTENT_LENGTH':
      return failure('INVALID_ARGUMENT', 'The body length does not match Content-Length.');
    case 'FST_ERR_CTP_INVALID_MEDIA_TYPE':
      return failure('INVALID_ARGUMENT', 'The Content-Type is not a media type.');
    case 'ECONNRESET':
      return failure('INVALID_ARGUMENT', 'The connection closed before the request was complete.');
    default:
      return failureOfStatus(exception instanceof HttpException ? exception.getStatus() : 500);
  }
}

function bodyTooLarge(bytesMax: number, contentLength: string | undefined): Failure {
  const size = contentLength === undefined ? 'is too large' : `has ${contentLength} bytes`;
  const remedy = 'Values of up to 16 MiB can be written with PUT /api/v1/keys/{key}.';
  return failure('VALUE_TOO_LARGE', `The body ${size}: the limit is ${bytesMax} bytes. ${remedy}`);
}

function failureOfStatus(status: number): Failure {
  if (status >= 400 && status < 500) {
    return failure('INVALID_ARGUMENT', 'The request is malformed.');
  }
  return failure('INTERNAL', 'An unexpected error occurred; search the log for the request id.');
}

function pathOf(url: string): string {
  const query = url.indexOf('?');
  return query === -1 ? url : url.slice(0, query);
}
