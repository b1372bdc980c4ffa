/**
 * Counts the existing keys of a namespace that was just given a quota. Each log entry counts a
 * small batch, so that no command waits long. The leader appends clock entries (entries without
 * commands) until all keys are counted.
 */
import { type Keyspace, type LazyRecord, readLiveVersion } from '@kvstore/state-machine';
import { QuotaTable } from './quota-table.ts';
import type { QuotaLimits } from './quota.ts';

/** How many keys one step counts. */
export const KeysPerStepMax = { entryWithCommands: 100, otherwise: 1_000 } as const;
/**
 * Against the limit of a step, a record counts as one extra key per this many bytes, because a
 * replica may have to read them along with the key.
 */
const BYTES_PER_EXTRA_KEY = 4_096;

/** A new quota takes its first step at once, so in a small namespace it is enforced from the next command on. */
export function setQuota(keyspace: Keyspace, namespace: string, limits: QuotaLimits): void {
  const quotas = keyspace.featureTable(QuotaTable);
  const isNew = !quotas.has(namespace);
  quotas.set(namespace, limits);
  if (!isNew) return;
  // Uploads that are already in progress count towards the quota too.
  quotas.addUploadBytes(namespace, keyspace.uploads.chargeIn(namespace));
  countNextKeys(keyspace, quotas, namespace, KeysPerStepMax.otherwise);
}

/** Runs this log entry's counting step, if a namespace is being counted. */
export function countUsage(keyspace: Keyspace, quotas: QuotaTable, hasCommands: boolean): void {
  const namespace = quotas.nextToCount;
  if (namespace === undefined) return;
  countNextKeys(
    keyspace,
    quotas,
    namespace,
    hasCommands ? KeysPerStepMax.entryWithCommands : KeysPerStepMax.otherwise,
  );
}

/** The number of keys as which a record counts against the limit of a step. */
export function countingWeightOf(record: LazyRecord | undefined): number {
  return 1 + Math.floor((record?.length ?? 0) / BYTES_PER_EXTRA_KEY);
}

function countNextKeys(
  keyspace: Keyspace,
  quotas: QuotaTable,
  namespace: string,
  workMax: number,
): void {
  const from = quotas.cursorOf(namespace) as Uint8Array;
  let keys = 0;
  let bytes = 0;
  let work = 0;
  let next: Uint8Array | undefined;
  for (const { key, record } of keyspace.storedKeys(namespace, from, undefined)) {
    if (work >= workMax) {
      next = key;
      break;
    }
    work += countingWeightOf(record);
    const version = record && readLiveVersion(record.head);
    // A removed key takes work to read, but uses no quota.
    if (version === undefined) continue;
    keys += 1;
    bytes += key.length + version.valueLength;
  }
  quotas.recordCountingStep(namespace, keys, bytes, next);
}
