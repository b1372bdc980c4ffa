/**
 * Checks whether an archived entry belongs to this cluster's log. An entry's `chain` is a running
 * hash, so equal values at one index mean that the logs are equal up to that index.
 */
import { logIndex, type LogPosition, nextChain } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import type { LogTailOptions } from './log-tail.ts';

/**
 * `unknown` means that the members have already compacted the entry out of their logs, or that the
 * archived entry is unreadable.
 */
export type Ancestry = 'own' | 'foreign' | 'unknown';

export interface OwnLogOptions extends Pick<LogTailOptions, 'pulls' | 'latestMark' | 'timers'> {
  /**
   * Returns a commit index that covers every entry committed before the call, or undefined if no
   * leader confirms one.
   */
  readonly fetchConfirmedCommitIndex: () => Promise<number | undefined>;
}

/** `chain` is undefined if the entry cannot be read. */
export type ArchivedEntry = Pick<LogPosition, 'index'> & Partial<Pick<LogPosition, 'chain'>>;

const ROUNDS_MAX = 20;
const PAUSE_MS = 250;

/**
 * Repeats the comparison until a member's log or a confirmed commit index decides it. Throws
 * `BackupError` NO_SOURCE if the cluster does not answer.
 */
export async function ancestryOf(entry: ArchivedEntry, options: OwnLogOptions): Promise<Ancestry> {
  // Index 0 is the position before the first entry, which all logs share.
  if (entry.index === 0) return 'own';
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const found = await compare(entry, options);
    if (found !== undefined) return found;
    // An entry beyond the commit index cannot be from this cluster. The index must be a confirmed
    // one: the index in a mark may be too low, if it comes from a deposed or newly elected leader.
    const committed = await options.fetchConfirmedCommitIndex();
    if (committed !== undefined && committed < entry.index) return 'foreign';
    await new Promise<void>((resolve) => void options.timers.after(PAUSE_MS, resolve));
  }
  throw new BackupError(
    'NO_SOURCE',
    'the cluster does not answer, so its log cannot be compared with the archive',
    'Wait until the cluster is healthy: check with `kvstore status`. Backups resume automatically.',
  );
}

/**
 * Compares the archived entry with the members' logs. Returns undefined if no responding member has
 * committed an entry at that index.
 */
async function compare(
  { index, chain }: ArchivedEntry,
  { pulls, latestMark }: OwnLogOptions,
): Promise<Ancestry | undefined> {
  const verdict = (isEqual: boolean): Ancestry => {
    if (chain === undefined) return 'unknown';
    return isEqual ? 'own' : 'foreign';
  };
  let isCompactedAway = false;
  for (const node of pulls.nodes) {
    // A size limit of 1 byte still returns one entry.
    const reply = await pulls.pull(node, index, 1);
    if (reply === undefined) continue;
    const [memberEntry] = reply.entries;
    if (memberEntry?.index === index) return verdict(memberEntry.chain === chain);
    // If this member's log begins right after the archived entry, the archived chain can still be
    // checked:
    //   - If the leader's latest mark is at the archived index, compare with the mark's chain.
    //   - Otherwise, extend the archived chain by the member's first entry. The result must equal
    //     that entry's chain.
    if (reply.firstIndex === index + 1 && chain !== undefined) {
      const mark = latestMark();
      if (mark?.commitIndex === index) return verdict(mark.chain === chain);
      const next = (await pulls.pull(node, logIndex(index + 1), 1))?.entries[0];
      if (next?.index !== index + 1) continue;
      return verdict(nextChain(chain, next.index, next.term, next.kind, next.body) === next.chain);
    }
    isCompactedAway ||= reply.firstIndex > index;
  }
  return isCompactedAway ? 'unknown' : undefined;
}
