/** The attributes of a key after a write, as replies show them. */
import type { PutOutcome } from '@kvstore/state-machine';

export function writtenReply(namespace: string, key: string | Uint8Array, done: PutOutcome) {
  return {
    namespace,
    key: typeof key === 'string' ? key : Buffer.from(key).toString('utf8'),
    version: done.version,
    revision: done.revision,
    create_revision: done.createRevision,
    created_at: done.createdAt,
    updated_at: done.updatedAt,
    expires_at: done.expiresAt,
  };
}
