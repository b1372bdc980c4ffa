/**
 * Checks whether an archived entry belongs to this cluster's log. The backup service needs to know
 * this before it continues an archive, or it could mix the entries of two different logs.
 *
 * An entry's `chain` is a running hash, so equal values at one index mean that the logs are equal
 * up to that index.
 */
import { logIndex, type LogPosition, nextChain } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import type { LogTailOptions } from './log-tail.ts';

/**
 * `unknown` means that the members have already compacted the entry out of their logs, or that the
 * archived entry is unreadable.
 */
export type Ancestry = 'own' | 'foreign' | 'unknown';

export interface OwnLogOptions extends Pick<
  LogTailOptions,
  'pulls' | 'latestAnnouncement' | 'timers'
> {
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
/** The size limit that pulls just one entry: the first is returned even if it exceeds the limit. */
const ONE_ENTRY_BYTES = 1;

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
    // one: the index in an announcement may be too low, if it comes from a deposed or newly elected
    // leader.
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
  { pulls, latestAnnouncement }: OwnLogOptions,
): Promise<Ancestry | undefined> {
  const verdict = (isEqual: boolean): Ancestry => {
    if (chain === undefined) return 'unknown';
    return isEqual ? 'own' : 'foreign';
  };
  let isCompactedAway = false;
  for (const node of pulls.nodes) {
    const reply = await pulls.pull(node, index, ONE_ENTRY_BYTES);
    if (reply === undefined) continue;
    const [memberEntry] = reply.entries;
    if (memberEntry?.index === index) return verdict(memberEntry.chain === chain);
    // The member lacks the entry. If its log begins right after it, there are two other checks.
    if (reply.firstIndex === index + 1 && chain !== undefined) {
      // If the archived entry is the last committed one, the leader's announcement has its chain.
      const announcement = latestAnnouncement();
      if (announcement?.commitIndex === index) return verdict(announcement.chain === chain);
      // Otherwise the member's first entry must continue the archived chain.
      const next = (await pulls.pull(node, logIndex(index + 1), ONE_ENTRY_BYTES))?.entries[0];
      if (next?.index !== index + 1) continue;
      return verdict(nextChain(chain, next.index, next.term, next.kind, next.body) === next.chain);
    }
    isCompactedAway ||= reply.firstIndex > index;
  }
  return isCompactedAway ? 'unknown' : undefined;
}
