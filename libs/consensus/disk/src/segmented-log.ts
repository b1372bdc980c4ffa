/**
 * The production `LogStore`: a durable Raft log on append-only segment files.
 *
 * Terms
 *   - A group is a batch of records that are written and synced together.
 *   - A cut is a compaction: it removes the oldest entries, up to a new base.
 *   - An installation replaces the whole log by a base.
 *   - The spare is the next segment file, allocated in advance.
 *
 * Two activities run beside each other. The write loop writes the queued appends, and is the only
 * code that begins a segment. Changes of the base (cuts, installations and its encryption) run one
 * at a time, in `#runExclusively`. Reads also see the entries that are still queued.
 *
 * Invariants
 *   1. No record is overwritten. Records that replace a conflicting suffix are written after it. Of
 *      two records with the same index, the later one counts.
 *   2. Groups are written one by one: one write, one sync, then `#entryTable` is updated, then the
 *      promises resolve in order. So everything before a group is durable when the group is
 *      written, and each record names the last durable one (`synced`).
 *   3. A group lies within one segment. A segment is begun only when everything before it is
 *      durable.
 *   4. Bytes that `roomBytes` counts are allocated blocks of zeros.
 *   5. After a write or sync has failed, nothing more is written and no append resolves. A lack of
 *      space, or a lack of resources, is no such failure: `#spaceRetry` repeats the
 *      operation.
 *   6. A file is deleted only when a base at or above all of its entries is durable.
 *   7. Once a file of the log is encrypted, every later one is.
 *
 * `open-segmented-log.ts` opens it; `segment-files.ts` has its files.
 */
import type { DataKey, Keyring, EncryptionUsage, WrappedKey } from '@kvstore/encryption';
import { assert, crash, DiskError, isShortage, logIndex } from '@kvstore/std';
import type { Chain, Clock, Disk, DiskFile, LogIndex, Term, Timer, Timers } from '@kvstore/std';
import { TermSpans } from '@kvstore/raft';
import type { Entry, LogBase } from '@kvstore/raft';
import { LogError } from '@kvstore/sequencer';
import type { LogStore, RecoveredLog } from '@kvstore/sequencer';
import { AppendQueue } from './append-queue.ts';
import type { DamageHandlers } from './damage.ts';
import type { DurableMark } from './durable-mark.ts';
import type { EntryIndex } from './entry-index.ts';
import type { DurableNote } from './durable-note.ts';
import { EntryCollector, readEntries } from './entry-reader.ts';
import { GroupBuffer } from './group-buffer.ts';
import type { LogBaseFile } from './log-base-file.ts';
import { CIPHER_OVERHEAD_BYTES } from './log-cipher.ts';
import { RECORD_BYTES_MAX } from './log-record.ts';
import type { RecoveredSegments } from './log-recovery.ts';
import { beginSegment } from './log-segment.ts';
import type { LogSegment } from './log-segment.ts';
import { SegmentFiles } from './segment-files.ts';
import { SEGMENT_HEADER_BYTES } from './segment-header.ts';
import { SLOT_BYTES } from './slot-file.ts';
import { SpaceRetry } from './space-retry.ts';
import { SpareSegment } from './spare-segment.ts';

export interface SegmentedLogOptions extends DamageHandlers {
  readonly disk: Disk;
  /** Created if it does not exist. Holds nothing else. */
  readonly directory: string;
  /**
   * Names the cluster and the Raft group. Files with another label are refused. At most 255 bytes.
   */
  readonly label: string;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Size of new segment files, a multiple of 4,096. Default 16 MiB. */
  readonly segmentBytes?: number;
  /** True if this log has held entries before. Then an empty directory is damage. */
  readonly mustExist?: boolean;
  /**
   * The keys for encrypted files. A log without encrypted files stays plain text until `encrypt` is
   * called.
   */
  readonly keyring?: Keyring | undefined;
}

/** The durable mark (see `SideFiles`) is saved at most this long after a group is written. */
const MARK_DELAY_MS = 200;

/**
 * The small files beside the segments. `mark` and `note` both hold the sequence number of the last
 * durable record. Recovery uses that number to recognize damage: an unreadable record at or below
 * it cannot be a torn write.
 *
 * The note is written after every group, without a sync. The mark is written less often, and is
 * synced. This mark is unrelated to the leader's marks.
 */
export interface SideFiles {
  readonly mark: DurableMark;
  readonly note: DurableNote;
  readonly base: LogBaseFile;
}

interface ActiveSegment {
  readonly segment: LogSegment;
  readonly file: DiskFile;
  /** Offset of the next record. */
  offset: number;
}

export class SegmentedLog implements LogStore {
  readonly recovered: RecoveredLog;
  /** Receives the duration of each group's write and sync. */
  onSynced?: (seconds: number) => void;
  readonly #options: SegmentedLogOptions & { readonly segmentBytes: number };
  readonly #spaceRetry: SpaceRetry;
  readonly #spare: SpareSegment;
  /** The in-memory table of where each durable entry is in the segment files. */
  readonly #entryTable: EntryIndex;
  readonly #files: SegmentFiles;
  readonly #queue: AppendQueue;
  readonly #group = new GroupBuffer();
  /**
   * The Raft terms of the log's entries, including those still queued. Kept so that an append with
   * a lower term is refused before it is written.
   */
  readonly #terms: TermSpans;
  /** The index of the last entry, including entries that are still queued. */
  #lastIndex: LogIndex;
  /**
   * The sequence number of the next record. Records are numbered in the order of writing, so a
   * record that replaces an entry has the same log index, but a new sequence number.
   */
  #nextSequence: number;
  #active: ActiveSegment | undefined;
  /** Size of the segment that is being begun: it is no longer the spare, and not yet active. */
  #pendingSegmentBytes = 0;
  /** The offset at which writing resumes in the newest segment after recovery. */
  readonly #tailOffset: number;
  readonly #durableNote: DurableNote;
  readonly #durableMark: DurableMark;
  #markTimer: Timer | undefined;
  #markSave: Promise<void> = Promise.resolve();
  #writeLoop: Promise<void> | undefined;
  /** Resolves when all work queued by `#runExclusively` has ended. */
  #exclusiveWork: Promise<void> = Promise.resolve();
  #isEncrypting: boolean;
  /**
   * The calls of `encrypt` that wait for a new segment under the current key, although the active
   * one has room.
   */
  #segmentWaiters: (() => void)[] = [];
  #failure: unknown;
  #closing: Promise<void> | undefined;
  /** Entries that fit into the spare are accepted, so beginning it must need no new descriptor. */
  #heldDirectory: Pick<DiskFile, 'close'> | undefined;

  constructor(
    options: SegmentedLogOptions & { readonly segmentBytes: number },
    recovered: RecoveredSegments,
    { mark, note, base }: SideFiles,
    damage: string | undefined,
  ) {
    this.#options = options;
    this.#spaceRetry = new SpaceRetry(options.timers);
    this.#spare = new SpareSegment({ ...options, retry: this.#spaceRetry });
    this.#entryTable = recovered.entryIndex;
    this.#queue = new AppendQueue(options.keyring === undefined ? 0 : CIPHER_OVERHEAD_BYTES);
    const fileOptions = { ...options, retry: this.#spaceRetry, key: () => this.#currentDataKey() };
    this.#files = new SegmentFiles(fileOptions, base, recovered.segments);
    // Keep encrypting if any existing file is encrypted (invariant 7).
    this.#isEncrypting = Object.keys(this.#files.encryptionUsage.bytesByMasterKey).length > 0;
    this.#terms = new TermSpans(recovered.entryIndex.base, recovered.entryIndex.spans);
    this.#lastIndex = recovered.entryIndex.last.index;
    this.#nextSequence = recovered.nextSequence;
    this.#tailOffset = recovered.tailOffset;
    this.#durableMark = mark;
    this.#durableNote = note;
    this.recovered = {
      base: base.stored.base,
      last: recovered.entryIndex.last,
      spans: [...recovered.entryIndex.spans],
      configurations: [...recovered.entryIndex.configurations],
      truncatedTail: recovered.truncatedTail,
      damage,
    };
  }

  /** Opens the newest segment and prepares the next one. Called once, before anything else. */
  async start(): Promise<void> {
    try {
      this.#heldDirectory = await this.#options.disk.holdDirectory?.(this.#options.directory);
      const segment = this.#files.newest;
      if (segment !== undefined) {
        const file = await this.#options.disk.open(segment.path);
        this.#active = { segment, file, offset: this.#tailOffset };
        if (this.#durableMark.sequence < this.#lastDurableSequence) this.#saveDurableMark();
      }
      await this.#spare.adoptExisting();
      await this.#markSave;
      await this.requestSpace();
      if (this.#isEncrypting) await this.encrypt();
      if (this.#failure !== undefined) throw this.#failure;
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  /**
   * The bytes that can be appended without running out of disk space. An entry takes its body plus
   * 72 bytes, or plus 108 with a keyring. The room is the rest of the active segment plus the next
   * segment, minus the queued entries.
   */
  get roomBytes(): number {
    const activeBytesLeft =
      this.#active === undefined ? 0 : this.#active.segment.bytes - this.#active.offset;
    const next = this.#pendingSegmentBytes > 0 ? this.#pendingSegmentBytes : this.#spare.readyBytes;
    const spareBytes = Math.max(0, next - SEGMENT_HEADER_BYTES);
    // A record cannot span two segments, so moving on may waste the end of the active one.
    const wastedBytesMax = spareBytes === 0 ? 0 : Math.min(activeBytesLeft, RECORD_BYTES_MAX);
    const usable = activeBytesLeft - wastedBytesMax + spareBytes;
    return Math.max(0, usable - this.#queue.bytes);
  }

  get sizeBytes(): number {
    // The file of the durable mark consists of two slots.
    return this.#spare.readyBytes + 2 * SLOT_BYTES + this.#files.bytes;
  }

  get spaceError(): string | undefined {
    return this.#spaceRetry.spaceError;
  }

  /** Whether new files are encrypted. */
  get isEncrypting(): boolean {
    return this.#isEncrypting;
  }

  /** The sizes of the segment files and the base file, by the master key that encrypts them. */
  get usage(): Omit<EncryptionUsage, 'plainLeftovers'> {
    return this.#files.encryptionUsage;
  }

  /** The data keys of the log's encrypted files. */
  get keys(): readonly WrappedKey[] {
    return this.#files.keys;
  }

  /**
   * Encrypts the base and all future writes under the current master key. Existing segments are not
   * rewritten: those in plain text or under an old key are stale, and must be compacted away. Safe
   * to repeat.
   *
   * The result is one of:
   *   an index       compacting up to it removes the stale segments
   *   'none'         no segment is stale
   *   'new-segment'  a new segment must be started first, and there was no space for it
   */
  async encrypt(): Promise<LogIndex | 'none' | 'new-segment'> {
    assert(this.#options.keyring !== undefined, 'encryption needs a keyring');
    this.#isEncrypting = true;
    // A new segment is made from the spare, so try to have the spare ready.
    if (this.#files.staleEncryptionUpTo === 'new-segment') await this.requestSpace();
    let segmentBegun: Promise<void> | undefined;
    // If a new segment is needed, ask the write loop to begin it. Ask from within
    // `#runExclusively`, because no segment may begin during an installation.
    await this.#runExclusively(async () => {
      await this.#files.encryptBase();
      if (this.#files.staleEncryptionUpTo !== 'new-segment') return;
      segmentBegun = new Promise((resolve) => this.#segmentWaiters.push(resolve));
      this.#writeLoop ??= this.#runWriteLoop();
    });
    await segmentBegun;
    this.#assertUsable();
    return this.#files.staleEncryptionUpTo;
  }

  get #lastDurableSequence(): number {
    return this.#nextSequence - 1;
  }

  #currentDataKey(): DataKey | undefined {
    return this.#isEncrypting ? this.#options.keyring?.current() : undefined;
  }

  /**
   * Tries now to create the spare, if it is missing. Resolves when that is done or has been
   * refused.
   */
  async requestSpace(): Promise<void> {
    if (this.#closing !== undefined || this.#failure !== undefined) return;
    this.#spaceRetry.retryNow();
    await this.#spaceRetry.waitUntilDoneOrPaused(this.#prepareSpare());
  }

  append(entries: readonly Entry[], acknowledged: LogIndex): Promise<void> {
    if (this.#closing !== undefined) return Promise.reject(logClosedError());
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    this.#checkAndTrack(entries);
    const appended = this.#queue.add(entries, acknowledged);
    this.#writeLoop ??= this.#runWriteLoop();
    return appended;
  }

  /**
   * Reads consecutive entries, starting at `from`: first those on disk, then those that are still
   * queued. Returns none if `from` has been compacted away.
   */
  async read(from: LogIndex, maxBytes: number): Promise<readonly Entry[]> {
    assert(from >= 1, 'a read must begin at index 1 or above');
    for (;;) {
      this.#assertUsable();
      if (from <= this.#entryTable.base.index) return [];
      const { removalCount } = this.#entryTable;
      // Queued entries may replace a suffix of the stored ones, so the files are read only up to
      // the first queued index.
      const queued = this.#queue.pendingTail();
      const firstQueued = queued[0];
      const lastStoredIndex = firstQueued ? firstQueued.index - 1 : this.#entryTable.last.index;
      const collector =
        from <= lastStoredIndex
          ? await this.#readStored(from, lastStoredIndex, maxBytes)
          : new EntryCollector(from, maxBytes);
      // Start over if entries were removed during the read: a cut may have deleted its files.
      if (collector === undefined || this.#entryTable.removalCount !== removalCount) continue;
      for (const entry of queued) {
        if (entry.index !== collector.nextIndex || collector.isFull) continue;
        collector.add({ ...entry, body: entry.body.slice() });
      }
      return collector.entries;
    }
  }

  async position(
    index: LogIndex,
  ): Promise<{ readonly term: Term; readonly chain: Chain } | undefined> {
    const { base } = this.#entryTable;
    if (index === base.index) return { term: base.term, chain: base.chain };
    if (index < base.index || index > this.#lastIndex) return undefined;
    // A byte limit of 0 reads a single entry.
    const [entry] = await this.read(index, 0);
    return entry === undefined ? undefined : { term: entry.term, chain: entry.chain };
  }

  /**
   * Returns the highest index, at most `limit`, at which a cut deletes a segment and leaves at
   * least `keptBytes`. Returns undefined if there is none.
   */
  findCutIndex(limit: LogIndex, keptBytes: number): LogIndex | undefined {
    return this.#files.findCutIndex(limit, keptBytes, this.#active?.offset ?? 0);
  }

  cut(base: LogBase): Promise<void> {
    return this.#runExclusively(async () => {
      const { position } = base;
      if (position.index <= this.#entryTable.base.index) return;
      // The callback runs once the new base is durable, and before any file is deleted. `first` is
      // the first segment that is kept.
      await this.#files.cut(base, (first) => {
        this.#entryTable.cut(position, first);
        if (position.index < this.#lastIndex) this.#terms.compactTo(position);
        else this.#terms.reset(position);
      });
      // Retry now, because an append may be waiting for the space that was just freed.
      this.#spaceRetry.retryNow();
    });
  }

  install(base: LogBase): Promise<void> {
    assert(this.#queue.isEmpty, 'a base must not be installed while an append is in progress');
    return this.#runExclusively(async () => {
      await this.#writeLoop;
      const { position } = base;
      // The callback runs once the new base is durable, with the sequence number at which the new
      // log starts.
      await this.#files.install(base, this.#nextSequence, (firstSequence) => {
        this.#nextSequence = firstSequence;
        this.#entryTable.reset(position);
        this.#terms.reset(position);
        this.#lastIndex = position.index;
      });
      const active = this.#active;
      this.#active = undefined;
      await active?.file.close();
      this.#spaceRetry.retryNow();
    });
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    this.#spaceRetry.stop();
    await this.#writeLoop;
    await this.#exclusiveWork;
    this.#markTimer?.cancel();
    await this.#markSave;
    if (this.#failure === undefined && this.#durableMark.sequence < this.#lastDurableSequence) {
      this.#saveDurableMark();
      await this.#markSave;
    }
    await this.#spare.close();
    await this.#active?.file.close();
    await this.#durableNote.close();
    await this.#files.close();
    await this.#durableMark.close();
    await this.#heldDirectory?.close();
  }

  /**
   * Asserts that the entries continue the log or replace a suffix of it, and updates `#terms` and
   * `#lastIndex` to include them.
   */
  #checkAndTrack(entries: readonly Entry[]): void {
    const first = entries[0];
    assert(first !== undefined, 'an append must have at least one entry');
    assert(first.index > this.#entryTable.base.index, 'an append must begin above the base');
    assert(first.index <= this.#lastIndex + 1, 'an append must not leave a gap in the log');
    this.#terms.truncate(logIndex(first.index - 1));
    let next: number = first.index;
    for (const entry of entries) {
      assert(entry.index === next, 'entries must be contiguous');
      const bytes = this.#queue.bytesOf(entry);
      assert(bytes <= RECORD_BYTES_MAX, 'an entry must not exceed 1 MiB');
      assert(
        bytes <= this.#options.segmentBytes - SEGMENT_HEADER_BYTES,
        'an entry must fit into one segment',
      );
      this.#terms.extend(entry.index, entry.term);
      next += 1;
    }
    this.#lastIndex = (next - 1) as LogIndex;
  }

  #assertUsable(): void {
    if (this.#closing !== undefined) throw logClosedError();
    if (this.#failure !== undefined) throw this.#failure;
  }

  /**
   * Returns undefined if the read fails and entries were removed meanwhile: the file may be gone.
   * `read` makes the same check for a read that succeeds.
   */
  async #readStored(
    from: LogIndex,
    last: number,
    maxBytes: number,
  ): Promise<EntryCollector | undefined> {
    const { removalCount } = this.#entryTable;
    try {
      return await readEntries(
        this.#options.disk,
        this.#entryTable,
        from,
        last as LogIndex,
        maxBytes,
      );
    } catch (error) {
      if (error instanceof DiskError && this.#entryTable.removalCount !== removalCount)
        return undefined;
      throw error;
    }
  }

  // --- compaction -------------------------------------------------------------------------------

  /**
   * Runs changes of the base (cuts, installations and its encryption) one at a time. An error fails
   * the whole log, because the state on disk is then uncertain.
   */
  #runExclusively(work: () => Promise<void>): Promise<void> {
    const done = this.#exclusiveWork.then(async () => {
      this.#assertUsable();
      try {
        await work();
      } catch (error) {
        this.fail(error);
        throw this.#failure ?? error;
      }
    });
    this.#exclusiveWork = done.catch(() => undefined);
    return done;
  }

  // --- writing ----------------------------------------------------------------------------------

  /**
   * Writes groups until the queue is empty, and begins a new segment in between if `encrypt` waits
   * for one. Never rejects: an error fails the log, and the segment waiters are then woken to find
   * that failure.
   */
  async #runWriteLoop(): Promise<void> {
    // Wait for one microtask, so that appends of one event-loop turn share a group.
    await Promise.resolve();
    try {
      while (!this.#queue.isEmpty || this.#segmentWaiters.length > 0) {
        if (this.#segmentWaiters.length > 0) await this.#beginSegmentEarly();
        else await this.#writeGroup();
      }
    } catch (error) {
      this.fail(error);
    }
    for (const resolve of this.#segmentWaiters.splice(0)) resolve();
    this.#writeLoop = undefined;
  }

  /**
   * Starts a new segment for `encrypt` before the active one is full. That wastes the rest of the
   * active segment, so it is done only if the queued entries fit into the new one.
   */
  async #beginSegmentEarly(): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    const hasRoom = this.#spare.readyBytes >= SEGMENT_HEADER_BYTES + this.#queue.bytes;
    if (hasRoom && this.#files.staleEncryptionUpTo === 'new-segment') await this.#beginSegment();
    for (const resolve of this.#segmentWaiters.splice(0)) resolve();
  }

  async #writeGroup(): Promise<void> {
    // Fill the group for the active segment. If no entry fits there, begin a new segment, and fill
    // the group for that one.
    const fitsActiveSegment = this.#fillGroup();
    const active = fitsActiveSegment ? this.#active : await this.#beginSegment();
    assert(active !== undefined, 'there must be a segment to write to');
    if (this.#group.length === 0) {
      const fitsNewSegment = this.#fillGroup();
      assert(fitsNewSegment, 'an entry must fit into a fresh segment');
    }
    const group = this.#group;
    await this.#spaceRetry.run(() => this.#writeDurably(active, group.bytes));
    if (this.#failure !== undefined) throw this.#failure;
    for (const { entry, offset, bytes } of group.records) {
      this.#entryTable.add(entry, active.segment, active.offset + offset, bytes);
    }
    active.offset += group.length;
    this.#nextSequence += group.records.length;
    this.#queue.markDurable(group.records.length);
    group.clear();
    this.#durableNote.write(this.#lastDurableSequence);
    this.#scheduleMarkSave();
  }

  async #writeDurably({ file, offset }: ActiveSegment, bytes: Uint8Array): Promise<void> {
    const reportSyncTime = this.onSynced;
    if (reportSyncTime === undefined) return file.writeDurably(offset, bytes);
    const beganAtMs = performance.now();
    await file.writeDurably(offset, bytes);
    reportSyncTime((performance.now() - beganAtMs) / 1_000);
  }

  /**
   * Encodes into `#group` the queued entries that fit into the active segment. Returns false if not
   * even the first one fits.
   */
  #fillGroup(): boolean {
    const active = this.#active;
    if (active === undefined) return false;
    const activeBytesLeft = active.segment.bytes - active.offset;
    const synced = this.#lastDurableSequence;
    let sequence = this.#nextSequence;
    for (const { entry, acknowledged } of this.#queue.pendingEntries()) {
      if (!this.#group.fits(entry, active.segment, activeBytesLeft)) break;
      // Recovery uses these fields to tell damage from a torn write. `synced` is the sequence
      // number of the last durable record, and `acknowledged` the highest log index that this
      // member has acknowledged. The format requires `acknowledged` to be below the record's own
      // index.
      const recoveryFields = {
        sequence,
        synced,
        acknowledged: Math.min(acknowledged, entry.index - 1),
      };
      this.#group.add(entry, recoveryFields, active.segment);
      sequence += 1;
    }
    return this.#group.length > 0;
  }

  /**
   * Turns the spare into the active segment. If there is no spare, waits for the disk space to
   * create one. Called only when all earlier records are durable.
   */
  async #beginSegment(): Promise<ActiveSegment> {
    const { disk, directory, label } = this.#options;
    const spare = await this.#spare.take();
    this.#pendingSegmentBytes = this.#options.segmentBytes;
    const segment = await beginSegment(
      disk,
      directory,
      spare,
      {
        label,
        firstSequence: this.#nextSequence,
        previous: this.#entryTable.last,
        key: this.#currentDataKey(),
      },
      (operation) => this.#spaceRetry.run(operation),
    );
    // Reopening gives errors the file's new name, which is not worth waiting for.
    const file = await disk.open(segment.path).catch((error: unknown) => {
      if (!isShortage(error)) throw error;
      return spare.file;
    });
    if (file !== spare.file) await spare.file.close();
    await this.#active?.file.close();
    this.#files.add(segment);
    this.#active = { segment, file, offset: SEGMENT_HEADER_BYTES };
    this.#pendingSegmentBytes = 0;
    this.#prepareSpare().catch(crash);
    return this.#active;
  }

  /** Creates the spare. A non-transient error fails the log. */
  async #prepareSpare(): Promise<void> {
    try {
      await this.#spare.prepare();
    } catch (error) {
      if (this.#closing === undefined) this.fail(error);
    }
  }

  #scheduleMarkSave(): void {
    this.#markTimer ??= this.#options.timers.after(MARK_DELAY_MS, () => {
      this.#markTimer = undefined;
      this.#saveDurableMark();
    });
  }

  #saveDurableMark(): void {
    const sequence = this.#lastDurableSequence;
    const mark = this.#durableMark;
    this.#markSave = this.#markSave
      .then(() =>
        this.#spaceRetry.run(async () => {
          if (mark.sequence < sequence) await mark.save(sequence);
        }),
      )
      .catch((error: unknown) => this.fail(error));
  }

  /**
   * Fails the log, and rejects the queued appends. The first failure is kept. After it nothing is
   * written, and no append resolves. LOG_CLOSED only rejects the appends, and does not count as a
   * failure.
   */
  fail(error: unknown): void {
    const isClosed = error instanceof LogError && error.code === 'LOG_CLOSED';
    if (!isClosed) {
      const isDiskError = error instanceof DiskError;
      this.#failure ??= isDiskError ? notDurable(this.#options.directory, error) : error;
      this.#spaceRetry.stop();
    }
    this.#queue.rejectAll(this.#failure ?? error);
  }
}

function logClosedError(): LogError {
  return new LogError('LOG_CLOSED', 'the log is closed');
}

function notDurable(directory: string, cause: DiskError): LogError {
  const message = `the log in ${directory} cannot be made durable: ${cause.message}`;
  return new LogError('FSYNC_FAILED', message, cause);
}
