/**
 * Checks, before anything is changed, whether the cluster's definitions (such as quotas and
 * schemas) would refuse the writes of a restore. Definitions stay in force during the restore.
 *
 * Each definition is checked against the state after the restore: the keys that it writes, and
 * those that stay because they are outside its range or belong to a lease. A refusal names no key,
 * because a user with permission to restore may not have permission to read.
 */
import type { PreviewedKey, RestorePreview } from '@kvstore/state-machine';
import { type Revision, sharesPrefix } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import { countLive } from '../scratch/count-live.ts';
import { type KeySelection, type LiveKey, LiveKeys } from '../scratch/live-keys.ts';
import type { ScratchStore } from '../scratch/scratch-store.ts';
import { hasExpired } from './copy-keys.ts';
import type { ExistingKey, RestoreTarget } from './restore-target.ts';

export interface PlannedRestore {
  readonly cluster: Pick<RestoreTarget, 'definitions' | 'entries'>;
  /** The temporary store that holds the backup. Its keys are read at `revision`. */
  readonly scratch: ScratchStore;
  readonly revision: Revision;
  readonly range: KeySelection;
  readonly nowMs: number;
}

const EMPTY = new Uint8Array(0);

/** Throws `BackupError` REFUSED. */
export async function expectAllowedByDefinitions(plan: PlannedRestore): Promise<void> {
  const { cluster, range } = plan;
  // A range without a namespace covers all namespaces.
  const isRestored = (namespace: string): boolean =>
    range.namespace === undefined || range.namespace === namespace;
  for (const { name, restore } of plan.scratch.definitionKinds.all) {
    if (restore.findObstacle === undefined) continue;
    for (const definition of await cluster.definitions(name)) {
      const { namespace } = definition.id;
      if (!isRestored(namespace)) continue;
      const obstacle = await restore.findObstacle(definition, previewOf(plan, namespace));
      if (obstacle !== undefined) throw new BackupError('REFUSED', obstacle.cause, obstacle.remedy);
    }
  }
}

/**
 * Builds the view of a namespace that a definition's check gets: the keys that the restore would
 * write, an upper bound on their number, and the keys that the cluster has now.
 */
function previewOf(plan: PlannedRestore, namespace: string): RestorePreview {
  const { cluster, scratch, revision, range } = plan;
  return {
    prefix: range.prefix ?? EMPTY,
    writtenKeys: (prefix) => writtenKeys(plan, namespace, prefix),
    writtenKeysMax: (prefix) => countLive(scratch, revision, { namespace, prefix }),
    async *presentKeys(prefix) {
      for await (const present of cluster.entries(namespace, prefix)) {
        yield { ...present, stays: survivesRestore(present, range) };
      }
    },
  };
}

/**
 * Yields the keys that the restore would write. Skips expired keys, and keys that are attached to a
 * live lease in the cluster.
 */
async function* writtenKeys(
  { cluster, scratch, revision, nowMs }: PlannedRestore,
  namespace: string,
  prefix: Uint8Array,
): AsyncGenerator<PreviewedKey> {
  const leased = new Set<string>();
  for await (const { key, record } of cluster.entries(namespace, prefix)) {
    if (record.lease !== undefined) leased.add(keyAsString(key));
  }
  for await (const live of new LiveKeys(scratch, revision, { namespace, prefix })) {
    if (hasExpired(live, nowMs) || leased.has(keyAsString(live.key))) continue;
    yield { key: live.key, record: asStored(live) };
  }
}

function survivesRestore({ key, record }: ExistingKey, { prefix = EMPTY }: KeySelection): boolean {
  return record.lease !== undefined || !startsWith(key, prefix);
}

/**
 * Returns the record that the key would have. For a chunked value only the size is real: the rest
 * are placeholders.
 */
function asStored({ value, bytes, tags, contentEncoding }: LiveKey) {
  if (value instanceof Uint8Array) return { value, tags, contentEncoding };
  return { value: EMPTY, tags, contentEncoding, chunks: { upload: 0, count: 0, bytes } };
}

function startsWith(bytes: Uint8Array, prefix: Uint8Array): boolean {
  return bytes.length >= prefix.length && sharesPrefix(bytes, prefix, prefix.length);
}

function keyAsString(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('latin1');
}
