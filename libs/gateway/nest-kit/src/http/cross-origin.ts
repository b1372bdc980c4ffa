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
  '*, ETag, KV-Revision, KV-Version, KV-Create-Revision, KV-Mod-Revision, KV-Created-At, KV-Expires-At, KV-Checksum, KV-Mirror-Age, KV-Store-Id, Retry-After, X-Request-Id';
const PREFLIGHT_SECONDS = '600';

/** Header fields as alternating names and values. */
type FlatFields = readonly string[];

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

  /**
   * Refuses POSTs from disallowed origins. Omitting the CORS headers is not enough: browsers send
   * some POSTs without a preflight and only hide the response, so the request would still take
   * effect.
   */
  refusalOf({ method, headers, url = '' }: IncomingMessage): Failure | undefined {
    if (method !== 'POST' || !isCrossOrigin(headers['sec-fetch-site'])) return undefined;
    return this.#allowOriginValue(headers.origin, url) === undefined ? notAllowed() : undefined;
  }

  /** Refuses WebSockets from disallowed origins. Browsers let any page open a WebSocket and read from it. */
  refusalOfWebSocket({ headers, url = '' }: IncomingMessage): Failure | undefined {
    const { origin, host, 'sec-fetch-site': site } = headers;
    // Allow non-browser clients, which send no `Origin`, and same-origin pages. `Sec-Fetch-Site` is
    // preferred, because a proxy may rewrite `Host`. Not every browser sends it with a WebSocket,
    // so comparing `Origin` with `Host` is the fallback.
    if (origin === undefined || site === 'same-origin') return undefined;
    if (site === undefined && URL.parse(origin)?.host === host?.toLowerCase()) return undefined;
    return this.#allowOriginValue(origin, url) === undefined ? notAllowed() : undefined;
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

/**
 * `site` is the request's `Sec-Fetch-Site` header. `same-site` means another origin of the same
 * site, such as a subdomain.
 */
export function isCrossOrigin(site: unknown): boolean {
  return site === 'cross-site' || site === 'same-site';
}

function notAllowed(): Failure {
  return failure(
    'PERMISSION_DENIED',
    'The request comes from an origin that is not listed in cors_origins.',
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
