/**
 * Runs a whole restore. Nothing in the cluster changes until the complete state is in a temporary
 * local store (the scratch store). An interrupted restore is run again from its checkpoint. The
 * checkpoint tells how far the earlier attempt got with the range (the keys to restore):
 *   - untouched: the cluster is unchanged, so the restore may still be refused.
 *   - `isChanging`: the attempt began to change the cluster.
 *   - `isEmptied`: the range's old keys are removed, and copying may have begun.
 *
 * Leases keep two kinds of keys from being restored: those that had a lease in the backup
 * (`leasedKeys`), and those whose name a leased key of the cluster has now (`blockedByLease`, which
 * the checkpoint stores as `held`).
 */
import { rm } from 'node:fs/promises';
import type { RestoreRequest } from '@kvstore/contract';
import { encodeUtf8, type Revision } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import { countLive } from '../scratch/count-live.ts';
import { type KeySelection, LiveKeys } from '../scratch/live-keys.ts';
import { ScratchStore, type ScratchStoreOptions } from '../scratch/scratch-store.ts';
import { compareKeys } from './compare-keys.ts';
import { copyKeys } from './copy-keys.ts';
import { lostOrderWarnings, orderedByCreation, withoutCreateRevisions } from './creation-order.ts';
import { findLastIssued } from './last-issued.ts';
import { prepareClusterForKeys } from './make-room.ts';
import { rebuild } from '../scratch/rebuild.ts';
import { saveReplacedVersions, withReplacedVersions } from './replaced-versions.ts';
import type { RestoreCheckpoint } from './restore-checkpoint.ts';
import {
  copyDefinitions,
  definitionsIn,
  pauseWarnings,
  planDefinitions,
} from './restore-definitions.ts';
import type { RestoreProgress } from './restore-progress.ts';
import { expectAllowedByDefinitions } from './restore-rules.ts';
import {
  encryptionWarnings,
  expectProtected,
  restoreMark,
  restoreSettings,
} from './restore-settings.ts';
import { findSourceCluster, type SourceOptions } from './restore-source.ts';
import type { RestoreTarget } from './restore-target.ts';
import type { Settings } from './settings-plan.ts';

export interface RestoreOptions extends Pick<SourceOptions, 'target' | 'keys' | 'clusterId'> {
  readonly cluster: RestoreTarget;
  /** Whether the cluster encrypts its data at rest. */
  readonly isEncrypted: boolean;
  readonly progress: RestoreProgress;
  /**
   * The caller removes the scratch folder (`removeScratch`), unless the restore was interrupted.
   */
  readonly scratch: ScratchStoreOptions;
  readonly signal: AbortSignal;
}

const METADATA_WARNING =
  'This cluster has processes of an older version, so restored keys begin at version 1, with the time of the restore. To keep their versions and times, finish the upgrade and restore again.';

/**
 * Runs the steps of a restore:
 *   1. Chooses the cluster whose backups are used, and rebuilds its state in the scratch store.
 *   2. Checks that this cluster can take the keys.
 *   3. Restores the settings, and removes the existing keys in the range.
 *   4. Copies the keys. A full restore also copies the definitions, and then the mark that the store
 *      needs credentials.
 *   5. Compares the restored keys with the scratch store.
 *
 * Rejects with `BackupError`, or with the reason of the signal.
 */
export async function runRestore(options: RestoreOptions): Promise<void> {
  const { progress, scratch: scratchOptions } = options;
  // `earlier` is what an interrupted attempt has recorded, if there was one.
  const { request, state: earlier, isChanging = false, isEmptied = false } = progress.checkpoint;
  const isUntouched = !isChanging && !isEmptied;
  const range = rangeOf(request);
  const isFullRestore = range.namespace === undefined;
  progress.beginPhase('choosing');
  if (!isEmptied) await options.cluster.requirePrimary();
  // Fail before the long rebuild if possible. Step 2 repeats this check.
  if (isUntouched) await expectEmptyUnlessReplacing(options, range);

  // Step 1. The source is the cluster whose backups are restored. A rollback returns some keys to
  // an earlier point, and so prefers this cluster's own backups to those of other clusters.
  const isRollback = earlier.source === undefined && looksLikeRollback(request);
  const source = await chooseSource(options, isRollback);
  /**
   * Called when the chosen backups have nothing to restore. A request that looked like a rollback
   * may then have meant another cluster's backups. Choosing again, without preferring this cluster,
   * throws SEVERAL_CLUSTERS if the destination has such backups.
   */
  const throwIfSourceIsAmbiguous = async (): Promise<void> => {
    if (isRollback) await chooseSource(options, /* prefersOwn */ false);
  };
  const scratch = await ScratchStore.open({ ...scratchOptions, backupKeys: options.keys });
  const warnings = [...(source.warnings ?? [])];
  try {
    // A resumed restore uses the revision that the first attempt chose. The request itself might
    // now select a later revision, because the archived log keeps growing, even with this restore's
    // own writes.
    const point = earlier.source === undefined ? request : { revision: earlier.source.revision };
    const rebuilt = await rebuild(scratch, { ...options, source, request: point }).catch(
      async (error: unknown) => {
        const code = error instanceof BackupError ? error.code : undefined;
        if (code === 'OUT_OF_RANGE' || code === 'NOT_FOUND') await throwIfSourceIsAmbiguous();
        throw error;
      },
    );
    const time = new Date(rebuilt.logTime).toISOString();
    const { backup, revision: restoreRevision } = rebuilt;
    warnings.push(...rebuilt.warnings, ...encryptionWarnings(backup, options.isEncrypted));
    const keyCount = countLive(scratch, restoreRevision, range);
    if (keyCount === 0) await throwIfSourceIsAmbiguous();
    progress.update({
      source: {
        clusterId: source.id,
        cluster: source.name,
        backup: backup.id,
        revision: restoreRevision,
        time,
        // A resumed restore keeps the values that the first attempt recorded.
        ...earlier.source,
      },
    });
    // The last revision and id that the source cluster issued. This cluster must skip past them,
    // because clients may still remember them. The lookup is not needed in two cases:
    //   - An earlier attempt has already skipped ahead, when it emptied the range.
    //   - The backup is this cluster's own, and a cluster never reuses its revisions and ids.
    const issuedBySource =
      isEmptied || source.id === options.clusterId
        ? undefined
        : await findLastIssued(source, backup, scratch.machine, options.signal);

    // Step 2. The checks run only on an untouched cluster. Otherwise keys may already be removed,
    // and a refusal would leave them missing.
    if (isUntouched) {
      // Clients may have written to the range during the rebuild.
      await expectEmptyUnlessReplacing(options, range);
      if (!isFullRestore) await expectProtected(settingsOf(scratch), options.cluster, request);
      const nowMs = scratchOptions.clock.wallMs();
      await expectAllowedByDefinitions({
        cluster: options.cluster,
        scratch,
        revision: restoreRevision,
        range,
        nowMs,
      });
      const restored = new LiveKeys(scratch, restoreRevision, range);
      // Save the version numbers of the existing keys before they are removed, because a restored
      // key must get a higher version than the key that it replaces.
      await saveReplacedVersions(scratchOptions.folder, restored, options.cluster, range);
    }

    // Step 3. The settings include users and roles. They come before the keys, so that keys that
    // need credentials are never readable without them.
    if (!isEmptied || earlier.settings === undefined) {
      const plannedDefinitions = await planDefinitions(scratch, options.cluster, isFullRestore);
      await restoreSettings(settingsOf(scratch), options.cluster, progress, plannedDefinitions);
    }
    // Remove the existing keys in the range, and skip the revisions and ids of `issuedBySource`.
    if (!isEmptied) await prepareClusterForKeys(options, range, issuedBySource);

    // Step 4.
    progress.beginPhase('copying', keyCount);
    await copyToCluster(options, scratch, restoreRevision, range);
    if (options.cluster.hasResetMetadata) warnings.push(METADATA_WARNING);
    if (isFullRestore) {
      const copied = await copyDefinitions(scratch, options.cluster);
      const { settings } = progress.checkpoint.state;
      progress.update({ settings: settings && { ...settings, ...copied.outcomes } });
      warnings.push(
        ...copied.warnings,
        ...(await pauseWarnings(options.cluster, scratch.definitionKinds)),
      );
      await restoreMark(settingsOf(scratch), options.cluster);
    }
    warnings.push(...(await orderWarnings(options, scratch, restoreRevision, range)));
    expectNoneRefused(progress, warnings);

    // Step 5.
    await compareWithCluster(options, scratch, restoreRevision, range);
  } finally {
    await scratch.close();
  }
  const newRevision = await options.cluster.revision();
  progress.update({ newRevision, warnings: warningsOf(progress.checkpoint).concat(warnings) });
  progress.beginPhase('done');
}

/**
 * Returns the checkpoint's warnings, and adds one if keys of the backup were skipped because the
 * cluster has leased keys of the same names.
 */
function warningsOf({
  state: { warnings = [] },
  held: blockedByLease = [],
}: RestoreCheckpoint): readonly string[] {
  if (blockedByLease.length === 0) return warnings;
  return [
    ...warnings,
    `Live leases hold keys with the same names as ${blockedByLease.length} of the backup's keys, which were not restored. To get them, restore again when these leases have expired.`,
  ];
}

/** Call when the restore will not be resumed. */
export async function removeScratch(folder: string): Promise<void> {
  await rm(folder, { recursive: true, force: true });
}

/** Returns the keys to restore. A range without a namespace is the whole store. */
function rangeOf({ namespace, prefix }: RestoreRequest): KeySelection {
  if (namespace === undefined) return {};
  return { namespace, ...(prefix !== undefined && { prefix: encodeUtf8(prefix) }) };
}

/**
 * Whether the request rolls some keys back to an earlier point. Such a request uses the cluster's
 * own backups, provided that they have matching keys at that point.
 */
function looksLikeRollback(request: RestoreRequest): boolean {
  const { namespace, from, time, revision: restoreRevision, backup } = request;
  return (
    namespace !== undefined &&
    from === undefined &&
    (time ?? restoreRevision ?? backup) !== undefined
  );
}

async function chooseSource(
  { cluster, progress, ...options }: RestoreOptions,
  prefersOwn: boolean,
) {
  const { request, state, isEmptied } = progress.checkpoint;
  return findSourceCluster({
    ...options,
    isNew: isEmptied !== true && (await cluster.isNew()),
    prefersOwn,
    from: state.source?.clusterId ?? request.from,
  });
}

async function expectEmptyUnlessReplacing(
  { cluster, progress }: RestoreOptions,
  range: KeySelection,
): Promise<void> {
  const { namespace, prefix, replace } = progress.checkpoint.request;
  if (replace) return;
  const keys = await cluster.count(range);
  if (keys === 0) return;
  const where = namespace === undefined ? 'the cluster' : `the namespace ${namespace}`;
  const [noun, begin, them] = keys === 1 ? ['key', 'begins', 'it'] : ['keys', 'begin', 'them'];
  const which = prefix === undefined ? '' : ` that ${begin} with ${JSON.stringify(prefix)}`;
  throw new BackupError(
    'NOT_EMPTY',
    `${where} has ${keys} ${noun}${which}, and a restore would mix with ${them}`,
    namespace === undefined
      ? `To remove ${them} first, choose "replace the whole store" in the console, \`--replace --all\` on the command line, or \`replace\` and \`all\` in a request.`
      : `To remove ${them} first, choose "replace them" in the console, \`--replace\` on the command line, or \`replace\` in a request.`,
  );
}

export function settingsOf(scratch: ScratchStore): Settings {
  return { access: scratch.query({ kind: 'access' }), retention: scratch.machine.retained };
}

/**
 * Copies the keys from the scratch store, continuing with the counts in the checkpoint. A key is
 * skipped if the cluster has a leased key of the same name. `copyKeys` adds such keys to
 * `blockedByLease`.
 */
async function copyToCluster(
  { cluster: target, progress, scratch: { clock, folder }, signal }: RestoreOptions,
  scratch: ScratchStore,
  restoreRevision: Revision,
  range: KeySelection,
): Promise<void> {
  const keys = new LiveKeys(scratch, restoreRevision, range);
  const { keys: restored, expiredKeys: expired } = progress.checkpoint.state;
  const blockedByLease = new Set(progress.checkpoint.held);
  const toCopy = isBehindBackup(progress.checkpoint, restoreRevision)
    ? withoutCreateRevisions(keys)
    : keys;
  const { refused } = await copyKeys(withReplacedVersions(folder, toCopy), {
    target,
    blockedByLease,
    earlierProgress: { restored, expired, refused: progress.checkpoint.refused },
    nowMs: () => clock.wallMs(),
    onCopied: async (copied) => {
      signal.throwIfAborted();
      const done = copied.restored + copied.expired + blockedByLease.size + keys.leftOut.leasedKeys;
      progress.update({ keys: copied.restored, expiredKeys: copied.expired, done });
      if (progress.isSaveDue)
        await progress.save({ held: [...blockedByLease], refused: copied.refused });
    },
  });
  progress.update({ leasedKeys: keys.leftOut.leasedKeys });
  await progress.save({ held: [...blockedByLease], refused });
}

/** Whether the cluster's revision was below that of the backup when the copy began. */
function isBehindBackup({ base, undo }: RestoreCheckpoint, restoreRevision: Revision): boolean {
  return (base ?? undo?.revision ?? 0) < restoreRevision;
}

async function orderWarnings(
  { cluster, progress }: RestoreOptions,
  scratch: ScratchStore,
  restoreRevision: Revision,
  { namespace }: KeySelection,
): Promise<readonly string[]> {
  const isBehind = isBehindBackup(progress.checkpoint, restoreRevision);
  if (!isBehind && !cluster.hasResetCreation) return [];
  const affected = new Set([
    ...(await orderedByCreation(cluster, scratch.definitionKinds, namespace)),
    ...(await orderedByCreation(definitionsIn(scratch), scratch.definitionKinds, namespace)),
  ]);
  return lostOrderWarnings([...affected], isBehind ? 'revision' : 'level');
}

/** Fails the restore if the cluster has refused any of its writes. */
function expectNoneRefused(progress: RestoreProgress, warnings: readonly string[]): void {
  const { refused, state } = progress.checkpoint;
  if (refused === undefined) return;
  // The first refused key is stored separately, as `changedKey`. The gateway adds it to the error
  // message only for users who may see that key.
  progress.update({
    changedKey: refused.first,
    warnings: warningsOf(progress.checkpoint).concat(warnings),
  });
  throw new BackupError(
    'REFUSED',
    `${refused.message}. Everything was restored except ${refused.count} of ${state.keys + refused.count} writes`,
    refused.remedy,
  );
}

async function compareWithCluster(
  { cluster: target, progress, scratch: { clock }, signal }: RestoreOptions,
  scratch: ScratchStore,
  restoreRevision: Revision,
  range: KeySelection,
): Promise<void> {
  const { keys, expiredKeys } = progress.checkpoint.state;
  const blockedByLease = new Set(progress.checkpoint.held);
  progress.beginPhase('comparing', keys + expiredKeys + blockedByLease.size);
  const { differing, example } = await compareKeys(new LiveKeys(scratch, restoreRevision, range), {
    target,
    blockedByLease,
    nowMs: () => clock.wallMs(),
    onCompared: (done) => {
      signal.throwIfAborted();
      progress.update({ done });
    },
  });
  if (example === undefined) return;
  const key = Buffer.from(example.key).toString();
  progress.update({ changedKey: { namespace: example.namespace, key } });
  throw new BackupError(
    'CHANGED',
    `${differing} of ${keys} restored keys differ from the backup: clients wrote to them during the restore`,
    'If these writes are not wanted, stop the clients, and restore again with `replace`.',
  );
}
