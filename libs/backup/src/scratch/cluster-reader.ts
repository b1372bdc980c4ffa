/**
 * Reads keys of a running cluster as they were at a revision, to compare a backup with them.
 */
import type { GetRequest, KvCluster } from '@kvstore/cluster-client';
import { type Failure, isFailure } from '@kvstore/contract';
import type { Revision } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import { type RestorableValue, restorableValueOf, type LiveKey } from './live-keys.ts';

export type ClusterReads = Pick<KvCluster, 'get' | 'query'>;

const TIMEOUT_MS = 10_000;

type ReadKey = (key: Pick<LiveKey, 'namespace' | 'key'>) => Promise<RestorableValue | undefined>;

export function readerAtRevision(client: ClusterReads, revision: Revision): ReadKey {
  const consistency = { kind: 'session', minRevision: revision } as const;
  const readOptions = { consistency, minRevision: revision, atRevision: revision };
  return async ({ namespace, key }) => {
    const found = await client.get({ namespace, key, ...readOptions }, TIMEOUT_MS);
    if (found.kind === 'not-found') return undefined;
    if (isFailure(found)) throw readError(found, readOptions.atRevision);
    return restorableValueOf(found.entry, (chunks) => chunksOf(client, chunks, readOptions));
  };
}

async function* chunksOf(
  client: ClusterReads,
  { upload, count }: { readonly upload: number; readonly count: number },
  { atRevision, ...options }: Omit<GetRequest, 'namespace' | 'key'>,
): AsyncGenerator<Uint8Array, void> {
  for (let n = 0; n < count; n++) {
    const answer = await client.query({ kind: 'chunk', upload, n }, options, TIMEOUT_MS);
    if (isFailure(answer)) throw readError(answer, atRevision);
    const { chunk } = answer.result;
    // A missing chunk truncates the value, so the comparison reports a difference.
    if (chunk === undefined) return;
    yield chunk;
  }
}

function readError({ code, detail }: Failure, revision: Revision | undefined): BackupError {
  if (code === 'REVISION_COMPACTED' && revision !== undefined) {
    return new BackupError(
      'OUT_OF_RANGE',
      `the cluster does not have revision ${revision} any more, so there is nothing to compare with`,
      'Verify a newer backup, or let the cluster keep more history.',
    );
  }
  return new BackupError(
    'NO_SOURCE',
    `the cluster cannot be read: ${detail}`,
    'Wait until the cluster is healthy (check with `kvstore status`).',
  );
}
