/**
 * Prepares the target cluster for the keys of a restore, and removes existing keys if asked to.
 *
 * Clients may remember revisions and lease ids of the old cluster, of which the backup was made. If
 * the target issued those numbers again, a watch that resumes at a remembered revision would miss
 * writes, and a client could use another client's lease. So both counters jump ahead, with two
 * exceptions:
 *   - A partial restore into a cluster in use keeps its revisions, and the past versions of its
 *     keys. The restore warns if the old cluster's revision was higher.
 *   - Ids do not jump if the backup comes from the target cluster's own history.
 *
 * Invariant: all checks that can refuse a restore run before `prepareClusterForKeys`, whose first
 * step already changes the cluster.
 */
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { idBaseAfter } from '@kvstore/state-machine';
import { revision, type Revision } from '@kvstore/std';
import type { KeySelection } from '../scratch/live-keys.ts';
import { firstRevisionAfter } from './first-revision.ts';
import type { LastIssued } from './last-issued.ts';
import type { RestoreProgress } from './restore-progress.ts';
import type { RestoreTarget } from './restore-target.ts';

export interface PrepareOptions {
  readonly cluster: RestoreTarget;
  /** The id of the target cluster's current history, which is the series of its own backups. */
  readonly clusterId: string;
  readonly progress: RestoreProgress;
}

/** `skipAhead` raises a counter to at least the given value, so this value changes nothing. */
const NO_SKIP = 0;
const EMPTYING_TRIES_MAX = 5;
const EMPTYING_PAUSE_MS = 500;
const IDS_WARNING =
  'This cluster has processes of an older version, so it may reuse lease ids of the old cluster. Finish the upgrade before you let clients in, or restart the clients that held leases or locks there.';

/**
 * Saves a checkpoint, removes the existing keys if the request says `replace`, and then skips
 * revisions and ids.
 *
 * `issuedByOldCluster` has the last revision and id that the old cluster issued. It is undefined if
 * the backup comes from the target cluster's own history.
 */
export async function prepareClusterForKeys(
  options: PrepareOptions,
  range: KeySelection,
  issuedByOldCluster: LastIssued | undefined,
): Promise<void> {
  const { cluster, clusterId, progress } = options;
  const isFullRestore = range.namespace === undefined;
  const current = await cluster.revision();
  const oldClusterRevision = issuedByOldCluster?.revision ?? current;
  const skipsRevisions = isFullRestore || (await cluster.isNew());
  const firstRevision = skipsRevisions
    ? firstRevisionAfter(Math.max(oldClusterRevision, current))
    : undefined;
  // A resumed restore must use the values that its first attempt has saved in the checkpoint.
  const {
    base: jumpTo = firstRevision,
    // The cluster's state before this restore, so that an operator can go back to it.
    undo = { history: clusterId, revision: current },
  } = progress.checkpoint;
  await progress.save({ isChanging: true, undo, base: jumpTo });
  // Detach and pause first. Otherwise sinks and mirrors would get the removal of every key, and
  // none of the restored ones.
  if (isFullRestore) {
    await cluster.detachMirrors();
    await cluster.pauseDefinitions();
  }
  await removeKeys(options, range);

  const warnings: string[] = [];
  const skipsIds = issuedByOldCluster !== undefined;
  if (skipsIds || jumpTo !== undefined) {
    const idBase = skipsIds ? idBaseAfter(issuedByOldCluster.lastId, randomInt) : NO_SKIP;
    const hasSkipped = await cluster.skipAhead(revision(jumpTo ?? NO_SKIP), idBase);
    if (!hasSkipped) {
      // The cluster's feature level is too low. Revisions have a fallback, but ids have none.
      if (jumpTo !== undefined) await advanceWhenEmpty(options, range, revision(jumpTo));
      if (skipsIds) warnings.push(IDS_WARNING);
    }
  }
  const reached = await cluster.revision();
  if (reached < oldClusterRevision) warnings.push(revisionWarning(reached, oldClusterRevision));
  progress.update({ warnings: [...(progress.checkpoint.state.warnings ?? []), ...warnings] });
  await progress.save({ isEmptied: true });
}

async function removeKeys(
  { cluster, progress }: PrepareOptions,
  range: KeySelection,
): Promise<void> {
  if (!progress.checkpoint.request.replace) return;
  progress.beginPhase('removing', await cluster.count(range));
  // Keys that belong to live leases are not removed. `keptKeys` is their number.
  const keptKeys = await cluster.remove(range, (keys) =>
    progress.update({ done: progress.checkpoint.state.done + keys }),
  );
  progress.update({ keptKeys });
}

/**
 * Fallback for clusters below feature level 18, which can advance their revision only while they
 * are empty. If clients keep writing, this gives up and the revision is not advanced.
 */
async function advanceWhenEmpty(
  options: PrepareOptions,
  range: KeySelection,
  to: Revision,
): Promise<void> {
  for (let tries = 1; tries < EMPTYING_TRIES_MAX; tries++) {
    if (await options.cluster.advanceRevision(to)) return;
    // The cluster is not empty: a client has written meanwhile, or a key has just expired and is
    // not removed yet. The first retry is immediate, and later ones pause.
    if (tries > 1) await sleep(EMPTYING_PAUSE_MS);
    await removeKeys(options, range);
  }
  await options.cluster.advanceRevision(to);
}

function revisionWarning(current: Revision, oldClusterRevision: Revision): string {
  return `This cluster is in use, so it keeps its revisions: it is at ${current}, and the old cluster had reached ${oldClusterRevision}. Restart the clients that remember a revision of the old cluster, or their watches will miss writes.`;
}
