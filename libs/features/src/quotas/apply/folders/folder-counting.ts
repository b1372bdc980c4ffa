/**
 * Counts the keys that are older than their quota for folders, in steps of the same size as for a
 * namespace (`counting.ts`).
 */
import {
  type DefinitionId,
  type Keyspace,
  Pause,
  PAUSED_REMOVALS_LEVEL,
  quotaChargeOf,
  readValueLength,
} from '@kvstore/state-machine';
import { equalBytes, prefixEnd } from '@kvstore/std';
import { countingWeightOf, KeysPerStepMax } from '../counting.ts';
import { decodeQuotaLimits } from '../quota.ts';
import { FolderQuotaTable } from './folder-quota-table.ts';
import { type FolderQuota, folderOf } from './folder-quota.ts';

/**
 * An existing quota keeps its counters. A new one takes its first step at once, so over few keys it
 * is enforced from the next command on.
 */
export function setFolderQuota(
  keyspace: Keyspace,
  id: DefinitionId,
  body: Uint8Array,
  version: number,
): void {
  const table = keyspace.featureTable(FolderQuotaTable);
  const limits = decodeQuotaLimits(body);
  const existing = table.find(id.namespace, id.name);
  if (existing !== undefined) {
    existing.limits = limits;
    return;
  }
  const quota = table.add(id, limits, version);
  // An upload that began under another quota has its key, so its end will be reported to this one.
  for (const upload of keyspace.uploads.stagedIn(id.namespace))
    table.chargeUpload(upload, quotaChargeOf(upload), [quota]);
  countNextKeys(keyspace, table, quota, KeysPerStepMax.otherwise);
}

/** Runs this log entry's step of counting. An entry without commands also removes unused counters. */
export function stepFolderQuotas(
  keyspace: Keyspace,
  table: FolderQuotaTable,
  hasCommands: boolean,
  pause: Pause,
): void {
  const quota = table.nextToCount;
  const keysMax = hasCommands ? KeysPerStepMax.entryWithCommands : KeysPerStepMax.otherwise;
  if (quota !== undefined) countNextKeys(keyspace, table, quota, keysMax);
  else if (!hasCommands && mayDropCounters(keyspace, table, pause)) table.counters.runDropStep();
}

/** Whether counters of a deleted quota are left, and the leader lets them be removed. */
export function mayDropCounters(
  keyspace: Keyspace,
  table: FolderQuotaTable,
  pause: Pause,
): boolean {
  const isPaused = pause === Pause.deleting && keyspace.featureLevel >= PAUSED_REMOVALS_LEVEL;
  return table.counters.isDropping && !isPaused;
}

function countNextKeys(
  keyspace: Keyspace,
  table: FolderQuotaTable,
  quota: FolderQuota,
  keysMax: number,
): void {
  const { namespace, prefixBytes, cursor = prefixBytes } = quota;
  const end = prefixEnd(prefixBytes, prefixBytes.length);
  // The counters are written afterwards, because the store must not change during the scan.
  const counted: { readonly folder: Uint8Array; keys: number; bytes: number }[] = [];
  let keysLeft = keysMax;
  let next: Uint8Array | undefined;
  for (const { key, record } of keyspace.storedKeys(namespace, cursor, end)) {
    if (keysLeft <= 0) {
      next = key;
      break;
    }
    keysLeft -= countingWeightOf(record);
    if (record?.isValue !== true) continue;
    const folder = folderOf(quota, key);
    const bytes = key.length + readValueLength(record.head) + record.tagBytes;
    const last = counted.at(-1);
    if (last !== undefined && equalBytes(last.folder, folder)) {
      last.keys += 1;
      last.bytes += bytes;
    } else counted.push({ folder, keys: 1, bytes });
  }
  for (const { folder, keys, bytes } of counted) table.counters.add(quota, folder, { keys, bytes });
  table.moveCursor(quota, next);
}
