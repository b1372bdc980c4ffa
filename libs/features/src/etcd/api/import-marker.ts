/**
 * The marker key of an unfinished import. `kvstore import --from-etcd` keeps it in the etcd port's
 * namespace until the import completes.
 */
import type { KvCluster } from '@kvstore/cluster-client';

export const MARKER_KEY = 'kvstore-import';

/** A short timeout, because the status must respond even when no storage does. */
const READ_MS_MAX = 1_000;

/**
 * Returns a warning if the marker exists, and undefined if it is missing or the read fails.
 * `client` has no access checks.
 */
export async function unfinishedImport(
  client: Pick<KvCluster, 'get'>,
  namespace: string,
  timeoutMs = READ_MS_MAX,
): Promise<string | undefined> {
  const request = {
    namespace,
    key: Buffer.from(MARKER_KEY),
    consistency: { kind: 'eventual' },
    minRevision: undefined,
    atRevision: undefined,
  } as const;
  const { kind } = await client.get(request, Math.min(timeoutMs, READ_MS_MAX));
  if (kind !== 'found') return undefined;
  return `The import from etcd into the namespace ${namespace} is not finished, so do not switch yet.`;
}
