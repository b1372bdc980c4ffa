/**
 * Tails the committed log from a given entry. Like a storage, it reads from the consensus process
 * of any member, and from the archive in JetStream for entries that the members have compacted
 * away.
 *
 * Invariant: entries come in order, without gaps, and each continues the hash chain of the one
 * before.
 */
import type { LogEntry, CommitAnnouncement } from '@kvstore/contract';
import type { ConsensusPulls, EntryArchive } from '@kvstore/replica';
import { logIndex, type LogIndex, type LogPosition, nextChain, type Timers } from '@kvstore/std';

/** No source has the next entry any more. A new snapshot is needed. */
export class LogGapError extends Error {
  override readonly name = 'LogGapError';
  readonly from: LogIndex;

  constructor(from: LogIndex) {
    super(`no process has entry ${from} of the log any more`);
    this.from = from;
  }
}

/** An entry does not continue what was read before: another cluster, or a damaged copy. */
export class LogChainError extends Error {
  override readonly name = 'LogChainError';
}

export interface LogTailOptions {
  readonly pulls: ConsensusPulls;
  readonly archive: EntryArchive | undefined;
  /** The leader's latest commit announcement, or undefined if none has been received yet. */
  readonly latestAnnouncement: () => CommitAnnouncement | undefined;
  readonly timers: Timers;
}

const PULL_BYTES = 1024 * 1024;
/** Poll interval for the announcement, and the delay after a round without answers. */
const PAUSE_MS = 100;
/**
 * A round is one attempt to get the next entry from all sources. A gap is reported after this many
 * rounds in which a member had compacted the entry away, and no other member or the archive
 * supplied it. One round is not enough, because a lagging member may still receive the entry.
 */
const GAP_ROUNDS = 3;
/** The maximum number of pulls after `stop`. More would delay the shutdown. */
const PULLS_AFTER_STOP_MAX = 8;
const ALL_ENTRIES = logIndex(Number.MAX_SAFE_INTEGER);

export class LogTail {
  readonly #options: LogTailOptions;
  #position: LogPosition;
  /** The commit index when `stop` was called. Entries up to it are still read. */
  #stopIndex: LogIndex | undefined;
  #pullsAfterStop = 0;
  /** Counts towards `GAP_ROUNDS`, and is reset whenever entries arrive. */
  #gapRounds = 0;

  /** `position`: the last entry that is known already. */
  constructor(position: LogPosition, options: LogTailOptions) {
    this.#position = position;
    this.#options = options;
  }

  /** The last entry that was read. */
  get position(): LogPosition {
    return this.#position;
  }

  /** Ends the stream after the entries committed so far, as far as they are available without waiting. */
  stop(): void {
    this.#stopIndex ??= this.#options.latestAnnouncement()?.commitIndex ?? logIndex(0);
  }

  /** Like `stop`, but also reads entries that have been committed since the last announcement. */
  drain(): void {
    this.#stopIndex ??= ALL_ENTRIES;
  }

  /**
   * Yields the committed entries in batches. Each round asks the members for the next entry, and
   * falls back to the archive if they have compacted it away ('gone'). A round that finds nothing
   * pauses, and then yields an empty list.
   *
   * After `stop`, only the members are asked, and the stream ends when they answer without entries.
   * Throws `LogGapError` or `LogChainError`.
   */
  async *read(): AsyncGenerator<readonly LogEntry[]> {
    while (!this.#hasFinished()) {
      const from = logIndex(this.#position.index + 1);
      const announcement = this.#options.latestAnnouncement();
      const isStopping = this.#stopIndex !== undefined;
      const mayBeCommitted = isStopping || (announcement?.commitIndex ?? 0) >= from;
      const pulled = mayBeCommitted ? await this.#pullFromMembers(from) : [];
      if (isStopping) this.#pullsAfterStop += 1;

      if (typeof pulled !== 'string' && pulled.length > 0) yield this.#verifyAndAdvance(pulled);
      else if (isStopping && pulled !== 'unanswered') return;
      else if (pulled === 'gone')
        yield await this.#fallBackToArchive(announcement?.epoch ?? 0, from);
      else yield await this.#pause();
    }
  }

  #hasFinished(): boolean {
    if (this.#stopIndex === undefined) return false;
    return this.#position.index >= this.#stopIndex || this.#pullsAfterStop >= PULLS_AFTER_STOP_MAX;
  }

  /** Returns the archive's entries. If the archive has none, the round counts towards a gap. */
  async #fallBackToArchive(epoch: number, from: LogIndex): Promise<readonly LogEntry[]> {
    const entries = await this.#readFromArchive(epoch, from);
    if (entries.length > 0) return this.#verifyAndAdvance(entries);
    this.#gapRounds += 1;
    if (this.#gapRounds >= GAP_ROUNDS) throw new LogGapError(from);
    return this.#pause();
  }

  /**
   * Pulls entries from the first member that has entry `from`. Returns 'gone' if no member supplies
   * that entry and at least one has compacted it away. Otherwise returns an empty list, or
   * 'unanswered' if no member has answered.
   */
  async #pullFromMembers(from: LogIndex): Promise<readonly LogEntry[] | 'gone' | 'unanswered'> {
    const { pulls } = this.#options;
    let isGone = false;
    let isAnswered = false;
    for (const node of pulls.nodes) {
      const reply = await pulls.pull(node, from, PULL_BYTES);
      if (reply === undefined) continue;
      const { entries, firstIndex } = reply;
      if (entries[0]?.index === from) return entries;
      isAnswered = true;
      isGone ||= firstIndex > from;
    }
    if (!isAnswered) return 'unanswered';
    return isGone ? 'gone' : [];
  }

  /**
   * Tries the archive's current stream (`epoch`), and then the previous one, which may still hold
   * older entries.
   */
  async #readFromArchive(epoch: number, from: LogIndex): Promise<readonly LogEntry[]> {
    const { archive } = this.#options;
    for (const each of epoch > 1 ? [epoch, epoch - 1] : [epoch]) {
      const entries = (await archive?.read(each, from, PULL_BYTES)) ?? [];
      if (entries.length > 0) return entries;
    }
    return [];
  }

  #verifyAndAdvance(entries: readonly LogEntry[]): readonly LogEntry[] {
    for (const { index, term, kind, body, chain } of entries) {
      const last = this.#position;
      const continues =
        index === last.index + 1 && nextChain(last.chain, index, term, kind, body) === chain;
      if (!continues)
        throw new LogChainError(`entry ${index} does not continue entry ${last.index}`);
      this.#position = { index, term, chain };
    }
    this.#gapRounds = 0;
    return entries;
  }

  #pause(): Promise<readonly []> {
    return new Promise((resolve) => {
      this.#options.timers.after(PAUSE_MS, () => resolve([]));
    });
  }
}
