/**
 * The extension `store` ties the position of a subscription to its store. A request has the id that came with its
 * `fromRevision`, or null, and the first result then has the id of this store.
 *
 * It is an extension rather than an argument and a field, because a client can add it to any
 * document, and released gateways ignore it.
 */
import { refuse } from '@kvstore/contract';
import { isStoreId } from '@kvstore/service';

/** Returns undefined if the request does not use the extension. */
export function storeIn(extensions: unknown): string | null | undefined {
  const { store } = (extensions ?? {}) as { readonly store?: unknown };
  if (store === undefined || store === null || isStoreId(store)) return store;
  return refuse(
    'extensions.store must be null, or the id returned in the first result of a subscription.',
  );
}

/** `result` is a JSON object. */
export function withStore(result: Buffer, store: string): Buffer {
  const extensions = Buffer.from(`,"extensions":${JSON.stringify({ store })}}`);
  return Buffer.concat([result.subarray(0, -1), extensions]);
}
