/**
 * What apply does with quotas: it refuses net growth beyond a limit, and counts the keys of a namespace
 * that has just got one. Each entry counts a few, so that no command waits long, and the leader adds
 * clock entries until all are counted.
 */
import type { KeyAtHand, Keyspace } from '../../../../state-machine/src/keyspace.ts';
import { rejected, RejectCode, type Rejected } from '../../../../state-machine/src/outcome.ts';
import type { QuotaLimits } from './quota-table.ts';
import { readVersion } from '../../../../state-machine/src/stored-record.ts';

/** What a command adds to a namespace. Negative: it removes that much. */
export interface Growth {
  readonly keys: number;
  readonly bytes: number;
}

/** How many keys one step counts. */
const StepMax = { entryWithCommands: 100, otherwise: 1_000 } as const;
/** So many bytes of a record count as another key, because they are read with it. */
const BYTES_PER_KEY = 4_096;

/** Of giving the key a value of this size. Undefined: of deleting it. */
export function growthOf({ key, live }: KeyAtHand, valueLength: number | undefined): Growth {
  const before = live === undefined ? 0 : key.length + live.valueLength;
  const after = valueLength === undefined ? 0 : key.length + valueLength;
  return { keys: Math.sign(after) - Math.sign(before), bytes: after - before };
}

/** For a write of one key. `charged`: what its upload has added to the usage already. */
export function putRefusedByQuota(
  keyspace: Keyspace,
  at: KeyAtHand,
  valueLength: number,
  charged = 0,
): Rejected | undefined {
  if (!keyspace.quotas.has(at.namespace)) return undefined;
  return refusedByQuota(keyspace, at.namespace, growthOf(at, valueLength), charged);
}

/** Only what grows is compared with its limit, so a namespace above its quota can always shrink. */
export function refusedByQuota(
  { quotas, revision }: Keyspace,
  namespace: string,
  growth: Growth,
  charged = 0,
): Rejected | undefined {
  const quota = quotas.find(namespace);
  if (quota === undefined || quota.isCounting) return undefined;
  const used = { keys: quota.keys, bytes: quota.bytes + quota.uploadBytes - charged };
  for (const resource of ['keys', 'bytes'] as const) {
    const [limit = Infinity, added] = [quota.limits[resource], growth[resource]];
    if (added <= 0 || used[resource] + added <= limit) continue;
    const detail = `the namespace ${namespace} uses ${used[resource]} of the ${limit} ${resource} of its quota, and the write needs ${added} more`;
    return rejected(RejectCode.quotaExceeded, revision, detail);
  }
  return undefined;
}

/** A new quota takes its first step at once, so that of a small namespace is enforced from the next command on. */
export function setQuota(keyspace: Keyspace, namespace: string, limits: QuotaLimits): void {
  const { quotas, uploads } = keyspace;
  const isNew = !quotas.has(namespace);
  quotas.set(namespace, limits);
  if (!isNew) return;
  quotas.uploaded(namespace, uploads.chargeIn(namespace));
  count(keyspace, namespace, StepMax.otherwise);
}

/** Takes the step of an entry, if a namespace is being counted. */
export function countUsage(keyspace: Keyspace, hasCommands: boolean): void {
  const namespace = keyspace.quotas.nextToCount;
  if (namespace === undefined) return;
  count(keyspace, namespace, hasCommands ? StepMax.entryWithCommands : StepMax.otherwise);
}

function count(keyspace: Keyspace, namespace: string, workMax: number): void {
  const from = keyspace.quotas.cursorOf(namespace) as Uint8Array;
  let [keys, bytes, work] = [0, 0, 0];
  let next: Uint8Array | undefined;
  for (const { key, record } of keyspace.storedKeys(namespace, from, undefined)) {
    if (work >= workMax) {
      next = key;
      break;
    }
    work += 1 + Math.floor((record?.length ?? 0) / BYTES_PER_KEY);
    const version = record && readVersion(record);
    if (version === undefined) continue;
    keys += 1;
    bytes += key.length + version.valueLength;
  }
  keyspace.quotas.counted(namespace, keys, bytes, next);
}
