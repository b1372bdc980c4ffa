/** The attributes of a key after a write, as replies show them. */
import type { PutOutcome } from '@kvstore/state-machine';

export function writtenReply(namespace: string, key: string | Uint8Array, outcome: PutOutcome) {
  return {
    namespace,
    key: typeof key === 'string' ? key : Buffer.from(key).toString('utf8'),
    version: outcome.version,
    revision: outcome.revision,
    create_revision: outcome.createRevision,
    created_at: outcome.createdAt,
    updated_at: outcome.updatedAt,
    expires_at: outcome.expiresAt,
  };
}
