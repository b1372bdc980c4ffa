/** Sends one HTTP request with a `fetch`-like result. `fetch` itself does not accept certificates. */
import type { OutgoingHttpHeaders } from 'node:http';
import type { RequestOptions } from 'node:https';
import { urlToHttpOptions } from 'node:url';
import type { FetchAnswer } from '@kvstore/client';
import { exchange, textAnswer } from '@kvstore/outbound';

export async function send(
  url: string,
  { method = 'GET', headers, signal, ...connection }: RequestOptions,
  body: string | Uint8Array = '',
): Promise<FetchAnswer> {
  const target = { ...urlToHttpOptions(new URL(url)), ...connection };
  const request = { method, headers: headers as OutgoingHttpHeaders, body, signal };
  const answer = await exchange(target, request, textAnswer());
  return {
    status: answer.status,
    headers: { get: (name) => answer.headers[name]?.toString() ?? null },
    text: () => Promise.resolve(answer.text),
  };
}
