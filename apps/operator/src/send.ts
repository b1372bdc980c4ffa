/** One HTTP request. Not by `fetch`, which takes no certificates. */
import { type IncomingMessage, request as plain } from 'node:http';
import { request as secure, type RequestOptions } from 'node:https';
import { text } from 'node:stream/consumers';
import type { FetchAnswer } from '@kvstore/client';

export async function send(
  url: string,
  options: RequestOptions,
  body: string | Uint8Array = '',
): Promise<FetchAnswer> {
  const request = url.startsWith('https:') ? secure : plain;
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const sent = request(url, options, resolve).on('error', reject);
    // Node.js would send the body of a DELETE without a length.
    sent.setHeader('content-length', Buffer.byteLength(body)).end(body);
  });
  const content = await text(response);
  return {
    status: response.statusCode ?? 0,
    headers: { get: (name) => response.headers[name]?.toString() ?? null },
    text: () => Promise.resolve(content),
  };
}
