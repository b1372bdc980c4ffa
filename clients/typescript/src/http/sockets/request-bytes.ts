/** Writes a request as HTTP/1.1, with the headers that `fetch` would add. */
import type { WireRequest } from '../wire.ts';
import { builtin } from './node.ts';

/** What a base URL contributes to its requests. */
export interface Address {
  readonly origin: string;
  readonly host: string;
  readonly pathPrefix: string;
  readonly defaultHeaders: readonly (readonly [name: string, line: string])[];
}

/** `fetch` ignores, refuses or interprets these. */
const SPECIAL_NAME =
  /^(?:host|connection|content-length|transfer-encoding|keep-alive|upgrade|expect|range)$/;
const PLAIN_NAME = /^[\w-]+$/;
const PLAIN_VALUE = /^[\x20-\x7e]*$/;
/** A smaller body is copied behind its head, which saves a system call and a packet. */
const COPIED_BYTES_MAX = 64 * 1_024;

export function addressOf(baseUrl: string): Address {
  const { origin, host, protocol } = new URL(baseUrl);
  const defaults = {
    accept: '*/*',
    'accept-encoding': protocol === 'https:' ? 'br, gzip, deflate' : 'gzip, deflate',
    'user-agent': 'node',
  };
  const defaultHeaders = Object.entries(defaults).map(
    ([name, value]) => [name, `${name}: ${value}\r\n`] as const,
  );
  return { origin, host, pathPrefix: baseUrl.slice(origin.length), defaultHeaders };
}

/** Returns undefined if a header is unusual, and is better left to `fetch`. */
export function requestBytes(
  { host, pathPrefix, defaultHeaders }: Address,
  { method, path, headers, body }: WireRequest,
): readonly (string | Uint8Array)[] | undefined {
  let head = `${method} ${pathPrefix}${path} HTTP/1.1\r\nhost: ${host}\r\n`;
  const names: string[] = [];
  for (const name in headers) {
    const value = String(headers[name]);
    const lowerCase = name.toLowerCase();
    const isPlain = PLAIN_NAME.test(name) && PLAIN_VALUE.test(value);
    if (!isPlain || SPECIAL_NAME.test(lowerCase) || names.includes(lowerCase)) return undefined;
    names.push(lowerCase);
    head += `${name}: ${value}\r\n`;
  }
  for (const [name, line] of defaultHeaders) if (!names.includes(name)) head += line;
  if (body === undefined) {
    const expectsBody = method !== 'GET' && method !== 'DELETE';
    return [expectsBody ? `${head}content-length: 0\r\n\r\n` : `${head}\r\n`];
  }
  const { Buffer } = builtin('buffer');
  const length = typeof body === 'string' ? Buffer.byteLength(body) : body.length;
  head += `content-length: ${length}\r\n\r\n`;
  if (length > COPIED_BYTES_MAX) return [head, body];
  if (typeof body === 'string') return [head + body];
  const bytes = Buffer.allocUnsafe(head.length + length);
  bytes.write(head, 'latin1');
  bytes.set(body, head.length);
  return [bytes];
}
