/**
 * `KV-Consistency` marks the answers that are not linearizable across regions, whatever their
 * request says: `eventual` at a mirror, and `regional` in an active-active namespace.
 */
import {
  type Call,
  DEFAULT_NAMESPACE,
  type Handler,
  type HandlerName,
  type OperationContext,
} from '@kvstore/service';
import { type OpenMirror, regionOf } from './region-worker.ts';

const HEADER = 'kv-consistency';

/** Also says how many seconds ago the mirror was last known to be caught up. */
export function markMirrorAnswer(call: Call, { link, follower }: OpenMirror): void {
  const { ageMs, state } = follower;
  if (link.edge !== undefined || state?.role === 'standby') call.setHeader?.(HEADER, 'eventual');
  if (ageMs !== undefined) call.setHeader?.('kv-mirror-age', Math.ceil(ageMs / 1_000));
}

export function markActiveAnswer(context: OperationContext, namespace: string): void {
  const follower = regionOf(context).mirror?.follower;
  const isActive = follower?.activeExchange.has(namespace || DEFAULT_NAMESPACE) === true;
  if (isActive && follower.state?.role === 'primary') context.call.setHeader?.(HEADER, 'regional');
}

/** Wraps a handler to mark its answer if its input names an active-active namespace. */
export function withActiveMark<Name extends HandlerName>(handler: Handler<Name>): Handler<Name> {
  return (input, context) => {
    // The inputs of Get and Delete have their namespace one level down.
    const { read, command } = input as { readonly read?: object; readonly command?: object };
    const { namespace } = (read ?? command ?? input) as { readonly namespace?: string };
    if (namespace !== undefined) markActiveAnswer(context, namespace);
    return handler(input, context);
  };
}
