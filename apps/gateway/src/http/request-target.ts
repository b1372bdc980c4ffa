/**
 * Finds the key and the query in a request target such as `/api/v1/keys/a%2Fb?ttl=5s`.
 *
 * The key is everything after `/keys/`, percent-decoded once. `..`, `//`, a trailing slash, a
 * semicolon and NUL are part of the key, and `/` and `%2F` are equivalent. The key comes from the
 * raw target and not from the router, which decodes in its own way.
 *
 * URL parsers and proxies resolve the segments `.` and `..`, however they are encoded. So the keys
 * `.` and `..` may be passed in the query instead: `/api/v1/keys/?key=..`.
 *
 * Other routes whose path ends in a key are parsed in the same way, by counting the slashes before
 * the key.
 */
import { failure, type Failure } from '@kvstore/contract';
import { percentDecode } from './percent.ts';

const PREFIX = '/api/v1/keys/';
/** Number of slashes up to and including the one before the key. */
const PREFIX_SLASHES = 4;

export interface KeyTarget {
  readonly kind: 'target';
  readonly key: Uint8Array;
  /** The query string without the `?`, or empty if there is none. */
  readonly query: string;
}

/**
 * `slashes` is the number of slashes before the key in the route that `url` has matched. `field` is
 * the name of the query parameter that may hold the key `.` or `..`.
 */
export function parseKeyTarget(
  url: string,
  slashes = PREFIX_SLASHES,
  field = 'key',
): KeyTarget | Failure {
  if (url.includes('#')) return failure('INVALID_ARGUMENT', 'A # in a URL must be sent as %23.');
  const start = url.startsWith(PREFIX) ? PREFIX.length : keyStart(url, slashes);
  const question = url.indexOf('?', start);
  const end = question === -1 ? url.length : question;
  const key = percentDecode(url.slice(start, end));
  if (key === undefined) {
    return failure(
      'INVALID_ARGUMENT',
      'A % in the key must be followed by two hexadecimal digits.',
    );
  }
  const query = question === -1 ? '' : url.slice(question + 1);
  const inQuery = key.length === 0 ? dotKeyIn(query, field) : undefined;
  return inQuery ?? { kind: 'target', key, query };
}

/**
 * If the query parameter `field` is `.` or `..`, returns that key, and the query without the
 * parameter.
 */
function dotKeyIn(query: string, field: string): KeyTarget | undefined {
  const parts = query.split('&');
  const at = parts.findIndex((part) => part.startsWith(`${field}=`));
  const key = percentDecode(parts[at]?.slice(field.length + 1) ?? '');
  if (key === undefined || !['.', '..'].includes(key.toString())) return undefined;
  return { kind: 'target', key, query: parts.toSpliced(at, 1).join('&') };
}

export function queryOf(url: string): string {
  const question = url.indexOf('?');
  return question === -1 ? '' : url.slice(question + 1);
}

/**
 * Returns the offset after the path's first `count` slashes. Counting also works if the URL
 * includes a scheme and host (RFC 9112, 3.2.2), or if its prefix is percent-encoded.
 */
function keyStart(url: string, count: number): number {
  let at = url.startsWith('/') ? 0 : url.indexOf('/', url.indexOf('://') + 3);
  for (let slashes = 1; slashes < count; slashes++) at = url.indexOf('/', at + 1);
  return at + 1;
}
