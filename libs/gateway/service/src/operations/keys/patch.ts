/** `Patch`: changes members of a JSON value. */
import { isFailure, refuse } from '@kvstore/contract';
import { bytesOf, keyWriteOf, ttlOf } from '../fields.ts';
import type { Handler } from '../operation.ts';
import { writtenReply } from './written.ts';

/** RFC 7396 lets any other patch replace the whole value, which nobody means. */
function refuseOtherThanObject(patch: string): void {
  const first = patch.trimStart().charAt(0);
  if (first === '"') {
    refuse(
      'The patch is a JSON string, which would replace the whole value. Send the object itself, encoded only once. To store a string, use a put.',
    );
  }
  if (first === '[' || /^\s*(?:null|true|false|-?\d[\d.eE+-]*)\s*$/.test(patch)) {
    refuse(
      'The patch is not an object, and would replace the whole value. Send the members to change, as in {"a": 2}, not the operations of a JSON Patch. To replace the value, use a put.',
    );
  }
}

export const patch: Handler<'Patch'> = async (request, { kv, principal, timeoutMs }) => {
  const { ttl_seconds } = request;
  refuseOtherThanObject(request.patch);
  const write = {
    kind: 'patch' as const,
    ...keyWriteOf(request, principal),
    patch: bytesOf(request.patch),
    ttlMs: ttl_seconds === undefined ? ('keep' as const) : ttlOf({ ttl_seconds }),
  };
  const result = await kv.write(write, timeoutMs);
  return isFailure(result) ? result : writtenReply(write.namespace, request.key, result);
};
