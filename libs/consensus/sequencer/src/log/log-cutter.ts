/**
 * Compacts ("cuts") the log by dropping its oldest entries. Also reports when the log is full and
 * cannot be cut.
 *
 * A reader is anything that may still need old entries: a lagging follower, a storage, the receiver
 * of a snapshot, the archiver or a backup service. Every node decides for itself where to cut. The
 * leader knows the positions of its followers and of the archiver, and publishes the archiver's
 * position in its announcements. All nodes learn the storages' positions from beacons.
 *
 * A reader is "overtaken" once entries that it needs have been dropped.
 *
 * A backup service is in one of three states (`backup-needs.ts`):
 *   holding   The service reports its position, or is expected to, and counts as a reader.
 *   absent    The service has been silent for an hour. It may come back, or backups may have been
 *             turned off. It is not a reader, but invariant 5 keeps entries for it.
 *   released  There is no service, or an absent one is certainly overtaken. Nothing is kept for it.
 *
 * `backupHold` stores whether a service is holding, so that a restarted node keeps the entries
 * until the service reports again.
 *
 * Invariants
 *   1. No entry is dropped above the cut point that a leader has published, nor above this node's
 *      commit index or durable index.
 *   2. The log retains the entries that a reader needs, up to `logLagBytesMax`. Beyond that the
 *      reader is overtaken, which is reported.
 *   3. The Raft core is cut first, then the new base is made durable, then files are deleted.
 *   4. The newest `logReserveBytes` (the "reserve") are kept, except for entries up to the index
 *      passed to `cutWithoutReserve`.
 *   5. While a backup service is absent, entries are kept for its return: `cutWithoutReserve` has
 *      no effect, and the reserve grows to `logLagBytesMax` unless the log nears `logBytesMax`.
 *   6. A member that is short of disk space keeps no reserve. If it stays too short for growing
 *      writes, it also keeps less for lagging readers. Neither drops what a backup service needs.
 */
import { decodeEntryHeader, SpaceLevel } from '@kvstore/contract';
import type { RaftNode } from '@kvstore/raft';
import { crash, logIndex, type LogIndex, type NodeId } from '@kvstore/std';
import { type BackupHoldStore, BackupNeeds } from './backup-needs.ts';
import { encodeBaseNote } from '../wire/log-base-codec.ts';
import type { LogStore } from './log-store.ts';
import type { MemberSpace } from './member-space.ts';
import type { SequencerConfig } from '../sequencer-options.ts';
import type { SequencerCounters, SequencerNotice } from '../sequencer-report.ts';
import type { Storages } from '../storages/storages.ts';

/** A reader that still needs the log from a given entry. */
export interface LogReader {
  readonly kind: 'archive' | 'backup' | 'consensus' | 'storage' | 'snapshot';
  readonly node: NodeId | undefined;
  /** The first entry that the reader needs. */
  readonly needs: LogIndex;
}

export interface LogCutterOptions {
  readonly node: NodeId;
  readonly raft: RaftNode;
  readonly log: LogStore;
  readonly backupHold: BackupHoldStore | undefined;
  readonly space: MemberSpace;
  readonly storages: Storages;
  readonly config: SequencerConfig;
  readonly counters: SequencerCounters;
  readonly onNotice: (notice: SequencerNotice) => void;
  readonly onError: (error: unknown) => void;
}

const NEARLY_FULL_FRACTION = 0.75;
/** The time that lagging readers get to catch up once growing writes are refused. */
const CATCH_UP_MS = 30_000;
/** After that time, the log keeps at most this fraction of the disk for them. */
const LAG_DISK_FRACTION = 0.25;

export class LogCutter {
  readonly #options: LogCutterOptions;
  readonly #backups = new BackupNeeds();
  /** The highest cut point that a leader has published. */
  #cutPoint: LogIndex = logIndex(0);
  #archiveFrom: LogIndex = logIndex(0);
  /** The index last passed to `cutWithoutReserve`, or 0 if it was never called. */
  #ignoreReserveUpTo: LogIndex = logIndex(0);
  /**
   * The last durable index when the backup service was found absent. The service cannot have backed
   * up anything later, so a cut beyond this index certainly overtakes it.
   */
  #durableIndexAtBackupAbsence: LogIndex | undefined;
  /** The readers that have been reported as overtaken, and have not caught up since. */
  readonly #overtakenReaders = new Set<string>();
  #spaceLowSinceMs: number | undefined;
  #isFull = false;
  #isCutting = false;
  #nextCheckAtMs = 0;

  constructor(options: LogCutterOptions, nowMs: number) {
    this.#options = options;
    const { backupHold, config } = options;
    // Whether a backup service was holding the log before this process started. Undefined if
    // `backupHold` has no record of that.
    const wasHeld = backupHold === undefined ? false : backupHold.wasHeld;
    if (config.expectsBackups || wasHeld === true) {
      // The service's position is unknown until its first report.
      this.#backups.holdEverything(nowMs);
    } else if (wasHeld === undefined) {
      // A service may exist, so treat it like one that has gone silent.
      this.#backups.assumeAbsentService();
    }
  }

  /** The first entry that the archive needs, as far as this node knows. 0 if there is no archive. */
  get archiveFrom(): LogIndex {
    return this.#archiveFrom;
  }

  /** The leader learns the position from the archiver. The others learn it in `recordAnnouncement`. */
  recordArchivePosition(from: LogIndex): void {
    this.#archiveFrom = from;
  }

  /** Records that a backup service has backed up all entries before `from`, if it knows that index. */
  recordBackupPosition(service: string, from: LogIndex | undefined, nowMs: number): void {
    this.#backups.recordReport(service, from, nowMs);
    this.#saveBackupHold(nowMs);
  }

  /** Whether a backup service, even an absent one, may still need an entry up to `index`. */
  awaitsBackup(index: LogIndex, nowMs: number): boolean {
    const needs = this.#backups.lowestNeededIndex(nowMs);
    if (needs === undefined) return this.#backups.isServiceAbsent(nowMs);
    return needs === 'everything' || needs <= index;
  }

  /** Stops retaining entries for backup services, until one reports again. */
  releaseBackupHold(): void {
    this.#backups.release();
    this.#nextCheckAtMs = 0;
  }

  /** Whether only a backup service, even an absent one, keeps the log from being cut. */
  isHeldForBackup(commitIndex: LogIndex, nowMs: number): boolean {
    const cutIndex = this.#options.log.findCutIndex(this.#highestDroppableIndex(commitIndex), 0);
    return cutIndex !== undefined && this.awaitsBackup(cutIndex, nowMs);
  }

  /**
   * Lets later ticks cut the entries up to `index` even if they are in the reserve, as when old
   * files must go because the log is being encrypted. Invariants 1, 2 and 5 still apply. Returns a
   * reader that still needs one of these entries, if any.
   */
  cutWithoutReserve(index: LogIndex, nowMs: number): LogReader | undefined {
    this.#ignoreReserveUpTo = index;
    return this.#readers(nowMs).find(({ needs }) => needs <= index);
  }

  /** Records the values from a leader's announcement, which may be this node's own. */
  recordAnnouncement(cutPoint: LogIndex, archiveFrom: LogIndex): void {
    // Keep the highest, because a cut point stays valid for ever, even across membership changes.
    // Before voters change, a majority of the new voters' storages must hold everything up to any
    // cut point that may have been published (`changePoint` of the core).
    if (cutPoint > this.#cutPoint) this.#cutPoint = cutPoint;
    this.#archiveFrom = archiveFrom;
  }

  /**
   * Checks once per `cutPeriodMs` whether the log can be cut. `commitIndex` is the last index that
   * the Raft core has reported as committed.
   */
  tick(nowMs: number, commitIndex: LogIndex): void {
    if (this.#isCutting || nowMs < this.#nextCheckAtMs) return;
    const { config, log, raft } = this.#options;
    this.#nextCheckAtMs = nowMs + config.cutPeriodMs;
    this.#releaseAbsentBackupIfOvertaken(nowMs);
    this.#saveBackupHold(nowMs);
    const readers = this.#readers(nowMs);
    const limit = this.#highestDroppableIndex(commitIndex);
    const cutIndex =
      this.#cutIndexForSpace(limit, readers, nowMs) ??
      chooseCutIndex(log, this.#effectiveConfig(nowMs), limit, readers) ??
      this.#cutIndexInReserve(limit, readers, nowMs);
    const canCut = cutIndex !== undefined;
    const nextBaseIndex = cutIndex ?? raft.status().baseIndex;
    const firstKeptIndex = logIndex(nextBaseIndex + 1);
    for (const reader of readers) this.#reportIfOvertaken(reader, firstKeptIndex);
    this.#reportIfFull(canCut);
    if (canCut) this.#startCut(cutIndex);
  }

  #startCut(index: LogIndex): void {
    this.#isCutting = true;
    this.#cut(index)
      .catch((error: unknown) => this.#options.onError(error))
      .finally(() => {
        this.#isCutting = false;
      })
      .catch(crash);
  }

  /**
   * Stops retaining entries for an absent backup service once the log has been cut beyond
   * `#durableIndexAtBackupAbsence`.
   */
  #releaseAbsentBackupIfOvertaken(nowMs: number): void {
    if (!this.#backups.isServiceAbsent(nowMs)) {
      this.#durableIndexAtBackupAbsence = undefined;
      return;
    }
    const { raft } = this.#options;
    this.#durableIndexAtBackupAbsence ??= raft.durableIndex;
    if (raft.status().baseIndex > this.#durableIndexAtBackupAbsence) this.#backups.release();
  }

  /**
   * Stores whether entries are retained for a backup service. Called at each check of `tick`, so a
   * save that failed on a full disk is retried. While the service is absent, the answer is unknown,
   * so nothing is stored.
   */
  #saveBackupHold(nowMs: number): void {
    if (this.#backups.isServiceAbsent(nowMs)) return;
    const { backupHold, onError } = this.#options;
    backupHold?.save(this.#backups.lowestNeededIndex(nowMs) !== undefined).catch(onError);
  }

  /** The configuration, with a larger reserve while a backup service is absent (invariant 5). */
  #effectiveConfig(nowMs: number): SequencerConfig {
    const { config, log } = this.#options;
    // Do not fill the log, and so block writes, for a backup service that may not exist.
    const isNearlyFull = log.sizeBytes >= config.logBytesMax * NEARLY_FULL_FRACTION;
    if (!this.#backups.isServiceAbsent(nowMs) || isNearlyFull) return config;
    return { ...config, logReserveBytes: Math.max(config.logReserveBytes, config.logLagBytesMax) };
  }

  /** Finds the cut of invariant 6. */
  #cutIndexForSpace(
    limit: LogIndex,
    readers: readonly LogReader[],
    nowMs: number,
  ): LogIndex | undefined {
    const { space, log, config } = this.#options;
    this.#spaceLowSinceMs =
      space.level < SpaceLevel.low ? undefined : (this.#spaceLowSinceMs ?? nowMs);
    if (space.level === SpaceLevel.ample || this.#backups.isServiceAbsent(nowMs)) return undefined;
    const hasWaited = nowMs - (this.#spaceLowSinceMs ?? nowMs) >= CATCH_UP_MS;
    const logLagBytesMax = Math.min(
      config.logLagBytesMax,
      hasWaited ? space.sizeBytes * LAG_DISK_FRACTION : Infinity,
    );
    // The receiver of a snapshot is spared too, because it would have to start over.
    const spared = readers.filter(({ kind }) => kind === 'backup' || kind === 'snapshot');
    const sparedLimit = Math.max(0, Math.min(limit, ...spared.map(({ needs }) => needs - 1)));
    const withoutReserve = { ...config, logReserveBytes: 0, logLagBytesMax };
    return chooseCutIndex(log, withoutReserve, logIndex(sparedLimit), readers);
  }

  /**
   * Finds the cut that `cutWithoutReserve` has asked for. This cut keeps a reserve of 0 bytes, but
   * spares every entry that a reader needs.
   */
  #cutIndexInReserve(
    limit: LogIndex,
    readers: readonly LogReader[],
    nowMs: number,
  ): LogIndex | undefined {
    if (this.#ignoreReserveUpTo === 0 || this.#backups.isServiceAbsent(nowMs)) return undefined;
    const lastUnneeded = Math.min(
      limit,
      this.#ignoreReserveUpTo,
      ...readers.map(({ needs }) => needs - 1),
    );
    return this.#options.log.findCutIndex(logIndex(Math.max(0, lastUnneeded)), 0);
  }

  /** The highest index that invariant 1 allows to be dropped. */
  #highestDroppableIndex(commitIndex: LogIndex): LogIndex {
    return logIndex(Math.min(this.#cutPoint, commitIndex, this.#options.raft.durableIndex));
  }

  #readers(nowMs: number): LogReader[] {
    const { node, raft, storages } = this.#options;
    const { baseIndex, progress } = raft.status();
    // A reader whose position is unknown may need everything.
    const firstLogIndex = logIndex(baseIndex + 1);
    const readers: LogReader[] = [];
    const hasArchive = this.#archiveFrom > 0;
    if (hasArchive) {
      readers.push({ kind: 'archive', node: undefined, needs: this.#archiveFrom });
    }
    const backupNeeds = this.#backups.lowestNeededIndex(nowMs);
    if (backupNeeds !== undefined) {
      const needs = backupNeeds === 'everything' ? firstLogIndex : backupNeeds;
      readers.push({ kind: 'backup', node: undefined, needs });
    }
    for (const { node: follower, matchIndex } of progress) {
      const isPositionUnknown = matchIndex === 0;
      const needs = isPositionUnknown ? firstLogIndex : logIndex(matchIndex + 1);
      if (follower !== node) readers.push({ kind: 'consensus', node: follower, needs });
    }
    for (const [storage, needs = firstLogIndex] of storages.neededIndexes()) {
      readers.push({ kind: 'storage', node: storage, needs });
    }
    for (const [storage, needs] of storages.snapshotHolds(nowMs)) {
      readers.push({ kind: 'snapshot', node: storage, needs });
    }
    return readers;
  }

  /** Reads the entry at `index`, which becomes the base, then cuts the core and the log. */
  async #cut(index: LogIndex): Promise<void> {
    const { log, raft, counters } = this.#options;
    // A byte limit of 0 reads a single entry.
    const [entry] = await log.read(index, 0);
    // Another base may have been installed while the entry was read.
    const isStale = index <= raft.status().baseIndex || index > raft.durableIndex;
    if (entry === undefined || entry.index !== index || isStale) return;
    const { term, chain } = entry;
    // The note preserves the entry's log time and epoch in the base.
    const note = encodeBaseNote(decodeEntryHeader(entry.body));
    await log.cut(raft.cutLog({ index, term, chain }, note));
    counters.logCuts += 1;
  }

  #reportIfOvertaken({ kind, node, needs }: LogReader, beginsAt: LogIndex): void {
    const readerKey = `${kind} ${node}`;
    if (needs >= beginsAt) {
      this.#overtakenReaders.delete(readerKey);
      return;
    }
    if (this.#overtakenReaders.has(readerKey)) return;
    this.#overtakenReaders.add(readerKey);
    this.#options.counters.readersOvertaken += 1;
    this.#options.onNotice({ kind: 'overtaken', reader: kind, node, needs, beginsAt });
  }

  #reportIfFull(canCut: boolean): void {
    const { log, config } = this.#options;
    const isFull = log.sizeBytes >= config.logBytesMax && !canCut;
    if (isFull && !this.#isFull) {
      this.#options.onNotice({ kind: 'log-full', bytes: log.sizeBytes, cutPoint: this.#cutPoint });
    }
    this.#isFull = isFull;
  }
}

/**
 * Returns the index at which to cut, or undefined if nothing can be cut. The result is at most
 * `limit`, and is the higher of two candidates:
 *   `sparingCut`  keeps the reserve, and every entry that a reader needs
 *   `forcedCut`   ignores the readers, and keeps `logLagBytesMax`, or the reserve if that is larger
 */
export function chooseCutIndex(
  log: Pick<LogStore, 'findCutIndex'>,
  { logReserveBytes, logLagBytesMax }: SequencerConfig,
  limit: LogIndex,
  readers: readonly LogReader[],
): LogIndex | undefined {
  const lowestNeeded = Math.min(...readers.map(({ needs }) => needs));
  const lastUnneeded = logIndex(Math.max(0, Math.min(limit, lowestNeeded - 1)));
  // `findCutIndex(index, bytes)` returns the highest possible cut, up to `index`, that leaves at
  // least `bytes` in the log.
  const sparingCut = log.findCutIndex(lastUnneeded, logReserveBytes);
  const forcedCut = log.findCutIndex(limit, Math.max(logReserveBytes, logLagBytesMax));
  if (forcedCut === undefined) return sparingCut;
  if (sparingCut === undefined) return forcedCut;
  return sparingCut > forcedCut ? sparingCut : forcedCut;
}
