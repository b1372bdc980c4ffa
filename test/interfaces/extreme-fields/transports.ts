/** Sends one request. A stream or a long poll is cancelled after `waitMs`. */
import { request } from 'node:http';
import { type ClientHttp2Session, type IncomingHttpHeaders } from 'node:http2';
import type { HttpRequest } from './encoding.ts';

export interface Answer {
  /** An HTTP status, `grpc` with a gRPC status, or `none`. */
  readonly status: string;
  readonly text: string;
  /** The error of the connection, if there is no answer. */
  readonly cause?: string;
}

const NO_ANSWER = { status: 'none', text: '' };
/** The rest of an answer is dropped: a Txn of many ranges can exceed the longest string. */
const TEXT_LENGTH_MAX = 4_000_000;
const SMALL_MESSAGE_BYTES = 256;

export function sendHttp(
  origin: string,
  { method, path, body, accept }: HttpRequest,
  waitMs: number,
): Promise<Answer> {
  const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
  const headers = { ...(body && { 'content-type': type }), ...(accept && { accept }) };
  return new Promise((resolve) => {
    const sent = request(origin, { method, path, headers }, (response) => {
      let text = '';
      response.on('data', (chunk: Buffer) => {
        if (text.length < TEXT_LENGTH_MAX) text += chunk.toString();
      });
      response.on('close', () => resolve({ status: String(response.statusCode), text }));
    });
    const timer = setTimeout(() => sent.destroy(), waitMs);
    sent.on('close', () => clearTimeout(timer));
    sent.on('error', (error) => resolve({ ...NO_ANSWER, cause: String(error) })).end(body);
  });
}

export function sendGrpc(
  session: ClientHttp2Session,
  path: string,
  message: Buffer,
  waitMs: number,
): Promise<Answer> {
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc' };
  return new Promise((resolve) => {
    const stream = session.request({ ...headers, te: 'trailers' });
    const timer = setTimeout(() => {
      resolve(NO_ANSWER);
      stream.destroy();
    }, waitMs);
    const onHeaders = ({ 'grpc-status': code, 'grpc-message': text = '' }: IncomingHttpHeaders) => {
      if (code !== undefined) resolve({ status: `grpc ${String(code)}`, text: String(text) });
    };
    const onEnd = (): void => {
      clearTimeout(timer);
      resolve(NO_ANSWER);
    };
    stream.on('response', onHeaders).on('trailers', onHeaders);
    stream.on('error', onEnd).on('close', onEnd);
    // A large answer takes as long as the machine needs. Small messages do not extend the wait,
    // because a watch's progress reports would then keep its stream open forever.
    stream.on('data', (chunk: Buffer) => {
      if (chunk.length > SMALL_MESSAGE_BYTES) timer.refresh();
    });
    stream.end(Buffer.concat([prefix, message]));
  });
}
