/**
 * Caches one view (the live result of a query) per query, so that a UI component can ask for the
 * view in every render.
 *
 * Views belong to a connection, so different clients never share one. The cache holds views weakly:
 * a render may ask for a view and never subscribe, so the cache cannot rely on an unsubscribe to
 * remove the view.
 */
import { typeOf } from '../checks.ts';
import type { LoginReader } from '../http/login.ts';
import { View, type ViewSource } from './view.ts';

const caches = new WeakMap<object, Map<string, WeakRef<View<unknown>>>>();
const ids = new WeakMap<object, number>();
let lastId = 0;

/** `query` is plain data that identifies the view. The order of its members does not matter. */
export function cachedView<Item>(
  connection: object,
  query: unknown,
  source: ViewSource<Item>,
  readLogin?: LoginReader,
): View<Item> {
  const views = caches.get(connection) ?? new Map<string, WeakRef<View<unknown>>>();
  const key = JSON.stringify(query, canonical);
  const known = views.get(key)?.deref();
  if (known !== undefined) return known as View<Item>;
  for (const [other, reference] of views) if (reference.deref() === undefined) views.delete(other);
  const view = new View(source, readLogin);
  caches.set(connection, views.set(key, new WeakRef(view)));
  return view;
}

/** Returns a stable id that represents an object in a query. */
export function identityOf(object: object): number | undefined {
  if (!ids.has(object)) ids.set(object, ++lastId);
  return ids.get(object);
}

function canonical(_name: string, value: unknown): unknown {
  if (typeof value === 'bigint') return String(value);
  if (typeOf(value) !== 'Object') return value;
  return Object.fromEntries(Object.entries(value as object).sort(([a], [b]) => (a < b ? -1 : 1)));
}
