/**
 * The cross-origin policy: which CORS headers are sent, and which browser requests are refused.
 *
 * `Access-Control-Allow-Credentials` is never sent, so a page cannot use credentials that the
 * browser attaches automatically, such as cookies. A page may still set an Authorization header
 * itself.
 *
 * In the list of allowed origins, `*` stands for every origin, and `https://*.example.com` for
 * subdomains. These wildcards do not apply to administrative routes, because any matching page that
 * an operator opens could then change the cluster.
 */
import {
  ServerResponse,
  type IncomingMessage,
  type OutgoingHttpHeader,
  type OutgoingHttpHeaders,
} from 'node:http';
import { failure, type Failure } from '@kvstore/contract';

const WILDCARD = '*';
const SUBDOMAIN = /^[a-z0-9_-][a-z0-9_.-]*$/;
const ADMIN = '/api/v1/admin';

const METHODS = 'GET, HEAD, PUT, POST, PATCH, DELETE';
// Here `*` means any header. Names are listed as well, because `*` does not cover Authorization,
// and older browsers do not support it.
const ALLOWED_HEADERS =
  '*, Authorization, Content-Type, Idempotency-Key, If-Match, If-None-Match, KV-Retry-Age, KV-Store-Id, Last-Event-ID, X-Request-Id';
const EXPOSED_HEADERS =
  '*, ETag, KV-Revision, KV-Version, KV-Create-Revision, KV-Mod-Revision, KV-Created-At, KV-Expires-At, KV-Checksum, KV-Consistency, KV-Mirror-Age, KV-Release, KV-Store-Id, Retry-After, X-Request-Id';
const PREFLIGHT_SECONDS = '600';

/** Header fields as alternating names and values. */
type FlatFields = readonly string[];

/** The fields, besides `Host`, that show which page has sent a request. */
export const SENDER_FIELDS = ['origin', 'sec-fetch-site', 'x-forwarded-host'];

/** The headers of a request, from the hot edge or from `node:http`. */
export interface SenderHead {
  readonly host: string | undefined;
  field(name: string): string | undefined;
}

export function senderHeadOf({ headers }: IncomingMessage): SenderHead {
  return { host: headers.host, field: (name) => headers[name]?.toString() };
}

export class CorsPolicy {
  readonly #exactOrigins: ReadonlySet<string>;
  /** Each origin with a wildcard, split at its `*`. */
  readonly #patterns: readonly (readonly string[])[];
  readonly #allowsAnyOrigin: boolean;
  /**
   * The `Vary` header. Caches must know that the response depends on the origin, even if this
   * request had none.
   */
  readonly #vary: FlatFields;

  /** `origins` are written as browsers send them, or `*`. An empty list allows no cross-origin use. */
  constructor(origins: readonly string[]) {
    this.#allowsAnyOrigin = origins.includes(WILDCARD);
    const listed = origins.filter((origin) => origin !== WILDCARD);
    this.#exactOrigins = new Set(listed.filter((origin) => !origin.includes(WILDCARD)));
    this.#patterns = listed
      .filter((origin) => origin.includes(WILDCARD))
      .map((origin) => origin.split(WILDCARD));
    this.#vary = listed.length > 0 ? ['vary', 'Origin'] : [];
  }

  get isOff(): boolean {
    return !this.#allowsAnyOrigin && this.#exactOrigins.size === 0 && this.#patterns.length === 0;
  }

  /**
   * Returns the CORS response headers for a request with this `Origin`. `target` is the request's
   * URL as it was sent.
   */
  fieldsFor(origin: string | undefined, target: string): FlatFields {
    const allowed = this.#allowOriginValue(origin, target);
    if (allowed === undefined) return this.#vary;
    const expose = ['access-control-expose-headers', EXPOSED_HEADERS];
    return ['access-control-allow-origin', allowed, ...expose, ...this.#vary];
  }

  /**
   * Returns the extra headers that approve a preflight request, or undefined if it is denied or is
   * not a preflight.
   */
  preflightFor({
    method,
    headers,
    url = '',
  }: IncomingMessage): Readonly<Record<string, string>> | undefined {
    if (method !== 'OPTIONS' || headers['access-control-request-method'] === undefined) return;
    if (this.#allowOriginValue(headers.origin, url) === undefined) return;
    return {
      'access-control-allow-methods': METHODS,
      'access-control-allow-headers': ALLOWED_HEADERS,
      'access-control-max-age': PREFLIGHT_SECONDS,
    };
  }

  /** Whether `cors_origins` lets a page of `origin` use `target`. */
  allows(origin: string | undefined, target: string): boolean {
    return this.#allowOriginValue(origin, target) !== undefined;
  }

  /**
   * Refuses writes from disallowed origins. Omitting the CORS headers is not enough: browsers send
   * some POSTs without a preflight and only hide the response, so the request would still take
   * effect.
   */
  refusalOf(request: IncomingMessage): Failure | undefined {
    return isWrite(request.method) ? this.refusalOfPage(request) : undefined;
  }

  /**
   * Refuses any request of a disallowed page. WebSockets need this, because browsers let any page
   * open one and read from it.
   */
  refusalOfPage(request: IncomingMessage): Failure | undefined {
    if (this.admitsSender(request.url ?? '', senderHeadOf(request))) return undefined;
    return notAllowed(request.headers.origin);
  }

  /** True for a client that is not a browser, for the store's own pages, and for allowed origins. */
  admitsSender(target: string, head: SenderHead): boolean {
    return !isCrossOrigin(head) || this.allows(head.field('origin'), target);
  }

  /** Returns the value for `Access-Control-Allow-Origin`, or undefined if the origin is not allowed. */
  #allowOriginValue(origin: string | undefined, target: string): string | undefined {
    if (origin === undefined) return undefined;
    if (this.#exactOrigins.has(origin)) return origin;
    if (isAdministrative(target)) return undefined;
    if (this.#allowsAnyOrigin) return WILDCARD;
    return this.#patterns.some((pattern) => matches(origin, pattern)) ? origin : undefined;
  }
}

/** For `https://*.example.com`, `scheme` is `https://` and `domain` is `.example.com`. */
function matches(origin: string, [scheme = '', domain = '']: readonly string[]): boolean {
  const subdomain = origin.slice(scheme.length, -domain.length);
  return origin === scheme + subdomain + domain && SUBDOMAIN.test(subdomain);
}

export function isWrite(method: string | undefined): boolean {
  return method !== 'GET' && method !== 'HEAD' && method !== 'OPTIONS';
}

/**
 * `Sec-Fetch-Site` is preferred, because a proxy may rewrite `Host`. But browsers send it only to
 * HTTPS and loopback URLs, and not all do with a WebSocket. `Origin` comes with every write and
 * every WebSocket, so the fallback compares it with the host that the page has called. A page can
 * set `X-Forwarded-Host` only after a preflight, which a disallowed origin does not pass.
 */
function isCrossOrigin(head: SenderHead): boolean {
  const site = head.field('sec-fetch-site');
  if (site !== undefined) return site !== 'same-origin' && site !== 'none';
  const origin = head.field('origin');
  if (origin === undefined) return false;
  const forwardedHost = head.field('x-forwarded-host')?.split(',')[0];
  return !isOriginOf(origin, head.host) && !isOriginOf(origin, forwardedHost);
}

function isOriginOf(origin: string, host: string | undefined): boolean {
  const page = URL.parse(origin);
  if (page === null || host === undefined) return false;
  return URL.parse(`${page.protocol}//${host}`)?.host === page.host;
}

function notAllowed(origin = 'its origin'): Failure {
  return failure(
    'PERMISSION_DENIED',
    `The request comes from a page of another origin. If the page is yours, or is the console behind a proxy that changes Host, add ${origin} to cors_origins.`,
  );
}

/**
 * True for any target that the router might match to an administrative route. The router decodes
 * paths first. To be safe, a target that is not a path, or cannot be decoded, counts as
 * administrative.
 */
function isAdministrative(target: string): boolean {
  if (!target.startsWith('/')) return true;
  try {
    return decodeURIComponent(target.replace(/\?.*$/s, '')).startsWith(ADMIN);
  } catch {
    return true;
  }
}

type Fields = OutgoingHttpHeaders | OutgoingHttpHeader[];

/** Returns a response class that adds the CORS headers to every response, whichever code writes it. */
export function corsResponseClass(crossOrigin: CorsPolicy): typeof ServerResponse {
  return class<R extends IncomingMessage = IncomingMessage> extends ServerResponse<R> {
    override writeHead(
      status: number,
      messageOrFields?: string | Fields,
      fieldsAfterMessage?: Fields,
    ): this {
      const { headers, url = '' } = this.req;
      const corsHeaders = crossOrigin.fieldsFor(headers.origin, url);
      if (typeof messageOrFields !== 'string')
        return super.writeHead(status, [...flattenHeaders(messageOrFields), ...corsHeaders]);
      return super.writeHead(status, messageOrFields, [
        ...flattenHeaders(fieldsAfterMessage),
        ...corsHeaders,
      ]);
    }
  };
}

/** Converts headers to a flat list, which unlike an object can repeat a name. */
function flattenHeaders(fields: Fields | undefined): OutgoingHttpHeader[] {
  if (fields === undefined) return [];
  if (Array.isArray(fields)) return fields;
  return Object.entries(fields).flatMap(([name, value]) => {
    if (value === undefined) return [];
    return Array.isArray(value) ? value.flatMap((each) => [name, each]) : [name, value];
  });
}
