/** The request that follows a redirect, by the rules of the Fetch standard. */
import type { WireRequest } from '../wire.ts';
import type { ResponseHead } from './response-head.ts';

const REDIRECTS: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);
const SEE_OTHER = 303;
const BODY_HEADER = /^content-(?:encoding|language|location|type)$/i;
const CREDENTIALS_HEADER = /^(?:authorization|proxy-authorization|cookie)$/i;

/** Returns undefined if the response is no redirect. Throws if it leads to no HTTP address. */
export function redirectedRequest(
  request: WireRequest,
  head: ResponseHead,
): WireRequest | undefined {
  const { status } = head;
  const location = REDIRECTS.has(status) ? head.get('location') : null;
  if (location === null) return undefined;
  const from = new URL(request.baseUrl + request.path);
  const to = new URL(location, from);
  if (!/^https?:$/.test(to.protocol) || to.username !== '' || to.password !== '')
    throw new Error('a redirect leads to an address that is not allowed');
  const becomesGet = status === SEE_OTHER || (status < SEE_OTHER && request.method === 'POST');
  const isDropped = (name: string): boolean =>
    (becomesGet && BODY_HEADER.test(name)) ||
    (to.origin !== from.origin && CREDENTIALS_HEADER.test(name));
  return {
    method: becomesGet ? 'GET' : request.method,
    baseUrl: to.origin,
    path: to.pathname + to.search,
    headers: Object.fromEntries(
      Object.entries(request.headers).filter(([name]) => !isDropped(name)),
    ),
    body: becomesGet ? undefined : request.body,
  };
}
