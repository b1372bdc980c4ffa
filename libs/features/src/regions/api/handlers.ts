/** The operations of mirrors and active-active namespaces. Their code is loaded with the first request. */
import { ADMINISTRATIVE, type Handler, type HandlerName, type Handlers } from '@kvstore/service';

const loadMirrorHandlers = () => import('./mirror-handlers.ts');

export const mirrorHandlers = {
  MirrorStatus: async (...call) => (await loadMirrorHandlers()).status(...call),
  MirrorFollow: async (...call) => (await loadMirrorHandlers()).followPeer(...call),
  MirrorPromote: async (...call) => (await loadMirrorHandlers()).promoteStore(...call),
  MirrorDemote: async (...call) => (await loadMirrorHandlers()).demoteStore(...call),
  MirrorRead: async (...call) => (await loadMirrorHandlers()).read(...call),
} satisfies Pick<Handlers, Extract<keyof Handlers, `Mirror${string}`>>;

const loadActiveHandlers = () => import('./active-handlers.ts');

export const activeHandlers = {
  ActiveAdd: async (...call) => (await loadActiveHandlers()).add(...call),
  ActiveList: async (...call) => (await loadActiveHandlers()).list(...call),
  ActiveRemove: async (...call) => (await loadActiveHandlers()).remove(...call),
  ActiveRead: async (...call) => (await loadActiveHandlers()).read(...call),
} satisfies Pick<Handlers, Extract<keyof Handlers, `Active${string}`>>;

/**
 * Wraps a handler to reject the retry of a write that the former primary may have applied before a
 * failover. Idempotency keys are not mirrored, so this store would apply the write a second time. A
 * client marks a retry with `retryAge`, the time since its first try. Administrative operations are
 * exempt, because they are idempotent.
 */
export function withRetryCheck<Name extends HandlerName>(
  name: Name,
  handler: Handler<Name>,
): Handler<Name> {
  if (ADMINISTRATIVE.has(name.toLowerCase())) return handler;
  return (request, context) => {
    const { retryAge } = context.call;
    if (retryAge === undefined) return handler(request, context);
    return import('./retry-age.ts').then(
      async ({ refusalOfRetry }) =>
        (await refusalOfRetry(retryAge, context)) ?? handler(request, context),
    );
  };
}
