/** Checks that a namespace stays within its quota throughout a restore. */
import type {
  FoundDefinition,
  Growth,
  RestoreObstacle,
  RestorePreview,
} from '@kvstore/state-machine';
import { decodeQuota, type Quota } from './quota.ts';
import { RestorePeak } from './restore-peak.ts';

export async function checkFitsQuota(
  definition: FoundDefinition,
  restore: RestorePreview,
): Promise<RestoreObstacle | undefined> {
  const quota = decodeQuota(definition);
  const peak = new RestorePeak();
  for await (const { changes, isEarly } of restore.steps())
    peak.add(changes, { isEarly, countsTags: false });
  if (!peak.grows) return undefined;
  const { keys, bytes } = await usageOf(quota, restore);
  // Uploads in progress count towards the quota too.
  const excess = peak.describeExcess(quota.limits, { keys, bytes: bytes + quota.uploadBytes });
  if (excess === undefined) return undefined;
  return {
    cause: `the namespace ${quota.namespace} ${excess}`,
    remedy: 'Raise the quota with `kvstore quota set`, or delete it, and restore again.',
  };
}

/**
 * A new quota has not finished counting its usage. The check cannot be skipped then, because the
 * quota may finish, and start rejecting writes, during the restore.
 */
async function usageOf(quota: Quota, restore: RestorePreview): Promise<Growth> {
  if (!quota.isCounting) return quota;
  const usage = { keys: 0, bytes: 0 };
  for await (const { key, record } of restore.presentKeys(new Uint8Array(0))) {
    usage.keys += 1;
    usage.bytes += key.length + (record.chunks?.bytes ?? record.value.length);
  }
  return usage;
}
