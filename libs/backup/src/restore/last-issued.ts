/**
 * Estimates the highest revision and the highest id (such as a lease id) that the old cluster
 * issued, even after the restored point. The restored cluster must not reuse them. The same scan
 * finds out whether the old cluster needed credentials in the end (`source-protection.ts`).
 *
 * A restore adds a safety margin to the revision, which covers ordinary writes, so they are not
 * counted here. But the old cluster's revision may also have jumped ahead, for example in a
 * failover or an earlier restore. The records of later backups reveal most jumps, and the archived
 * log reveals the rest.
 *
 * Invariant: an unreadable log after the restored point never fails a restore. The damage may be
 * why that point was chosen. Only a temporary failure, such as a destination that does not answer,
 * is passed on.
 */
import { decodeBatch, decodeEntryBody } from '@kvstore/contract';
import { type Command, FeatureLevelError, type StateMachine } from '@kvstore/state-machine';
import { logIndex, type LogIndex, revision, type Revision } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import type { BackupRecord, Protection } from '../repository/backup-record.ts';
import { entriesSince } from '../scratch/entries-since.ts';
import type { SourceCluster } from './restore-source.ts';
import { protectionAfter } from './source-protection.ts';

export interface LastIssued {
  readonly revision: Revision;
  readonly lastId: number;
  readonly protection: Protection;
}

/**
 * The scan gives up after this many unreadable pieces (files) of the log. Each failure costs a new
 * listing, and with a wrong key every piece would fail.
 */
const FAILURES_MAX = 16;

/**
 * `machine` holds the restored state, which was built from `backup`. Rejects if the destination
 * does not answer.
 */
export async function findLastIssued(
  source: SourceCluster,
  backup: BackupRecord,
  machine: StateMachine,
  signal: AbortSignal,
): Promise<LastIssued> {
  const highestRecorded = source.backups.reduce((last, each) => Math.max(last, each.revision), 0);
  // A backup records only the revision of its last write. If that was 500, and a jump followed, all
  // backups until the next write say 500, whether made before or after the jump. So the scan starts
  // at the newest backup that says less. `source.backups` is sorted newest first.
  const earlier = source.backups.find((each) => each.revision < highestRecorded);
  // Only the log has the changes of the access rules since the last backup that records them.
  const recorded = source.backups.find((each) => each.protection !== undefined);
  const knownIndex = Math.min(earlier?.position.index ?? 0, recorded?.position.index ?? 0);
  const afterIndex = logIndex(Math.max(machine.appliedIndex, knownIndex));
  let protection = recorded?.protection ?? { rulesRevision: 0, needsCredentials: false };
  let highest = Math.max(highestRecorded, machine.revision);
  let { lastId } = machine;
  for await (const commands of readableCommands(source, backup, afterIndex)) {
    signal.throwIfAborted();
    for (const command of commands) {
      highest = Math.max(highest, revisionSkippedTo(command));
      lastId = Math.max(lastId, idSkippedTo(command));
      protection = protectionAfter(protection, command);
    }
  }
  return { revision: revision(highest), lastId, protection };
}

/** Returns 0 for a command that skips no revisions. */
function revisionSkippedTo(command: Command): number {
  if (command.kind === 'skip-ahead') return command.revision;
  if (command.kind === 'advance-revision') return command.to;
  return mirrorBaseOf(command);
}

/** Returns 0 for a command that skips no ids. */
function idSkippedTo(command: Command): number {
  return command.kind === 'skip-ahead' ? command.idBase : mirrorBaseOf(command);
}

/**
 * Two mirror actions move both revisions and ids above a `base`: 'follow' when the store becomes a
 * mirror, and 'advance' in a failover or an import from etcd. Returns 0 for any other command.
 */
function mirrorBaseOf(command: Command): number {
  return command.kind === 'mirror-control' && 'base' in command.action ? command.action.base : 0;
}

/** Yields the commands of each entry after `afterIndex`, and skips gaps and damaged pieces. */
async function* readableCommands(
  { repository }: SourceCluster,
  backup: BackupRecord,
  afterIndex: LogIndex,
): AsyncGenerator<readonly Command[], void, undefined> {
  let index = afterIndex;
  for (let failures = 0; failures < FAILURES_MAX; failures++) {
    try {
      // `entriesSince` reads the log after a backup, so pass it one that seems to end at `index`.
      const position = { ...backup.position, index };
      for await (const entry of entriesSince(repository, { ...backup, position })) {
        yield decodeEntryBody(entry.body).batches.flatMap((batch) => decodeBatch(batch).commands);
        ({ index } = entry);
      }
      return;
    } catch (error) {
      // This build cannot decode the entry, because the old cluster was upgraded to a newer version
      // after the restored point. End the scan here.
      if (error instanceof FeatureLevelError) return;
      if (!(error instanceof BackupError) || error.retryable) throw error;
      // `index` is the last entry that was read. Continue with the first piece that begins after
      // the unreadable entry.
      const unreadableIndex = index + 1;
      const [nextPiece] = await repository.log.list(unreadableIndex + 1);
      if (nextPiece === undefined) return;
      index = logIndex(nextPiece.first - 1);
    }
  }
}
