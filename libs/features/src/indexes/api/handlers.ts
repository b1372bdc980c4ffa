/** The operations of indexes. Their code is loaded with the first request. */
import type { Handlers } from '@kvstore/service';

const admin = () => import('./index-admin.ts');
/** The loaded handler is cached, because even a repeated `import()` takes longer than an index query. */
let query: Handlers['IndexQuery'] | undefined;

export const indexHandlers = {
  IndexQuery: async (...call) => {
    query ??= (await import('./index-lookup.ts')).queryIndex;
    return query(...call);
  },
  IndexAdd: async (...call) => (await admin()).add(...call),
  IndexGet: async (...call) => (await admin()).get(...call),
  IndexList: async (...call) => (await admin()).list(...call),
  IndexRemove: async (...call) => (await admin()).remove(...call),
  Traverse: async (...call) => (await import('./graphs/traverse.ts')).traverse(...call),
} satisfies Pick<Handlers, 'Traverse' | Extract<keyof Handlers, `Index${string}`>>;
