/**
 * Implements `kvstore recover`, which makes a new single-node cluster from the data of one
 * surviving node. The new cluster is built from copies, next to the old data. A run with `--yes`
 * then moves the result into place. A run without `--yes` does the same build and discards it, so
 * its preview reports exactly what a confirmed run would do.
 *
 * The result has the layout of a standalone node, or with `isMember`, that of a cluster's member.
 */
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { RECOVERED_FOLDER, STANDALONE_FOLDER } from '@kvstore/config';
import { NodeDisk, openSegmentedLog } from '@kvstore/disk';
import type { Keyring } from '@kvstore/encryption';
import { APPLY_FEATURES } from '@kvstore/features/apply';
import { StartError, systemClock, systemTimers } from '@kvstore/lifecycle';
import { lastConfigurationOf, type LogStore } from '@kvstore/sequencer';
import { acquireDirectoryLock } from '@kvstore/sqlite';
import { LEVEL_FLOOR, StateMachine } from '@kvstore/state-machine';
import { composeCommand, isComposeMember, memberFlagRequiredError } from './compose-advice.ts';
import { withCopiedStore } from './copied-store.ts';
import { explainError } from './failure.ts';
import { createSingleNodeCluster, splitIdentity } from './new-cluster.ts';
import { copyLog, copyStorage, copyOwnership } from './private-copy.ts';
import { finishRecovery, type Move, putInPlace, BUILD_FOLDER } from './put-in-place.ts';
import type { RecoverOptions } from './recover-options.ts';
import {
  doneText,
  flagsOf,
  type RecoveryFindings,
  findingsText,
  interruptedText,
} from './report.ts';
import { applyRemainingLog, raiseToFloor, skipLostRevisions } from './rest-of-log.ts';
import { findSurvivor, lockedFolders, type Survivor } from './survivor.ts';

/**
 * Resolves with the text to print. `move` replaces the function that renames files and folders.
 * Rejects with `StartError` or `DiskError`. The existing files are untouched until the final move,
 * which a later run completes if it is interrupted.
 */
export async function recover(options: RecoverOptions, move?: Move): Promise<string> {
  const { dataDir, from, isMember, isConfirmed } = options;
  const releaseLocks = lockAll(dataDir);
  try {
    // An earlier run was interrupted after building the new data. Only moving it into place
    // remains.
    if (existsSync(join(dataDir, RECOVERED_FOLDER))) {
      return isConfirmed
        ? doneText(dataDir, await finishRecovery(dataDir, move))
        : interruptedText(dataDir);
    }
    const survivor = await findSurvivor(dataDir, from);
    const needsMemberFlag = options.isInCompose === true && isComposeMember(survivor);
    if (isConfirmed && needsMemberFlag && !isMember) {
      throw memberFlagRequiredError(composeCommand(survivor.node, flagsOf(options)));
    }
    const buildDir = join(dataDir, BUILD_FOLDER);
    rmSync(buildDir, { recursive: true, force: true });
    try {
      const findings = await build(buildDir, survivor, options);
      if (!isConfirmed) return findingsText(options, findings);
      const { cluster, node } = survivor;
      // A cluster member keeps one `identity.json` for consensus and another for storage.
      if (isMember) await splitIdentity(buildDir);
      copyOwnership(join(dataDir, survivor.folder), buildDir);
      const folder = isMember ? node : STANDALONE_FOLDER;
      const note = { cluster, node, cluster_id: findings.newClusterId, folder };
      const report = findingsText(options, findings);
      const completedNote = await putInPlace(dataDir, note, move);
      return report + doneText(dataDir, completedNote);
    } finally {
      rmSync(buildDir, { recursive: true, force: true });
    }
  } catch (error) {
    throw explainError(error, dataDir);
  } finally {
    releaseLocks();
  }
}

/**
 * Builds the new data directory in `buildDir`: copies the survivor's storage and log, applies the rest
 * of the log to the storage, and founds a new cluster at the resulting position.
 */
async function build(
  buildDir: string,
  survivor: Survivor,
  { dataDir, withoutLog, isOlderCopy, keyring }: RecoverOptions,
): Promise<RecoveryFindings> {
  const { folder, cluster, node, founders } = survivor;
  const survivorDir = join(dataDir, folder);
  const label = `${cluster}/g0/${node}`;
  let log: LogStore | undefined;
  try {
    mkdirSync(buildDir, { mode: 0o700 });
    copyStorage(survivorDir, buildDir);
    if (survivor.hasLog && !withoutLog) {
      log = await openCopiedLog(survivorDir, buildDir, folder, label, keyring);
    }
    const findings = await withCopiedStore(
      { root: buildDir, label, folder: survivorDir, keyring },
      async (store) => {
        const machine = new StateMachine(store, APPLY_FEATURES);
        const beforeReplay = { revision: machine.revision, logTime: machine.logTime };
        // Replay the entries that the storage had not applied yet, if there is a log.
        const replay = log && (await applyRemainingLog(log, store, machine));
        if (store.applied.index === 0) throw neverServedError(survivorDir);
        const afterReplay = { revision: machine.revision, logTime: machine.logTime };
        const voters = log === undefined ? founders : votersOf(log, survivor);
        const otherVoters = voters.filter((other) => other !== node).toSorted();
        // The voters are known for certain only if the data directory records `founders`, the nodes
        // that founded the cluster.
        const wasOnlyVoter = otherVoters.length === 0 && founders.length > 0;
        const hasAllWrites = !isOlderCopy && replay !== undefined && wasOnlyVoter;
        // Skip revisions and ids that the lost writes may have used, because clients may still hold
        // them.
        const { featureLevel: levelBefore } = machine;
        if (!hasAllWrites) skipLostRevisions(store, machine);
        else if (levelBefore < LEVEL_FLOOR) raiseToFloor(store, machine);
        const { applied: position } = store;
        return {
          survivor,
          beforeReplay,
          replay,
          ...afterReplay,
          position,
          otherVoters,
          hasAllWrites,
          featureLevel: { before: levelBefore, after: machine.featureLevel },
        };
      },
    );
    await log?.close();
    // Remove the copy of the old log, which was needed only for the replay.
    rmSync(join(buildDir, folder), { recursive: true, force: true });
    const { position, logTime, replay } = findings;
    const end = { position, logTime, epoch: replay?.epoch ?? 0 };
    const newClusterId = await createSingleNodeCluster(buildDir, survivor, end, keyring);
    for (const directory of ['storage/g0/segments', 'storage/g0', 'storage', 'consensus', '']) {
      await new NodeDisk(buildDir).syncDirectory(directory);
    }
    return { ...findings, newClusterId };
  } catch (error) {
    throw explainError(error, survivorDir);
  } finally {
    await log?.close();
  }
}

/**
 * Copies the node's log into `buildDir`, and opens the copy. The copy keeps the original's relative
 * path, so that users recognize the path in errors.
 */
async function openCopiedLog(
  survivorDir: string,
  buildDir: string,
  folder: string,
  label: string,
  keyring: Keyring | undefined,
): Promise<LogStore> {
  copyLog(join(survivorDir, 'consensus/g0/log'), join(buildDir, folder, 'consensus/g0/log'));
  return openSegmentedLog({
    disk: new NodeDisk(buildDir),
    directory: `${folder}/consensus/g0/log`,
    label,
    clock: systemClock,
    timers: systemTimers,
    mustExist: true,
    keyring,
  });
}

function votersOf({ recovered }: LogStore, { founders }: Survivor): readonly string[] {
  const { voters, outgoing } = lastConfigurationOf(recovered, founders);
  return [...new Set([...voters, ...outgoing])];
}

function neverServedError(survivorDir: string): StartError {
  return new StartError(
    'DATA_DIR_DAMAGED',
    `${survivorDir} contains no log entries: this node never served`,
    'Use the data of another node.',
  );
}

function lockAll(dataDir: string): () => void {
  const locks: { release(): void }[] = [];
  const releaseLocks = (): void => locks.forEach((lock) => lock.release());
  try {
    for (const folder of lockedFolders(dataDir)) locks.push(acquireDirectoryLock(folder));
    return releaseLocks;
  } catch (error) {
    releaseLocks();
    throw explainError(error, dataDir);
  }
}
