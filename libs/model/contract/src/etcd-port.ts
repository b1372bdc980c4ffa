import type { StorageStatus } from './status.ts';

/**
 * The gateway's own writes for etcd's API go to this namespace. A restore ignores these writes when
 * it checks whether a store is unused.
 */
export const ETCD_PORT_NAMESPACE = 'etcd-port';

/** An unused store can reach this revision, because the etcd API listener itself puts and deletes one key. */
const UNUSED_REVISION_MAX = 2;

/** Whether a store holds nothing that a user would miss, judging by its revision and key count. */
export function isUnusedStore({
  revision,
  keys,
}: Pick<StorageStatus, 'revision' | 'keys'>): boolean {
  return revision <= UNUSED_REVISION_MAX && keys === 0;
}
