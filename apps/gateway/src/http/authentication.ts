/**
 * Authenticates every HTTP request before its route runs, so a new route is protected by default.
 * Permissions are left to each route's operation. There are three exceptions:
 * - Public requests (`isPublic`) need no credentials.
 * - `/readyz?verbose` lists the members without running an operation, so its permission is checked
 *   here.
 * - An event stream is let through if an outage prevents its authentication.
 */
import type { IncomingMessage } from 'node:http';
import { type Failure, isFailure } from '@kvstore/contract';
import { isOutage, type Service } from '@kvstore/service';
import { prefersHtmlToJson } from './accept.ts';
import { identityOfRequest } from '../tls/client-certificate.ts';
import { PAGE_FILES } from './pages/page-files.ts';

/** These are public without the parameter `verbose`, whose answer names the members. */
const PROBES: ReadonlySet<string> = new Set(['/livez', '/readyz']);

/**
 * Pages and their assets are public, because a browser cannot send a token when it opens a URL.
 * They are the same for every store, except for its name and version. The user enters the token on
 * the page.
 */
const PAGES: ReadonlySet<string> = new Set([
  '/',
  '/console/editor.js',
  '/console/plot.js',
  '/docs',
  ...Object.keys(PAGE_FILES).map((name) => `/docs/${name}`),
  '/openapi.json',
  '/postman.json',
]);

/**
 * A request for this path needs no credentials if it has a `restore_ticket` parameter. The route's
 * operation checks that ticket.
 */
const BACKUPS_PATH = '/api/v1/admin/backups';

const EVENT_STREAM_ROUTE = '/api/v1/watch/*';

/** Returns undefined if the request may proceed to `route`. */
export async function refusalBeforeRoute(
  { calls, stores, audit }: Service,
  request: IncomingMessage,
  route: string | undefined,
  requestId: string,
): Promise<Failure | undefined> {
  if (isPublic(request)) return undefined;
  const identity = identityOfRequest(request);
  const caller = await calls.authenticate(identity.credentials);
  // Other requests for `/readyz` were let through above, so here that route stands for `/readyz?verbose`. Its
  // caller must be allowed to read the cluster's status (`refusalOfStatus`).
  if (caller.kind === 'caller' && route !== '/readyz') return undefined;
  const refusal = isFailure(caller) ? caller : stores.of(caller).client.refusalOfStatus;
  if (refusal === undefined) return undefined;
  // An EventSource stops reconnecting after an HTTP error. So during an outage, let the request
  // through: the route authenticates again, and can report the outage as an event.
  if (route === EVENT_STREAM_ROUTE && isOutage(refusal)) return undefined;
  const { method = '', url: target, socket } = request;
  const protocol = route === '/graphql' ? 'graphql' : 'rest';
  audit?.recordRefusal(
    protocol,
    method,
    { ...identity, requestId, socket, target },
    refusal,
    caller,
  );
  return refusal;
}

/** Whether the request asks only if the gateway is live or ready. */
export function isProbe({ url = '' }: IncomingMessage): boolean {
  const path = url.replace(/\?.*$/s, '');
  return PROBES.has(path) && !new URLSearchParams(url.slice(path.length + 1)).has('verbose');
}

function isPublic(request: IncomingMessage): boolean {
  const { method, url = '', headers } = request;
  if (method !== 'GET' && method !== 'HEAD') return false;
  const path = url.replace(/\?.*$/s, '');
  // This path serves both a page and the API. Only the page is public.
  if (path === '/graphql') return prefersHtmlToJson(headers.accept);
  if (path === BACKUPS_PATH) return /[?&]restore_ticket=[^&]/.test(url);
  return isProbe(request) || PAGES.has(path);
}
