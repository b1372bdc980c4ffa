import type { StorageStatus } from './status.ts';

/** The gateway's own writes for etcd's API go to this namespace. A restore does not count them as use of a store. */
export const ETCD_PORT_NAMESPACE = 'etcd-port';

/** The etcd port puts and deletes one key by itself. */
const UNUSED_REVISION_MAX = 2;

/** Whether a store holds nothing that a user would miss, as far as its figures show. */
export function isUnusedStore({
  revision,
  keys,
}: Pick<StorageStatus, 'revision' | 'keys'>): boolean {
  return revision <= UNUSED_REVISION_MAX && keys === 0;
}
