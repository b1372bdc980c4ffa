/**
 * Closes the gap between what this replica has applied and what it knows to be committed.
 *
 * Entries broadcast by the leader may get lost. If committed entries are missing and nothing was
 * applied for `PULL_DELAY_MS`, they are pulled. A round tries each source once: the consensus of
 * the local node, those of the other nodes, and the archive. After a full round without success,
 * the next one waits for `RETRY_DELAY_MS`. After two such rounds, if consensus says that its log begins
 * above the needed entry, a snapshot is requested.
 *
 * While the consensus of this node feeds the storage, only that one is asked. Announcements
 * overtake large entries on a narrow link, and a pull from another node would send those entries a
 * second time.
 *
 * The archive can be read only after an announcement has named the archive's epoch.
 *
 * Apart from catching up, `oldestAvailableIndex` asks the same sources how far back their entries
 * reach. That method applies nothing.
 */
import { Limits, type LogEntry } from '@kvstore/contract';
import { type Clock, logIndex, type LogIndex, type NodeId, type Timers } from '@kvstore/std';
import type { ConsensusPulls } from './consensus-pulls.ts';
import type { EntryArchive } from './entry-archive.ts';

export interface CatchUpOptions {
  /** The client that fetches entries from the consensus processes. */
  readonly pulls: Pick<ConsensusPulls, 'nodes' | 'pull'>;
  readonly archive: EntryArchive | undefined;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly applied: () => LogIndex;
  /** Nothing is pulled while this is true. */
  readonly isPaused: () => boolean;
  /**
   * Applies pulled entries in order. `node` is the node that they came from, or undefined for the
   * archive. Resolves when there is room for more.
   */
  readonly applyEntries: (entries: readonly LogEntry[], node: NodeId | undefined) => Promise<void>;
  /**
   * Called when the log was compacted and begins at `firstIndex`, above the needed entry. Resolves
   * after one attempt to get a snapshot.
   */
  readonly onOvertaken: (firstIndex: LogIndex) => Promise<void>;
  readonly onFatal: (error: unknown) => void;
}

const PULL_DELAY_MS = 5;
const RETRY_DELAY_MS = 50;
/** The other sources are asked again when the local consensus has fed no entry for this long. */
export const FED_MS = 250;
/**
 * One round without success is not enough to request a snapshot. A consensus process that has just
 * started may have the entry, but not yet know that it is committed.
 */
const ROUNDS_BEFORE_SNAPSHOT = 2;

export class CatchUp {
  readonly #options: CatchUpOptions;
  #target: LogIndex = logIndex(0);
  /**
   * The applied index when the wait before a pull began, to detect progress during the wait.
   * Undefined while no timer is pending.
   */
  #appliedWhenScheduled: LogIndex | undefined;
  #isPulling = false;
  /**
   * The source to pull from, as a position in `pulls.nodes`. The position after the last node
   * stands for the archive.
   */
  #currentSource = 0;
  #fedUntilMs = Number.NEGATIVE_INFINITY;
  #stopped = false;
  /** The number of consecutive rounds in which the needed entry was already compacted. */
  #compactedRounds = 0;
  /**
   * The archive's epoch, from the leader's latest commit announcement. 0 if there is no
   * archive, and undefined before the first announcement.
   */
  #archiveEpoch: number | undefined;
  archiveReads = 0;

  constructor(options: CatchUpOptions) {
    this.#options = options;
  }

  /** The highest index that is known to be committed. */
  get target(): LogIndex {
    return this.#target;
  }

  /**
   * Records that the entries up to `index` are committed. Any that are missing will be pulled,
   * unless they arrive by themselves.
   */
  ensureAppliedUpTo(index: LogIndex): void {
    if (index > this.#target) this.#target = index;
    if (this.#target <= this.#options.applied()) return;
    const isCheckScheduled = this.#appliedWhenScheduled !== undefined;
    if (isCheckScheduled || this.#isPulling) return;
    this.#scheduleCheck(PULL_DELAY_MS);
  }

  /** Records that the consensus of this node has sent an entry by itself, without a gap before it. */
  recordFed(): void {
    this.#fedUntilMs = this.#options.clock.monotonicMs() + FED_MS;
  }

  /** Records the archive's newest epoch, as named by an announcement. */
  recordArchiveEpoch(epoch: number): void {
    this.#archiveEpoch = Math.max(epoch, this.#archiveEpoch ?? 0);
  }

  /**
   * Returns 1 if a consensus process or the archive still has the very first log entry. Otherwise
   * returns the lowest index at which the log of a consensus process begins, or undefined if no
   * process reports one.
   */
  async oldestAvailableIndex(): Promise<LogIndex | undefined> {
    const { pulls, archive } = this.#options;
    const indexOne = logIndex(1);
    let lowestLogStart: LogIndex | undefined;
    for (const node of pulls.nodes) {
      const reply = await pulls.pull(node, indexOne, 1);
      if (reply === undefined) continue;
      if (reply.entries[0]?.index === indexOne) return indexOne;
      // Ignore a log that claims to begin at index 1 but did not return that entry. Such a reply
      // comes from a member that has just joined, and has no entries yet.
      const { firstIndex } = reply;
      if (firstIndex > indexOne) lowestLogStart = lowerOf(lowestLogStart, firstIndex);
    }
    if (archive === undefined || !this.#archiveEpoch) return lowestLogStart;
    this.archiveReads += 1;
    const [archived] = await archive.read(this.#archiveEpoch, indexOne, 1);
    return archived?.index === indexOne ? indexOne : lowestLogStart;
  }

  stop(): void {
    this.#stopped = true;
  }

  #scheduleCheck(delayMs: number): void {
    this.#appliedWhenScheduled = this.#options.applied();
    this.#options.timers.after(delayMs, () => this.#pullIfStalled());
  }

  /**
   * Starts pulling if entries are still missing and none was applied since the timer was set. If
   * entries are still arriving, or pulling is paused, checks again later.
   */
  #pullIfStalled(): void {
    const appliedWhenScheduled = this.#appliedWhenScheduled;
    this.#appliedWhenScheduled = undefined;
    const applied = this.#options.applied();
    if (this.#stopped || applied >= this.#target) return;
    const hasProgressed = applied !== appliedWhenScheduled;
    if (hasProgressed || this.#options.isPaused()) {
      this.#scheduleCheck(hasProgressed ? PULL_DELAY_MS : RETRY_DELAY_MS);
      return;
    }
    this.#isPulling = true;
    this.#pullAll()
      .catch((error: unknown) => {
        if (!this.#stopped) this.#options.onFatal(error);
      })
      .finally(() => {
        this.#isPulling = false;
        if (!this.#stopped && this.#options.applied() < this.#target)
          this.#scheduleCheck(RETRY_DELAY_MS);
      });
  }

  /**
   * Pulls until the target is reached. Stays with a source while entries get applied, and otherwise
   * moves to the next one. The round ends when all sources have failed in a row.
   */
  async #pullAll(): Promise<void> {
    let failedSources = 0;
    let lowestLogStart: LogIndex | undefined;
    while (!this.#stopped && !this.#options.isPaused() && this.#options.applied() < this.#target) {
      const appliedBefore = this.#options.applied();
      const isFed = this.#options.clock.monotonicMs() < this.#fedUntilMs;
      if (isFed) this.#currentSource = 0;
      const firstIndex = await this.#pullOnce(logIndex(appliedBefore + 1));
      if (this.#options.applied() !== appliedBefore) {
        failedSources = 0;
        lowestLogStart = undefined;
        this.#compactedRounds = 0;
        continue;
      }
      if (isFed) return;
      const isCompacted = firstIndex !== undefined && firstIndex > appliedBefore + 1;
      if (isCompacted) lowestLogStart = lowerOf(lowestLogStart, firstIndex);
      this.#currentSource = (this.#currentSource + 1) % this.#sourceCount;
      failedSources += 1;
      if (failedSources >= this.#sourceCount) return this.#endRound(lowestLogStart);
    }
  }

  /**
   * Ends a round in which no source had the needed entry. If some logs have compacted that entry
   * away, `lowestLogStart` is the lowest index at which one of them begins.
   */
  async #endRound(lowestLogStart: LogIndex | undefined): Promise<void> {
    // No round counts before the first announcement, because the archive cannot be read without its
    // epoch.
    if (this.#options.archive !== undefined && this.#archiveEpoch === undefined) return;
    if (lowestLogStart === undefined) {
      this.#compactedRounds = 0;
      return;
    }
    this.#compactedRounds += 1;
    if (this.#compactedRounds < ROUNDS_BEFORE_SNAPSHOT) return;
    this.#compactedRounds = 0;
    await this.#options.onOvertaken(lowestLogStart);
  }

  /** The number of sources: the consensus nodes, then the archive. */
  get #sourceCount(): number {
    const { pulls, archive } = this.#options;
    const canReadArchive = archive !== undefined && (this.#archiveEpoch ?? 0) > 0;
    return pulls.nodes.length + (canReadArchive ? 1 : 0);
  }

  /** Pulls from the current source. Returns the first index in the source's log, if the source reports it. */
  async #pullOnce(from: LogIndex): Promise<LogIndex | undefined> {
    const { pulls, archive, applyEntries } = this.#options;
    const node = pulls.nodes[this.#currentSource];
    if (node !== undefined) {
      const reply = await pulls.pull(node, from, Limits.entryBytesMax);
      if (reply !== undefined) await applyEntries(reply.entries, node);
      return reply?.firstIndex;
    }
    if (archive !== undefined && this.#archiveEpoch !== undefined) {
      this.archiveReads += 1;
      await applyEntries(
        await archive.read(this.#archiveEpoch, from, Limits.entryBytesMax),
        undefined,
      );
    }
    return undefined;
  }
}

function lowerOf(lowestSoFar: LogIndex | undefined, index: LogIndex): LogIndex {
  return lowestSoFar === undefined || index < lowestSoFar ? index : lowestSoFar;
}
