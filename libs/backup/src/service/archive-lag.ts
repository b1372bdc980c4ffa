/**
 * Measures the archive's lag: the age of the oldest committed entry that is not archived yet. The
 * leader announces its commit index periodically. If the announcements stop arriving, the backup
 * service cannot know what is committed, so the whole time since the last announcement counts as
 * lag.
 */
import type { CommitAnnouncement } from '@kvstore/contract';
import type { LogIndex } from '@kvstore/std';

interface SeenCommit {
  readonly committed: number;
  readonly atMs: number;
}

/**
 * Maximum number of tracked announcements. Beyond it the lag is slightly underreported, until the
 * archive has caught up.
 */
const SEEN_COMMITS_MAX = 1_000;
/**
 * The time without announcements counts as lag once it exceeds this limit, which is longer than an
 * election. An idle leader sends announcements less often, so the pause that it announces
 * (`restMs`) is added to the limit.
 */
const SILENCE_MS_MAX = 10_000;

export class ArchiveLag {
  /**
   * The commit indexes that the archive has yet to reach, oldest first, each with the time when it
   * was first seen.
   */
  readonly #seenCommits: SeenCommit[] = [];
  #archivedIndex = 0;
  #commitIndex = 0;
  #announcement: CommitAnnouncement | undefined;
  #lastAnnouncementAtMs: number;

  constructor(nowMs: number) {
    this.#lastAnnouncementAtMs = nowMs;
  }

  /**
   * Records the leader's latest announcement. The caller may pass the same announcement again,
   * which must not count as a new arrival.
   */
  recordAnnouncement(announcement: CommitAnnouncement, nowMs: number): void {
    if (announcement === this.#announcement) return;
    this.#announcement = announcement;
    this.#lastAnnouncementAtMs = nowMs;
    const { commitIndex: committed } = announcement;
    if (committed === this.#commitIndex) return;
    // If the commit index has gone back, the recorded indexes no longer apply.
    if (committed < this.#commitIndex) this.#seenCommits.length = 0;
    this.#commitIndex = committed;
    if (committed > this.#archivedIndex && this.#seenCommits.length < SEEN_COMMITS_MAX) {
      this.#seenCommits.push({ committed, atMs: nowMs });
    }
  }

  /**
   * Records the last archived entry. `last` decreases if the archive has lost its end, or another
   * history has begun.
   */
  recordArchived(last: LogIndex, nowMs: number): void {
    this.#archivedIndex = last;
    while (this.#seenCommits[0] !== undefined && this.#seenCommits[0].committed <= last)
      this.#seenCommits.shift();
    // The archive can lag with no commit on record, if `last` has decreased or the list was full.
    // Measure that lag from now.
    if (this.#seenCommits.length === 0 && this.lagEntries > 0) {
      this.#seenCommits.push({ committed: this.#commitIndex, atMs: nowMs });
    }
  }

  get lagEntries(): number {
    return Math.max(0, this.#commitIndex - this.#archivedIndex);
  }

  lagMs(nowMs: number): number {
    const oldestAgeMs = this.lagEntries === 0 ? 0 : nowMs - (this.#seenCommits[0]?.atMs ?? nowMs);
    const silentMs = nowMs - this.#lastAnnouncementAtMs;
    const isSilent = silentMs > SILENCE_MS_MAX + (this.#announcement?.restMs ?? 0);
    return isSilent ? Math.max(oldestAgeMs, silentMs) : oldestAgeMs;
  }
}
