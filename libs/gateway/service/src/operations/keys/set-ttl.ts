import { isFailure } from '@kvstore/contract';
import { keyWriteOf, ttlOf } from '../fields.ts';
import type { Handler } from '../operation.ts';
import { writtenReply } from './written.ts';

export const setTtl: Handler<'SetTtl'> = async (request, { kv, principal, timeoutMs }) => {
  const write = {
    kind: 'set-ttl' as const,
    ...keyWriteOf(request, principal),
    ttlMs: ttlOf(request),
  };
  const result = await kv.write(write, timeoutMs);
  return isFailure(result) ? result : writtenReply(write.namespace, request.key, result);
};
