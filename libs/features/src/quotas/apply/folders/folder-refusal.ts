/**
 * Rejects a write whose net growth in some folder would exceed that folder's quota. Only a resource
 * that grows is checked, so a folder above its quota can always shrink.
 *
 * Invariant: a refusal names only the quota, and no usage. A caller may have the right to add keys
 * to a folder that it cannot read, such as the inbox of another person.
 */
import {
  type KeyGrowth,
  type Keyspace,
  PAIR_WORK,
  quotaChargeOf,
  RejectCode,
  rejected,
  type Rejected,
  type Upload,
} from '@kvstore/state-machine';
import { exceededResource } from '../refusal.ts';
import type { FolderQuotaTable } from './folder-quota-table.ts';
import { type FolderQuota, folderOf, isBelowPrefix } from './folder-quota.ts';

interface FolderGrowth {
  readonly folder: Uint8Array;
  keys: number;
  bytes: number;
  /** The part of the folder's usage that is the command's own uploads. */
  chargedBytes: number;
}

/** A quota is not enforced while its existing keys are being counted. */
export function refusedByFolderQuotas(
  { revision, work }: Keyspace,
  table: FolderQuotaTable,
  namespace: string,
  growths: readonly KeyGrowth[],
  uploads: readonly Upload[],
): Rejected | undefined {
  for (const quota of table.inNamespace(namespace)) {
    if (quota.cursor !== undefined) continue;
    for (const growth of growthByFolder(quota, growths, uploads)) {
      if (growth.keys <= 0 && growth.bytes <= 0) continue;
      work.spend(PAIR_WORK);
      const { keys, bytes, uploadBytes } = table.counters.usageOf(quota, growth.folder);
      const used = { keys, bytes: bytes + uploadBytes - growth.chargedBytes };
      const resource = exceededResource(quota.limits, used, growth);
      if (resource === undefined) continue;
      const detail = `the write would exceed the quota of ${quota.limits[resource]} ${resource} for each folder below ${quota.prefix}`;
      return rejected(RejectCode.folderQuotaExceeded, revision, detail);
    }
  }
  return undefined;
}

function growthByFolder(
  quota: FolderQuota,
  growths: readonly KeyGrowth[],
  uploads: readonly Upload[],
): Iterable<FolderGrowth> {
  const byFolder = new Map<string, FolderGrowth>();
  for (const { key, keys, bytes } of growths) {
    if (!isBelowPrefix(quota, key)) continue;
    const folder = folderOf(quota, key);
    const name = String.fromCharCode(...folder);
    const growth = byFolder.get(name) ?? { folder, keys: 0, bytes: 0, chargedBytes: 0 };
    growth.keys += keys;
    growth.bytes += bytes;
    byFolder.set(name, growth);
  }
  for (const upload of uploads) {
    if (upload.key === undefined || !isBelowPrefix(quota, upload.key)) continue;
    const growth = byFolder.get(String.fromCharCode(...folderOf(quota, upload.key)));
    if (growth !== undefined) growth.chargedBytes += quotaChargeOf(upload);
  }
  return byFolder.values();
}
