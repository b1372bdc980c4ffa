/**
 * Checks that the restored keys, plus the existing keys that the restore keeps, fit the namespace's
 * quota.
 */
import type {
  FoundDefinition,
  PreviewedKey,
  RestoreObstacle,
  RestorePreview,
} from '@kvstore/state-machine';
import { decodeQuota, type Quota } from './quota.ts';

interface Usage {
  keys: number;
  bytes: number;
}

export async function checkFitsQuota(
  definition: FoundDefinition,
  restore: RestorePreview,
): Promise<RestoreObstacle | undefined> {
  const quota = decodeQuota(definition);
  // Uploads in progress count towards the quota too.
  const needed = { keys: 0, bytes: quota.uploadBytes };
  for await (const key of restore.writtenKeys(restore.prefix)) add(needed, key);
  // A restore that writes no key cannot increase the usage.
  if (needed.keys === 0) return undefined;
  const retained = await retainedUsage(quota, restore);
  for (const resource of ['keys', 'bytes'] as const) {
    const after = retained[resource] + needed[resource];
    const limit = quota.limits[resource] ?? Infinity;
    if (after <= limit) continue;
    return {
      cause: `the namespace ${quota.namespace} would have ${after} ${resource}, and its quota allows ${limit}`,
      remedy: 'Raise the quota with `kvstore quota set`, or delete it, and restore again.',
    };
  }
  return undefined;
}

/**
 * Returns the usage of the existing keys that the restore leaves in place. Normally that is the
 * quota's current usage minus the keys that the restore replaces or removes.
 */
async function retainedUsage(quota: Quota, restore: RestorePreview): Promise<Usage> {
  // A new quota has not finished counting its usage, so count the keys of the whole namespace (the
  // empty prefix) here. The check cannot be skipped: the quota may finish counting, and start
  // rejecting writes, during the restore.
  if (quota.isCounting) {
    const retained = { keys: 0, bytes: 0 };
    for await (const key of restore.presentKeys(new Uint8Array(0))) {
      if (key.stays) add(retained, key);
    }
    return retained;
  }
  const removed = { keys: 0, bytes: 0 };
  for await (const key of restore.presentKeys(restore.prefix)) {
    if (!key.stays) add(removed, key);
  }
  return { keys: quota.keys - removed.keys, bytes: quota.bytes - removed.bytes };
}

function add(usage: Usage, { key, record }: PreviewedKey): void {
  usage.keys += 1;
  usage.bytes += key.length + (record.chunks?.bytes ?? record.value.length);
}
