/**
 * The URL under which a client has reached the gateway, by the headers of its request. They need no
 * trusted proxy, because the result goes back only to that client, and must not be cached.
 */
import type { IncomingMessage } from 'node:http';
import { TLSSocket } from 'node:tls';
import { refuse } from '@kvstore/contract';

/** Has no `/` at its end. Throws `FailureException`. */
export function baseUrlOf({ headers, socket }: IncomingMessage): string {
  // Each proxy appends to a list, so the first item is what the client has used.
  const forwarded = (name: string) => headers[name]?.toString().split(',')[0]?.trim();
  const scheme = forwarded('x-forwarded-proto') ?? (socket instanceof TLSSocket ? 'https' : 'http');
  const host = forwarded('x-forwarded-host') ?? headers.host ?? '';
  const prefix = forwarded('x-forwarded-prefix') ?? '';
  const url = `${scheme}://${host}${prefix}`;
  if (/^https?:\/\/[\w.:[\]-]+(\/[\w.~%/-]*)?$/.test(url)) return url.replace(/\/+$/, '');
  return refuse(
    'Host, X-Forwarded-Proto, X-Forwarded-Host and X-Forwarded-Prefix must form an HTTP URL: correct them at the proxy.',
  );
}
