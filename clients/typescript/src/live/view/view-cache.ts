/**
 * Caches one view (the live result of a query) per query, so that a UI component can ask for the
 * view in every render.
 *
 * Views belong to a connection, and only callers with the same token share one.
 * The cache holds views weakly:
 * a render may ask for a view and never subscribe, so the cache cannot rely on an unsubscribe to
 * remove the view.
 */
import type { Credentials } from '../../http/credentials.ts';
import { canonicalText } from './canonical-text.ts';
import type { ViewQuery } from './source.ts';
import { View, type ViewLogin } from './view.ts';

const caches = new WeakMap<object, Map<string, WeakRef<View<unknown>>>>();
/** The token functions that have returned a promise. */
const asyncSources = new WeakSet<object>();
const ids = new WeakMap<object, number>();
let lastId = 0;

/** `identity` is plain data that identifies the view. The order of its members does not matter. */
export function cachedView<Item>(
  connection: object,
  identity: unknown,
  query: ViewQuery<Item>,
  login?: ViewLogin,
): View<Item> {
  const views = caches.get(connection) ?? new Map<string, WeakRef<View<unknown>>>();
  const tokenSource = login?.credentials.source;
  const sourceId = typeof tokenSource === 'function' ? identityOf(tokenSource) : tokenSource;
  const queryId = canonicalText([identityOf(connection), sourceId, identity]);
  const token = login?.credentials.dependsOnCaller ? callerToken(login.credentials) : '';
  if (token === undefined) return View.of(query, login, queryId);
  const key = queryId + token;
  const known = views.get(key)?.deref();
  if (known !== undefined) return known as View<Item>;
  for (const [other, reference] of views) if (reference.deref() === undefined) views.delete(other);
  const view = View.of(query, login, queryId);
  caches.set(connection, views.set(key, new WeakRef(view)));
  return view;
}

/** Returns undefined if the token is not available at once, so that the caller may be anyone. */
function callerToken(credentials: Credentials): string | undefined {
  const source = credentials.source as object;
  if (asyncSources.has(source)) return undefined;
  // Errors are ignored: the view's watch calls the token function too, and reports them.
  try {
    const token = credentials.read();
    if (typeof token !== 'object') return token ?? '';
    asyncSources.add(source);
    token.catch(() => undefined);
    return undefined;
  } catch {
    return undefined;
  }
}

/** Returns a stable id that represents an object in a query. */
export function identityOf(object: object): number | undefined {
  if (!ids.has(object)) ids.set(object, ++lastId);
  return ids.get(object);
}
