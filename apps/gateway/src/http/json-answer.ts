/** Answers that are complete before they are sent: JSON documents, pages and files. */
import { REQUEST_ID_HEADER, type HttpReply, type HttpRequest } from '@kvstore/nest-kit';

export function answerDocument(
  request: HttpRequest,
  reply: HttpReply,
  document: object,
  fields: Readonly<Record<string, string | number>> = {},
): void {
  answerBytes(request, reply, Buffer.from(JSON.stringify(document)), {
    'content-type': 'application/json',
    'cache-control': 'no-store',
    ...fields,
  });
}

export function answerBytes(
  request: HttpRequest,
  reply: HttpReply,
  body: Uint8Array,
  fields: Readonly<Record<string, string | number>>,
): void {
  reply.hijack();
  reply.raw.writeHead(200, {
    ...fields,
    [REQUEST_ID_HEADER]: request.id,
    'content-length': body.length,
  });
  reply.raw.end(body);
}
