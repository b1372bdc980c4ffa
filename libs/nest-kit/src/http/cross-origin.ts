/**
 * Which pages of other origins may use this server: what a browser is told (CORS), and what it is refused.
 *
 * Credentials are never allowed, so that a browser adds none by itself; a page may send an Authorization header.
 * `*` stands for every origin, and `https://*.example.com` for subdomains. Neither applies to administrative routes:
 * any such page that an operator opens could change the cluster there.
 */
import {
  ServerResponse,
  type IncomingMessage,
  type OutgoingHttpHeader,
  type OutgoingHttpHeaders,
} from 'node:http';
import { failure, type Failure } from '@kvstore/contract';

const ANY = '*';
const SUBDOMAIN = /^[a-z0-9_-][a-z0-9_.-]*$/;
const ADMIN = '/api/v1/admin';

const METHODS = 'GET, HEAD, PUT, POST, PATCH, DELETE';
// Why names beside the `*`: it does not cover Authorization, and older browsers do not know it.
const REQUEST_FIELDS =
  '*, Authorization, Content-Type, Idempotency-Key, If-Match, If-None-Match, KV-Retry-Age, KV-Store-Id, Last-Event-ID, X-Request-Id';
const ANSWER_FIELDS =
  '*, ETag, KV-Revision, KV-Version, KV-Create-Revision, KV-Mod-Revision, KV-Created-At, KV-Expires-At, KV-Checksum, KV-Mirror-Age, KV-Store-Id, Retry-After, X-Request-Id';
const PREFLIGHT_SECONDS = '600';

/** Names and values in turn. */
type FlatFields = readonly string[];

export class CrossOrigin {
  readonly #named: ReadonlySet<string>;
  /** Each origin with a wildcard, split at its `*`. */
  readonly #patterns: readonly (readonly string[])[];
  readonly #any: boolean;
  /** The answer depends on the origin, which a cache must know also when this request had none. */
  readonly #vary: FlatFields;

  /** As a browser writes them, or `*`; none: no page of another origin may use the server. */
  constructor(origins: readonly string[]) {
    this.#any = origins.includes(ANY);
    const listed = origins.filter((origin) => origin !== ANY);
    this.#named = new Set(listed.filter((origin) => !origin.includes(ANY)));
    this.#patterns = listed
      .filter((origin) => origin.includes(ANY))
      .map((origin) => origin.split(ANY));
    this.#vary = listed.length > 0 ? ['vary', 'Origin'] : [];
  }

  get isOff(): boolean {
    return !this.#any && this.#named.size === 0 && this.#patterns.length === 0;
  }

  /** What belongs to the answer to a request with this `Origin`. */
  fieldsFor(origin: string | undefined, target: string): FlatFields {
    const allowed = this.#allowedFor(origin, target);
    if (allowed === undefined) return this.#vary;
    const expose = ['access-control-expose-headers', ANSWER_FIELDS];
    return ['access-control-allow-origin', allowed, ...expose, ...this.#vary];
  }

  /** The further fields of an answer that lets a page send its request; undefined: it may not, or did not ask. */
  preflightFor({
    method,
    headers,
    url = '',
  }: IncomingMessage): Readonly<Record<string, string>> | undefined {
    if (method !== 'OPTIONS' || headers['access-control-request-method'] === undefined) return;
    if (this.#allowedFor(headers.origin, url) === undefined) return;
    return {
      'access-control-allow-methods': METHODS,
      'access-control-allow-headers': REQUEST_FIELDS,
      'access-control-max-age': PREFLIGHT_SECONDS,
    };
  }

  /** A browser sends some POSTs of any page without asking first, and only hides the answer. */
  refusalOf({ method, headers, url = '' }: IncomingMessage): Failure | undefined {
    if (method !== 'POST' || !isOfOtherOrigin(headers['sec-fetch-site'])) return undefined;
    return this.#allowedFor(headers.origin, url) === undefined ? notAllowed() : undefined;
  }

  /** A browser opens a WebSocket for any page, and lets it read what comes. */
  refusalOfSocket({ headers, url = '' }: IncomingMessage): Failure | undefined {
    const { origin, host, 'sec-fetch-site': site } = headers;
    // Not every browser sends the latter with a WebSocket. Behind a proxy only the latter is right.
    if (origin === undefined || site === 'same-origin') return undefined;
    if (site === undefined && URL.parse(origin)?.host === host?.toLowerCase()) return undefined;
    return this.#allowedFor(origin, url) === undefined ? notAllowed() : undefined;
  }

  #allowedFor(origin: string | undefined, target: string): string | undefined {
    if (origin === undefined) return undefined;
    if (this.#named.has(origin)) return origin;
    if (isAdministrative(target)) return undefined;
    if (this.#any) return ANY;
    return this.#patterns.some((pattern) => matches(origin, pattern)) ? origin : undefined;
  }
}

function matches(origin: string, [scheme = '', domain = '']: readonly string[]): boolean {
  const subdomain = origin.slice(scheme.length, -domain.length);
  return origin === scheme + subdomain + domain && SUBDOMAIN.test(subdomain);
}

/** By the `Sec-Fetch-Site` of a request. */
export function isOfOtherOrigin(site: unknown): boolean {
  return site === 'cross-site' || site === 'same-site';
}

function notAllowed(): Failure {
  return failure(
    'PERMISSION_DENIED',
    'The request comes from a page of an origin that cors_origins does not name.',
  );
}

/** Everything that the router might take for such a route, which decodes a path first. */
function isAdministrative(target: string): boolean {
  if (!target.startsWith('/')) return true;
  try {
    return decodeURIComponent(target.replace(/\?.*$/s, '')).startsWith(ADMIN);
  } catch {
    return true;
  }
}

type Fields = OutgoingHttpHeaders | OutgoingHttpHeader[];

/** The answers of a server whose every answer has the fields of `crossOrigin`, whatever writes it. */
export function responseClass(crossOrigin: CrossOrigin): typeof ServerResponse {
  return class<R extends IncomingMessage = IncomingMessage> extends ServerResponse<R> {
    override writeHead(status: number, first?: string | Fields, second?: Fields): this {
      const { headers, url = '' } = this.req;
      const own = crossOrigin.fieldsFor(headers.origin, url);
      if (typeof first !== 'string') return super.writeHead(status, [...flat(first), ...own]);
      return super.writeHead(status, first, [...flat(second), ...own]);
    }
  };
}

/** A name may come more than once then, which an object cannot say. */
function flat(fields: Fields | undefined): OutgoingHttpHeader[] {
  if (fields === undefined) return [];
  if (Array.isArray(fields)) return fields;
  return Object.entries(fields).flatMap(([name, value]) => {
    if (value === undefined) return [];
    return Array.isArray(value) ? value.flatMap((each) => [name, each]) : [name, value];
  });
}
