/**
 * Handles input that Node's parser rejects, and requests that do not arrive in time. If the fault
 * is in the body, a handler may already be running. Otherwise there is no request or response
 * object. In both cases the answer is written to the socket by hand, as a complete problem
 * document, and the connection is closed.
 *
 * Invariant: earlier complete requests get their responses first, so the error response lines up
 * with the rejected request.
 */
import { ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import { failure, type Failure } from '@kvstore/contract';
import { errorCode } from '@kvstore/lifecycle';
import { extendTimeLimit } from './backpressure-time.ts';
import { problemResponse } from './problem.ts';
import { newRequestId } from './request-id.ts';

const STATUS_TEXT: Readonly<Record<number, string>> = {
  400: 'Bad Request',
  401: 'Unauthorized',
  408: 'Request Timeout',
  431: 'Request Header Fields Too Large',
};

/** Connections that have had an error. Later errors on them are only consequences of the first. */
const failedSockets = new WeakSet<Duplex>();

/** Handles Node's `clientError` event. */
export function answerClientError(error: Error, socket: Duplex): void {
  const request = activeResponse(socket)?.req;
  // The body may be late because the handler paused reading it. Give the client the paused time
  // back, and refuse the request only if the body is still incomplete then.
  if (errorCode(error) === 'ERR_HTTP_REQUEST_TIMEOUT' && request?.complete === false) {
    extendTimeLimit(request, () => refuseOnce(error, socket));
  } else refuseOnce(error, socket);
}

function refuseOnce(error: Error, socket: Duplex): void {
  if (errorCode(error) === 'ECONNRESET' || !socket.writable) {
    socket.destroy();
    return;
  }
  if (failedSockets.has(socket)) return;
  failedSockets.add(socket);
  sendErrorInOrder(error, socket);
}

function sendErrorInOrder(error: Error, socket: Duplex): void {
  const active = activeResponse(socket);
  // The active response belongs to an earlier, complete request on this connection, so let it
  // finish first.
  if (active?.req.complete === true) {
    active.once('finish', () => sendErrorInOrder(error, socket));
    return;
  }
  // Once part of a response has been sent, another status line cannot follow.
  if (!socket.writable || active?.headersSent === true) {
    socket.destroy();
    return;
  }
  socket.end(closingResponse(failureOf(error)));
}

/** Builds a complete response, after which the connection is closed. */
export function closingResponse(reason: Failure): Buffer {
  const { status, headers, body } = problemResponse(reason, newRequestId());
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
  lines.push(`content-length: ${body.length}\r\n`);
  const head = `HTTP/1.1 ${status} ${STATUS_TEXT[status] ?? 'Error'}\r\nconnection: close\r\n${lines.join('')}\r\n`;
  return Buffer.concat([Buffer.from(head, 'latin1'), body]);
}

function failureOf(error: Error): Failure {
  switch (errorCode(error)) {
    case 'HPE_HEADER_OVERFLOW':
      return failure('HEADERS_TOO_LARGE', 'URL and headers together exceed 16 KiB.');
    case 'HPE_CHUNK_EXTENSIONS_OVERFLOW':
      return failure('INVALID_ARGUMENT', 'The chunk extensions of the body are too large.');
    case 'HPE_INVALID_URL':
      return failure(
        'INVALID_ARGUMENT',
        'The URL is not well-formed: non-ASCII characters must be percent-encoded UTF-8.',
      );
    case 'ERR_HTTP_REQUEST_TIMEOUT':
      return failure(
        'REQUEST_TIMEOUT',
        'The request did not arrive completely within the time limit.',
      );
    default:
      return failure('INVALID_ARGUMENT', 'The request is not well-formed HTTP/1.1.');
  }
}

/**
 * Returns the response that currently owns the socket. Node assigns the socket to one response at a
 * time.
 */
function activeResponse(socket: Duplex): ServerResponse | undefined {
  const message: unknown = Reflect.get(socket, '_httpMessage');
  return message instanceof ServerResponse ? message : undefined;
}
