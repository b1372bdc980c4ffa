/**
 * The GraphQL extension `store`. A revision is meaningful only in the store that issued it. So the
 * first result of a subscription carries the store's id, and the client sends that id back when it
 * resumes. A client that has no id yet sends null.
 *
 * This is an extension rather than an argument and a field, because a client can add it to any
 * document.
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

/** Adds `extensions.store` to `result`, which is an encoded JSON object. */
export function withStore(result: Buffer, store: string): Buffer {
  const extensions = Buffer.from(`,"extensions":${JSON.stringify({ store })}}`);
  return Buffer.concat([result.subarray(0, -1), extensions]);
}
