/** The operations of active-active namespaces. Their code is loaded with the first request. */
import type { Handlers } from '../../../../service/src/operations/operation.ts';

const active = () => import('./active-handlers.ts');

export const activeHandlers = {
  ActiveAdd: async (...call) => (await active()).add(...call),
  ActiveList: async (...call) => (await active()).list(...call),
  ActiveRemove: async (...call) => (await active()).remove(...call),
  ActiveRead: async (...call) => (await active()).read(...call),
} satisfies Pick<Handlers, Extract<keyof Handlers, `Active${string}`>>;
