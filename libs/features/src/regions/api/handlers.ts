/** The operations of mirrors. Their code is loaded with the first request. */
import { ADMINISTRATIVE } from '../../../../service/src/monitoring/operation-kinds.ts';
import type { Handler, HandlerName, Handlers } from '../../../../service/src/operations/operation.ts';

const mirrors = () => import('./mirror-handlers.ts');

export const mirrorHandlers = {
  MirrorStatus: async (...call) => (await mirrors()).status(...call),
  MirrorFollow: async (...call) => (await mirrors()).followPeer(...call),
  MirrorPromote: async (...call) => (await mirrors()).promoteStore(...call),
  MirrorDemote: async (...call) => (await mirrors()).demoteStore(...call),
  MirrorRead: async (...call) => (await mirrors()).read(...call),
} satisfies Pick<Handlers, Extract<keyof Handlers, `Mirror${string}`>>;

/** Administrative operations say what shall be so, and may be repeated anywhere. */
export function checkingRetries<Name extends HandlerName>(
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
