/**
 * Detects a disk that was rolled back: a member's directory that was restored from an older copy.
 * Like an empty disk (`founding.ts`) it has forgotten the votes and acknowledgements given since,
 * but it does not look empty.
 *
 * Each start of a member has an id, called its start mark (`StartRecord`). A mark has a number
 * `at`, which increases with each start on the same disk, and a `token`, which distinguishes starts
 * with the same number.
 *
 * Before taking part in Raft, the member announces its new and its previous mark to the others,
 * which store the new one durably. If another member remembers a start after that previous one, the
 * disk has forgotten it, and is an older copy.
 *
 * Invariants
 *   1. A start in which the disk took part in Raft was announced to at least half of the other
 *      voters.
 *   2. One mark identifies one start that took part. A start that did not get that far is announced
 *      under the same mark next time.
 *   3. A long-running process renews its mark periodically, so a copy made while it ran is
 *      detected too.
 */
import type { DiskStart, OwnStart, StartRecord } from '@kvstore/contract';
import type { NodeId } from '@kvstore/std';

/**
 * Persists the start marks alongside the log. Calls are executed in order, and resolve when they
 * are durable.
 */
export interface StartStore {
  /** The marks that this disk announces for the current start. */
  readonly ownStart: OwnStart;
  /** Whether evidence other than start marks shows that this disk has lost acknowledged log entries. */
  readonly hasLostEntries: boolean;
  /** The last start that a member has announced. */
  lastStartOf(node: NodeId): StartRecord | undefined;
  recordStartOf(node: NodeId, mark: StartRecord): Promise<void>;
  /** Gives this disk a mark later than the given one. Called before an older copy is repaired. */
  advanceMarkPast(mark: StartRecord): Promise<void>;
  /**
   * Records that this start is about to take part in Raft. The next start gets a new mark, and
   * `hasLostEntries` is cleared.
   */
  recordParticipation(): Promise<void>;
  /** Renews the mark of a running member. */
  advanceMark(): Promise<void>;
  /** Sets `hasLostEntries`. */
  recordLostEntries(): Promise<void>;
  close(): Promise<void>;
}

/**
 * Handles another member's start announcement. If its disk has forgotten a start, returns that
 * start's mark. Otherwise records the announced start. The check is skipped if the member has
 * already recognised its disk as an older copy (`isRepaired`).
 */
export async function checkAndRecordStart(
  starts: StartStore,
  start: DiskStart,
): Promise<StartRecord | undefined> {
  const known = starts.lastStartOf(start.node);
  if (known !== undefined && !start.isRepaired && isForgotten(known, start)) return known;
  if (known === undefined || !isSame(known, start.mark)) {
    await starts.recordStartOf(start.node, start.mark);
  }
  return undefined;
}

/**
 * Whether the announcing disk has forgotten the start `known`, which is the last one that this
 * member has recorded for it. `mark` is the disk's current start, and `after` is its previous
 * start.
 */
function isForgotten(known: StartRecord, { mark, after }: OwnStart): boolean {
  if (isSame(known, mark)) return false;
  // There is no previous mark if the disk last ran an earlier release, which did not use marks.
  if (after === undefined) return known.at >= mark.at;
  // For example, a disk announces start 9, and says that its previous start was 5.
  //   - `known` is 5: the two agree.
  //   - `known` is 3: this member has only missed an announcement.
  //   - `known` is 7, or a 5 with another token: the disk has forgotten that start.
  return !isSame(known, after) && known.at >= after.at;
}

function isSame(one: StartRecord, other: StartRecord): boolean {
  return one.at === other.at && one.token === other.token;
}
