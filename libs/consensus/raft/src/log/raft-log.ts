/**
 * The log of one Raft node (thesis 3.5), as far as it is in memory: the base, the terms of all
 * later entries, and the newest entries in full (the tail). The driver, which is the code around
 * the Raft core, does the IO. An entry is "handed out" to the driver twice: by `takeAppend` to be
 * written, and by `takeCommitted` once it is committed.
 *
 * An entry is "settled" once it is both durable and committed. After it has been handed out as
 * committed, a settled entry stays in the tail only as a cache for followers.
 *
 *   base | base+1 .. beforeTail | beforeTail+1 .. settled | settled+1 .. last
 *        | terms only           | in the tail, as a cache | in the tail, still needed
 *
 * `cut` removes the oldest entries from the log, and `truncate` the newest. Eviction removes
 * entries only from memory.
 *
 * Invariants
 *   1. base ≤ committed ≤ last, durable ≤ last, handed out ≤ last. The commit index never goes down.
 *   2. Entries above `beforeTail` are in memory. Only settled entries are evicted from memory.
 *   3. Nothing at or below the commit index is ever truncated.
 *   4. The chain of an entry continues that of the entry before it; callers of `append` have
 *      checked that.
 *   5. After `evictSettledEntries`, that cache takes at most `tailBytesMax`.
 *   6. `configurations` has the base's configuration, plus one per configuration entry still in the
 *      log.
 *
 * After a restart no entry is in memory, and the commit index is that of the base until a leader
 * reports more. Unlike in the picture, unsettled entries may then lie below the tail, on disk only.
 * Those are never handed out.
 */
import {
  assert,
  LOG_START,
  logIndex,
  nextChain,
  type Chain,
  type LogIndex,
  type LogPosition,
  type Term,
} from '@kvstore/std';
import { entryBytes, EntryKind, positionOf, type Entry } from '../entry.ts';
import { ConfigurationLog } from '../membership/configuration-log.ts';
import type { Configuration, LogBase } from '../membership/configuration.ts';
import type { RestoredState } from '../raft-config.ts';
import { LostEntriesError } from './lost-entries.ts';
import { PendingWrites } from './pending-writes.ts';
import { TermSpans } from './term-spans.ts';

/** How many emptied slots may accumulate at the front of `#tail` before they are removed. */
const EMPTY_SLOTS_MAX = 1024;

export interface LogOptions {
  readonly tailBytesMax: number;
  readonly decodeConfiguration: (body: Uint8Array) => Configuration | undefined;
}

export class RaftLog {
  readonly configurations: ConfigurationLog;
  readonly #options: LogOptions;
  readonly #termSpans: TermSpans;
  readonly #pendingWrites = new PendingWrites();
  /**
   * The term that this replica entered when it lost the end of its log to damage. 0 if nothing was
   * lost.
   */
  readonly #repairTerm: Term;
  /**
   * Eviction empties a slot instead of shifting the array. So the first `#tailOffset` slots are
   * empty, and `#tail[#tailOffset]` is the entry after `#beforeTail`.
   */
  #tail: (Entry | undefined)[] = [];
  #tailOffset = 0;
  #base: LogBase;
  #beforeTail: LogPosition;
  #last: LogPosition;
  #commitIndex: LogIndex;
  #durableIndex: LogIndex;
  #settledIndex: LogIndex;
  /** The indexes up to which `takeAppend` and `takeCommitted` have handed out entries. */
  #appendTakenIndex: LogIndex;
  #commitTakenIndex: LogIndex;
  #isInstallPending = false;
  #settledBytes = 0;
  #unsettledBytes = 0;

  constructor(restored: RestoredState, options: LogOptions) {
    const { base, configurations } = restored;
    const { index } = base.position;
    this.#options = options;
    this.#repairTerm = restored.repairTerm;
    this.#termSpans = new TermSpans(base.position, restored.spans);
    this.configurations = new ConfigurationLog(
      { index, configuration: base.configuration },
      configurations,
    );
    this.#base = base;
    this.#commitIndex = index;
    this.#settledIndex = index;
    this.#commitTakenIndex = index;
    this.#beforeTail = restored.last;
    this.#last = restored.last;
    this.#durableIndex = restored.last.index;
    this.#appendTakenIndex = restored.last.index;
  }

  get last(): LogPosition {
    return this.#last;
  }

  get commitIndex(): LogIndex {
    return this.#commitIndex;
  }

  /** Highest index known durable on this replica. */
  get durableIndex(): LogIndex {
    return this.#durableIndex;
  }

  /** Bytes in memory of entries that are not yet durable here or not yet committed. */
  get unsettledBytes(): number {
    return this.#unsettledBytes;
  }

  /** Position and configuration before the first entry. */
  get base(): LogBase {
    return this.#base;
  }

  /** Undefined above the last entry and below the base. 0 at index 0. */
  termAt(index: LogIndex): Term | undefined {
    if (index === this.#last.index) return this.#last.term;
    if (index > this.#last.index || index < this.#base.position.index) return undefined;
    return this.#termSpans.termAt(index);
  }

  /** Index, term and chain of the base, an entry in the tail, or the entry just before the tail. */
  positionAt(index: LogIndex): LogPosition | undefined {
    if (index === this.#last.index) return this.#last;
    if (index === this.#beforeTail.index) return this.#beforeTail;
    if (index === this.#base.position.index) return this.#base.position;
    const entry = this.entryAt(index);
    return entry === undefined ? undefined : positionOf(entry);
  }

  chainAt(index: LogIndex): Chain | undefined {
    return this.positionAt(index)?.chain;
  }

  entryAt(index: LogIndex): Entry | undefined {
    if (index <= this.#beforeTail.index || index > this.#last.index) return undefined;
    return this.#entry(index);
  }

  /**
   * Returns the entry at `from`, and as many more as fit in `maxBytes`. Returns none if `from` is
   * not in the tail.
   */
  entriesFrom(from: LogIndex, maxBytes: number): readonly Entry[] {
    if (from <= this.#beforeTail.index || from > this.#last.index) return [];
    let to: number = from;
    let bytes = entryBytes(this.#entry(from));
    while (to < this.#last.index) {
      bytes += entryBytes(this.#entry(to + 1));
      if (bytes > maxBytes) break;
      to++;
    }
    return this.#entriesAfter(logIndex(from - 1), logIndex(to));
  }

  /**
   * True while entries that this replica acknowledged may be missing, because it lost the end of
   * its log.
   *
   * The repair ends once the log has an entry whose term is at least `#repairTerm`. Such an entry
   * comes from a leader that has every committed entry, because it was elected without this
   * replica. The two logs match up to that entry, so the lost committed entries are back.
   */
  get isUnderRepair(): boolean {
    return this.#last.term < this.#repairTerm;
  }

  /**
   * Whether a candidate's log, which ends at this index and term, is at least as up to date as this
   * one (thesis 3.6.1). Always false if the candidate's last term is below `#repairTerm`, because
   * the candidate may then lack entries that this replica has lost.
   */
  isCandidateUpToDate(lastIndex: LogIndex, lastTerm: Term): boolean {
    if (lastTerm < this.#repairTerm) return false;
    if (lastTerm !== this.#last.term) return lastTerm > this.#last.term;
    return lastIndex >= this.#last.index;
  }

  /**
   * The highest index ≤ `index` with a term ≤ `termMax`: the last place where two logs may agree.
   */
  lastIndexWithTermAtMost(index: LogIndex, termMax: Term): LogIndex {
    return this.#termSpans.lastIndexWithTermAtMost(
      logIndex(Math.min(index, this.#last.index)),
      termMax,
    );
  }

  /** Appends a new entry on the leader. The log owns `body` from here on. */
  appendNew(term: Term, kind: EntryKind, body: Uint8Array): Entry {
    const index = logIndex(this.#last.index + 1);
    const chain = nextChain(this.#last.chain, index, term, kind, body);
    const entry: Entry = { index, term, kind, chain, body };
    this.append(entry);
    return entry;
  }

  /** False for a configuration that this replica cannot read. */
  canDecode(entry: Entry): boolean {
    if (entry.kind !== EntryKind.configuration) return true;
    return this.#options.decodeConfiguration(entry.body) !== undefined;
  }

  /** Appends the next entry. The caller has verified its chain, and checked `canDecode`. */
  append(entry: Entry): void {
    assert(entry.index === this.#last.index + 1, 'an appended entry does not follow the last');
    assert(entry.term >= this.#last.term, 'an appended entry is of an older term than the last');
    if (entry.kind === EntryKind.configuration) this.#appendConfiguration(entry);
    this.#tail.push(entry);
    this.#termSpans.extend(entry.index, entry.term);
    this.#last = positionOf(entry);
    this.#unsettledBytes += entryBytes(entry);
  }

  /** Removes the entries after `last`, which must be a position of this log. */
  truncate(last: LogPosition): void {
    assert(last.index < this.#last.index, 'a truncation must remove at least one entry');
    assert(last.index >= this.#commitIndex, 'a truncation must not remove a committed entry');
    while (this.#last.index > Math.max(last.index, this.#beforeTail.index)) this.#dropLast();
    // After a restart, even uncommitted entries may be on disk only, so a truncation can reach
    // below the tail.
    if (last.index < this.#beforeTail.index) this.#beforeTail = last;
    this.#last = last;
    this.#termSpans.truncate(last.index);
    this.#pendingWrites.truncate(last.index);
    this.configurations.truncate(last.index);
    this.#durableIndex = logIndex(Math.min(this.#durableIndex, last.index));
    this.#appendTakenIndex = logIndex(Math.min(this.#appendTakenIndex, last.index));
  }

  /**
   * Compacts the log up to `position`. The dropped entries must be durable here, and handed out as
   * committed. Returns the new base, which the driver makes durable before it deletes files. `note`
   * is opaque data that the driver stores with the base.
   */
  cut(position: LogPosition, note: Uint8Array): LogBase {
    const { index } = position;
    assert(index > this.#base.position.index, 'a cut must be above the base');
    assert(
      index <= this.#durableIndex && index <= this.#commitTakenIndex,
      'a cut must drop only entries that are durable and handed out as committed',
    );
    assert(this.termAt(index) === position.term, 'the term of a cut must match the log');
    const knownChain = this.chainAt(index);
    assert(
      knownChain === undefined || knownChain === position.chain,
      'the chain of a cut must match the log',
    );
    const { configuration } = this.configurations.at(index);
    this.#base = { position, configuration, note };
    if (index < this.#last.index) this.#termSpans.compactTo(position);
    else this.#termSpans.reset(position);
    this.configurations.compactTo(index);
    while (this.#beforeTail.index < index) this.#evictOldest();
    return this.#base;
  }

  /** Replaces the whole log by `base`, which a leader has committed. */
  install(base: LogBase): void {
    const { position, configuration } = base;
    assert(position.index > this.#commitIndex, 'an installed base must be above the commit index');
    this.#tail = [];
    this.#tailOffset = 0;
    this.#settledBytes = 0;
    this.#unsettledBytes = 0;
    this.#base = base;
    this.#beforeTail = position;
    this.#last = position;
    this.#termSpans.reset(position);
    this.configurations.reset({ index: position.index, configuration });
    this.#pendingWrites.truncate(LOG_START.index);
    // Nothing of the new log counts as durable until the driver has written the base
    // (`takeInstall`, then `markPersisted`).
    this.#durableIndex = LOG_START.index;
    this.#appendTakenIndex = position.index;
    this.#settledIndex = position.index;
    this.#commitIndex = position.index;
    this.#isInstallPending = true;
  }

  /** A base to make durable in place of the whole log, handed out once. */
  takeInstall(): LogBase | undefined {
    if (!this.#isInstallPending) return undefined;
    this.#isInstallPending = false;
    const { index, term } = this.#base.position;
    this.#pendingWrites.add(index, term);
    return this.#base;
  }

  /**
   * Raises the commit index to `index`; never lowers it. Throws `LostEntriesError` if the log ends
   * before `index`: this replica has then lost entries that it acknowledged.
   */
  commitTo(index: LogIndex): void {
    if (index <= this.#commitIndex) return;
    if (index > this.#last.index) throw new LostEntriesError(index, this.#last.index);
    this.#commitIndex = index;
    this.#settle();
  }

  /**
   * Records that the driver has finished the disk write that ends at this index and term. Returns
   * whether the durable index has advanced.
   */
  markPersisted(index: LogIndex, term: Term): boolean {
    // The result is below `index` if the log was truncated while the write was in progress.
    const durableUpTo = this.#pendingWrites.complete(index, term);
    if (durableUpTo === undefined || durableUpTo <= this.#durableIndex) return false;
    assert(
      durableUpTo <= this.#appendTakenIndex,
      'entries must be handed out before they become durable',
    );
    this.#durableIndex = durableUpTo;
    this.#settle();
    return true;
  }

  get hasInstall(): boolean {
    return this.#isInstallPending;
  }

  get hasAppend(): boolean {
    return this.#appendTakenIndex < this.#last.index;
  }

  /** Entries to make durable, handed out once. */
  takeAppend(): readonly Entry[] {
    if (!this.hasAppend) return [];
    const entries = this.#entriesAfter(this.#appendTakenIndex, this.#last.index);
    this.#appendTakenIndex = this.#last.index;
    this.#pendingWrites.add(this.#last.index, this.#last.term);
    return entries;
  }

  get hasNewlyCommitted(): boolean {
    return this.#commitTakenIndex < this.#commitIndex;
  }

  /** Newly committed entries that are in memory, handed out once. */
  takeCommitted(): readonly Entry[] {
    const from = logIndex(Math.max(this.#commitTakenIndex, this.#beforeTail.index));
    this.#commitTakenIndex = this.#commitIndex;
    return from < this.#commitIndex ? this.#entriesAfter(from, this.#commitIndex) : [];
  }

  /**
   * Evicts the oldest settled entries from memory, until the rest fit in `tailBytesMax`. An entry
   * stays until it has been handed out as committed.
   */
  evictSettledEntries(): void {
    const { tailBytesMax } = this.#options;
    const lastEvictableIndex = Math.min(this.#settledIndex, this.#commitTakenIndex);
    while (this.#settledBytes > tailBytesMax && this.#beforeTail.index < lastEvictableIndex) {
      this.#evictOldest();
    }
    const isMostlyEmpty = this.#tailOffset * 2 > this.#tail.length;
    if (this.#tailOffset > EMPTY_SLOTS_MAX && isMostlyEmpty) {
      this.#tail = this.#tail.slice(this.#tailOffset);
      this.#tailOffset = 0;
    }
  }

  /** Checks invariants 1 and 2, in constant time. */
  checkInvariants(): void {
    assert(this.#base.position.index <= this.#beforeTail.index, 'the tail begins below the base');
    assert(this.#base.position.index <= this.#commitIndex, 'the base must be committed');
    assert(this.#beforeTail.index <= this.#last.index, 'the tail ends before it begins');
    const tailLength = this.#tail.length - this.#tailOffset;
    assert(tailLength === this.#last.index - this.#beforeTail.index, 'the tail has a gap');
    assert(
      this.#commitIndex <= this.#last.index,
      'the commit index must not exceed the last index',
    );
    assert(
      this.#durableIndex <= this.#appendTakenIndex,
      'the durable index must not exceed what was handed out',
    );
    assert(
      this.#appendTakenIndex <= this.#last.index,
      'the entries handed out must not exceed the last index',
    );
    assert(
      this.#commitTakenIndex <= this.#commitIndex,
      'the entries reported as committed must not exceed the commit index',
    );
    assert(
      this.#settledBytes >= 0 && this.#unsettledBytes >= 0,
      'the byte counts must not be negative',
    );
  }

  /**
   * Advances `#settledIndex`, and moves the sizes of the newly settled entries from
   * `#unsettledBytes` to `#settledBytes`.
   */
  #settle(): void {
    const settled = logIndex(Math.min(this.#durableIndex, this.#commitIndex));
    if (settled <= this.#settledIndex) return;
    const from = Math.max(this.#settledIndex, this.#beforeTail.index) + 1;
    for (let index = from; index <= settled; index++) {
      const bytes = entryBytes(this.#entry(index));
      this.#unsettledBytes -= bytes;
      this.#settledBytes += bytes;
    }
    this.#settledIndex = settled;
  }

  #appendConfiguration(entry: Entry): void {
    const configuration = this.#options.decodeConfiguration(entry.body);
    assert(configuration !== undefined, 'an appended configuration must be decodable');
    this.configurations.append(entry.index, configuration);
  }

  /** Drops the oldest entry in memory, which is settled. */
  #evictOldest(): void {
    const entry = this.#entry(logIndex(this.#beforeTail.index + 1));
    this.#settledBytes -= entryBytes(entry);
    this.#beforeTail = positionOf(entry);
    this.#tail[this.#tailOffset++] = undefined;
  }

  #dropLast(): void {
    this.#unsettledBytes -= entryBytes(this.#tail.pop() as Entry);
    this.#last = this.positionAt(logIndex(this.#last.index - 1)) as LogPosition;
  }

  /** Entries after `from` up to and including `to`. */
  #entriesAfter(from: LogIndex, to: LogIndex): Entry[] {
    return this.#tail.slice(this.#slotOf(from + 1), this.#slotOf(to + 1)) as Entry[];
  }

  #entry(index: number): Entry {
    return this.#tail[this.#slotOf(index)] as Entry;
  }

  /** Converts a log index to an array index of `#tail`. */
  #slotOf(index: number): number {
    const firstIndexInTail = this.#beforeTail.index + 1;
    return this.#tailOffset + (index - firstIndexInTail);
  }
}
