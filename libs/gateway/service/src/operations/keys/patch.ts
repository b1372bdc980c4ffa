/** `Patch`: changes members of a JSON value. */
import { isFailure, refuse } from '@kvstore/contract';
import { bytesOf, keyWriteOf, ttlOf } from '../fields.ts';
import type { Handler } from '../operation.ts';
import { writtenReply } from './written.ts';

export const patch: Handler<'Patch'> = async (request, { kv, principal, timeoutMs }) => {
  const { ttl_seconds } = request;
  if (request.patch.trimStart().startsWith('"')) {
    refuse(
      'The patch is a JSON string, which would replace the whole value. Send the object itself, encoded only once. To store a string, use a put.',
    );
  }
  const write = {
    kind: 'patch' as const,
    ...keyWriteOf(request, principal),
    patch: bytesOf(request.patch),
    ttlMs: ttl_seconds === undefined ? ('keep' as const) : ttlOf({ ttl_seconds }),
  };
  const result = await kv.write(write, timeoutMs);
  return isFailure(result) ? result : writtenReply(write.namespace, request.key, result);
};
