/**
 * A follower's side of AppendEntries (thesis 3.5, figure 3.1): appends the leader's entries, or
 * reports the last index at which the two logs may still agree. The request must be well formed and
 * of the current term. Its chains and configuration entries are checked here: a request that is
 * inconsistent in itself is `corrupt`.
 *
 * Entries at or below the base of this log are compacted away, and cannot be compared. But they are
 * committed, so they are known to equal the leader's.
 *
 * The log is truncated only at a conflict: an entry whose term differs from the leader's. Otherwise
 * all entries stay, even those beyond the end of the request. The request may have been delayed,
 * and this follower may have acknowledged those entries meanwhile.
 *
 * Replicas have diverged if the two logs have different chains at an equal index and term, or if
 * they conflict at a committed entry. Divergence fails an assertion instead of producing a
 * response.
 */
import { assert, logIndex, nextChain, type LogIndex, type LogPosition } from '@kvstore/std';
import { positionOf, type Entry } from '../entry.ts';
import type { AppendRequest, AppendResponse } from '../message.ts';
import type { RaftLog } from './raft-log.ts';

type Rejected = Extract<AppendResponse['result'], { kind: 'rejected' }>;

export type AppendOutcome =
  /** The log equals the leader's up to `matchIndex`. It may not be durable yet. */
  | { readonly kind: 'matched'; readonly matchIndex: LogIndex }
  | Rejected
  /**
   * An entry's chain does not follow from the previous entry's, or a configuration entry cannot be
   * decoded. The log is unchanged.
   */
  | { readonly kind: 'corrupt' };

export function appendEntries(log: RaftLog, request: AppendRequest): AppendOutcome {
  if (!chainsContinue(request)) return { kind: 'corrupt' };
  if (!request.entries.every((entry) => log.canDecode(entry))) return { kind: 'corrupt' };
  const { previousIndex, previousTerm, previousChain } = request;
  let previous: LogPosition = { index: previousIndex, term: previousTerm, chain: previousChain };
  let { entries } = request;
  const base = log.base.position;
  // If the request begins below the base, skip its entries up to the base, which are known to
  // match. Otherwise the entry before the request must be in this log, with the same term.
  if (previousIndex < base.index) {
    const compactedCount = base.index - previousIndex;
    if (entries.length < compactedCount)
      return { kind: 'matched', matchIndex: lastIndexOf(request) };
    assertSameChain(log, entries[compactedCount - 1] as Entry);
    previous = base;
    entries = entries.slice(compactedCount);
  } else {
    if (log.termAt(previousIndex) !== previousTerm) return reject(log, request);
    assertSameChain(log, previous);
  }
  for (const entry of entries) {
    if (log.termAt(entry.index) === entry.term) {
      assertSameChain(log, entry);
    } else {
      // `previous` may be a whole entry. Copy only its position, so that the log does not keep its
      // body in memory.
      if (log.last.index > previous.index) log.truncate(positionOf(previous));
      log.append(entry);
    }
    previous = entry;
  }
  // `previous` is now the end of the request. Later entries of this log may differ from the
  // leader's, so they are not committed.
  log.commitTo(logIndex(Math.min(request.commitIndex, previous.index)));
  return { kind: 'matched', matchIndex: previous.index };
}

function lastIndexOf({ previousIndex, entries }: AppendRequest): LogIndex {
  return logIndex(previousIndex + entries.length);
}

/**
 * Rejects the request, with a hint at the last entry that may still match. Up to `previousIndex`
 * the leader has no term above `previousTerm`, so the hint skips all local entries with a higher
 * term.
 */
function reject(log: RaftLog, request: AppendRequest): Rejected {
  const { previousIndex, previousTerm } = request;
  assert(previousIndex > log.commitIndex, 'a committed entry differs from the leader’s');
  const hintIndex = log.lastIndexWithTermAtMost(previousIndex, previousTerm);
  const hintTerm = log.termAt(hintIndex);
  assert(hintTerm !== undefined, 'the hint must not be above the last entry');
  return { kind: 'rejected', rejectedIndex: previousIndex, hintIndex, hintTerm };
}

function chainsContinue(request: AppendRequest): boolean {
  let previous = request.previousChain;
  for (const { index, term, kind, body, chain } of request.entries) {
    if (nextChain(previous, index, term, kind, body) !== chain) return false;
    previous = chain;
  }
  return true;
}

function assertSameChain(log: RaftLog, theirs: LogPosition | Entry): void {
  const ours = log.chainAt(theirs.index);
  assert(
    ours === undefined || ours === theirs.chain,
    'entries with equal index and term must have equal chains',
  );
}
