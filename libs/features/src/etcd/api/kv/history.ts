/** The revisions at which the namespace can be read. */
import { LINEARIZABLE } from '@kvstore/cluster-client';
import { FailureException, orThrow } from '@kvstore/contract';
import type { OperationContext } from '@kvstore/service';
import { EtcdErrors } from '../errors.ts';
import type { EtcdKeyspace } from '../keyspace.ts';
import type { History } from '../watch/watch-source.ts';

/** Returns the current revision and the oldest readable one. Throws `FailureException`. */
export async function historyOf(
  { namespace }: EtcdKeyspace,
  { client, timeoutMs }: OperationContext,
  options = LINEARIZABLE,
): Promise<History> {
  const answer = orThrow(await client.query({ kind: 'compaction', namespace }, options, timeoutMs));
  return { kind: 'history', currentRevision: answer.revision, oldest: answer.result.oldest };
}

/**
 * Throws `FailureException` if `revision` is in the future or compacted. A value below 1 means the
 * current revision.
 */
export function checkReadable(revision: number, { currentRevision, oldest }: History): void {
  if (revision > currentRevision) throw new FailureException(EtcdErrors.futureRevision);
  if (revision > 0 && revision < Math.min(oldest, currentRevision))
    throw new FailureException(EtcdErrors.compacted);
}
