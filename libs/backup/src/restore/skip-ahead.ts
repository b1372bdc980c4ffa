/**
 * Moves the target cluster's revisions and ids ahead, before a restore writes its keys.
 *
 * Clients may remember revisions and lease ids of the old cluster, of which the backup was made. If
 * the target issued those numbers again, a watch that resumes at a remembered revision would miss
 * writes, and a client could use another client's lease. So both counters jump ahead, with two
 * exceptions:
 *   - A partial restore into a cluster in use keeps its revisions, and the past versions of its
 *     keys. The restore warns if the old cluster's revision was higher.
 *   - Ids do not jump if the backup comes from the target cluster's own history.
 */
import { randomInt } from 'node:crypto';
import { idBaseAfter } from '@kvstore/state-machine';
import { revision, type Revision } from '@kvstore/std';
import { firstRevisionAfter } from './first-revision.ts';
import type { LastIssued } from './last-issued.ts';
import type { RestoreProgress } from './restore-progress.ts';
import type { RestoreTarget } from './restore-target.ts';

/** `skipAhead` raises a counter to at least the given value, so this value changes nothing. */
const NO_SKIP = 0;

/**
 * `issuedByOldCluster` has the last revision and id that the old cluster issued. It is undefined if
 * the backup comes from the target cluster's own history.
 */
export async function skipAhead(
  cluster: RestoreTarget,
  progress: RestoreProgress,
  skipsRevisions: boolean,
  issuedByOldCluster: LastIssued | undefined,
): Promise<void> {
  const current = await cluster.revision();
  const oldClusterRevision = issuedByOldCluster?.revision ?? current;
  // A resumed restore must use the value that its first attempt has saved.
  const { base = skipsRevisions ? firstRevisionAfter(Math.max(oldClusterRevision, current)) : 0 } =
    progress.checkpoint;
  await progress.save({ base });
  // The jump drops the history, so sinks and mirrors could not continue.
  if (progress.checkpoint.request.namespace === undefined) {
    await cluster.detachMirrors();
    await cluster.pauseDefinitions();
  }
  const idBase = issuedByOldCluster ? idBaseAfter(issuedByOldCluster.lastId, randomInt) : NO_SKIP;
  if (base !== NO_SKIP || idBase !== NO_SKIP) await cluster.skipAhead(revision(base), idBase);
  const reached = await cluster.revision();
  if (reached < oldClusterRevision) {
    const { warnings = [] } = progress.checkpoint.state;
    progress.update({ warnings: [...warnings, revisionWarning(reached, oldClusterRevision)] });
  }
  await progress.save({ hasSkipped: true });
}

function revisionWarning(current: Revision, oldClusterRevision: Revision): string {
  return `This cluster is in use, so it keeps its revisions: it is at ${current}, and the old cluster had reached ${oldClusterRevision}. Restart the clients that remember a revision of the old cluster, or their watches will miss writes.`;
}
