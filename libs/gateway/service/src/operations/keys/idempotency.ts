/**
 * Idempotency keys for requests that consist of several writes. Each write is remembered with its
 * own key, so that a retry does not repeat any write.
 */
import { createHash } from 'node:crypto';
import { idempotencyLife } from '@kvstore/state-machine';

/**
 * Derives the idempotency key of the n-th write of a request, counted from 0. The derived key keeps
 * the `ttl` parameter of the request's key, and so expires with it. Undefined if the request has
 * none.
 */
export function partKey(idempotencyKey: string, n: number): string | undefined {
  if (idempotencyKey === '') return undefined;
  const name = createHash('sha256').update(`${n} ${idempotencyKey}`).digest('base64url');
  return `${name}${idempotencyLife(idempotencyKey).parameter}`;
}
