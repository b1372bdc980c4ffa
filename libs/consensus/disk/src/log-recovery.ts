/**
 * Checks a log when it is opened, and finds its end. A bad record has one of two causes:
 *   - A torn write: a crash interrupted it. The record was never durable, and can be dropped.
 *   - Damage: the record had been durable, so an acknowledged entry may be lost.
 *
 * To distinguish them, a record holds three numbers besides its entry:
 *   - `sequence` numbers the records, without gaps. Entry indexes can repeat, because entries with
 *     which Raft overwrites the end of the log are appended like any others.
 *   - `synced` is the highest sequence that was durable when the record was written.
 *   - `acknowledged` is the highest index that this member had acknowledged at that time.
 *
 * First, segments that precede the log's base are removed. They are left over from a compaction
 * that a crash interrupted.
 *
 * Then each record is accepted if its checksums match, and its sequence, index, term and chain
 * continue the log. Any of these proves that the first rejected record is damage:
 *   - Its checksums match, so it was written whole.
 *   - A later segment exists. A segment is started only when everything before it is durable.
 *   - A later header in the file has a `synced` at or above the rejected record's sequence. Records
 *     from the same write prove nothing, because the blocks of one write reach the disk in any
 *     order.
 *   - A saved durable sequence (`durable-mark.ts`, `durable-note.ts`) covers the rejected record.
 *   - The last accepted record has an `acknowledged` above its own index.
 *
 * Damage makes the open fail with LOG_CORRUPT, unless the caller accepts the loss (`damage.ts`).
 * Then everything after the last good record is truncated. Segment files have a fixed size, so to
 * truncate one is to overwrite its end with zeros.
 *
 * Without such proof, the tail is truncated as a torn write. The tail might still be damage, and
 * hold entries that this member has acknowledged. So before the truncation, the highest index that
 * the tail could contain is reported to the caller.
 *
 * In every case, the accepted records of the last write are rewritten and synced, unless they are
 * known to be durable. They may have been only in the page cache. A sync alone is not enough,
 * because after a failed sync the kernel may treat such pages as clean.
 */
import { logIndex, nextChain } from '@kvstore/std';
import type { Disk, DiskFile, LogIndex, LogPosition } from '@kvstore/std';
import { LogError } from '@kvstore/sequencer';
import type { RecoveredLog } from '@kvstore/sequencer';
import type { Damage } from './damage.ts';
import { basePosition } from './log-base-file.ts';
import type { StoredBase } from './log-base-file.ts';
import { EntryIndex } from './entry-index.ts';
import { decryptedEntryOf, readEntries } from './entry-reader.ts';
import { LogCipher, type OpenedKeys } from './log-cipher.ts';
import { RECORD_HEADER_BYTES } from './log-record.ts';
import type { DecodedRecord, LogRecord, RecordHeader } from './log-record.ts';
import type { LogSegment } from './log-segment.ts';
import { RecordWindow } from './record-window.ts';
import {
  decodeHeader,
  firstSequenceOf,
  isSegmentName,
  SEGMENT_HEADER_BYTES,
} from './segment-header.ts';
import { joinPath } from './slot-file.ts';

const SCAN_CHUNK_BYTES = 4 << 20;
const REWRITE_CHUNK_BYTES = 1 << 20;
/** `EntryIndex` remembers the file positions of only some records, about this many bytes apart. */
export const SEEK_POINT_SPACING_BYTES = 64 << 10;

export interface RecoveredSegments {
  readonly segments: LogSegment[];
  readonly entryIndex: EntryIndex;
  readonly nextSequence: number;
  /** Offset of the next record in the last segment. */
  readonly tailOffset: number;
  /** The torn tail that was truncated, if any. */
  readonly truncatedTail: RecoveredLog['truncatedTail'];
}

interface LogFiles {
  readonly disk: Disk;
  readonly directory: string;
  readonly label: string;
  /** The data keys of all encrypted segments. */
  readonly keys: OpenedKeys;
}

/**
 * `durableSequence` is the sequence of the last record that is known to be durable. Rejects with
 * `LogError` LOG_CORRUPT.
 */
export async function recoverSegments(
  files: LogFiles,
  durableSequence: number,
  storedBase: StoredBase,
  damage: Damage,
): Promise<RecoveredSegments> {
  const { disk, directory } = files;
  const allNames = (await disk.list(directory)).filter(isSegmentName);
  const names = allNames.filter((name) => firstSequenceOf(name) >= storedBase.firstSequence);
  if (names.length < allNames.length) {
    const leftovers = allNames.slice(0, allNames.length - names.length);
    for (const name of leftovers) await disk.unlink(joinPath(directory, name));
    await disk.syncDirectory(directory);
  }
  const recovery = new LogRecovery(files, durableSequence, storedBase, damage);
  try {
    for (const [i, name] of names.entries()) {
      await recovery.readSegment(name, names[i + 1]);
    }
    recovery.checkDurableSequenceReached();
  } catch (error) {
    // `accept` rethrows the error, unless it is damage and the caller accepts the loss.
    await damage.accept(error);
    await recovery.cutOffDamage(names);
  }
  return recovery.result();
}

class LogRecovery {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #label: string;
  readonly #keys: OpenedKeys;
  readonly #durableSequence: number;
  readonly #damage: Damage;
  readonly #segments: LogSegment[] = [];
  readonly #entryIndex: EntryIndex;
  #nextSequence: number;
  #lastAcknowledged = 0;
  /** The `synced` field of the last accepted record. */
  #lastSynced = 0;
  /** Where the last group begins. A group is the records of one write. */
  #lastGroupOffset = 0;
  /** Where the next record is expected in the current segment. */
  #offset = 0;
  #tornTail: RecoveredLog['truncatedTail'];

  constructor(
    { disk, directory, label, keys }: LogFiles,
    knownDurableSequence: number,
    storedBase: StoredBase,
    damage: Damage,
  ) {
    this.#damage = damage;
    this.#disk = disk;
    this.#directory = directory;
    this.#label = label;
    this.#keys = keys;
    this.#durableSequence = knownDurableSequence;
    this.#entryIndex = new EntryIndex(SEEK_POINT_SPACING_BYTES, basePosition(storedBase));
    this.#nextSequence = storedBase.firstSequence;
  }

  /**
   * Reads and checks one segment. `nextName` is undefined for the last segment, which alone may
   * have a torn tail. Any other segment must have all records up to the first one of the next
   * segment.
   */
  async readSegment(name: string, nextName: string | undefined): Promise<void> {
    const path = joinPath(this.#directory, name);
    const file = await this.#disk.open(path);
    try {
      const segment = await this.#readHeader(file, path, name);
      this.#segments.push(segment);
      this.#offset = SEGMENT_HEADER_BYTES;
      this.#lastGroupOffset = SEGMENT_HEADER_BYTES;
      // All earlier records were durable when this segment was started.
      this.#lastSynced = this.#nextSequence - 1;
      const window = new RecordWindow(file, segment.fingerprint, SCAN_CHUNK_BYTES);
      const endSequence = nextName === undefined ? Infinity : firstSequenceOf(nextName);
      const stoppedAt = await this.#readRecords(segment, window, endSequence);
      if (nextName === undefined) await this.#finishTail(segment, file, window, stoppedAt);
      else if (this.#nextSequence !== endSequence) {
        const gap = `the next segment begins with record ${endSequence}: one is damaged or missing`;
        throw this.#corruptionError(path, `${describe(stoppedAt)}, but ${gap}`);
      }
    } finally {
      await file.close();
    }
  }

  /** Catches a log whose segments are all missing. Otherwise the last `readSegment` checks this. */
  checkDurableSequenceReached(): void {
    if (this.#nextSequence <= this.#durableSequence) {
      throw this.#corruptionError(this.#directory, this.#endsTooEarlyMessage());
    }
  }

  /**
   * Removes the segments after the damage, then zeroes everything after the last good record. A
   * crash meanwhile leaves either the damage or a log that ends before its saved durable sequence.
   * The next open detects both.
   */
  async cutOffDamage(names: readonly string[]): Promise<void> {
    for (const name of names.slice(this.#segments.length).toReversed()) {
      await this.#disk.unlink(joinPath(this.#directory, name));
    }
    await this.#disk.syncDirectory(this.#directory);
    this.#tornTail = undefined;
    const tail = this.#segments.at(-1);
    if (tail === undefined) return;
    const file = await this.#disk.open(tail.path);
    try {
      await this.#rewriteLastGroup(file);
      await writeZeros(file, this.#offset, tail.bytes - this.#offset);
      await file.sync();
    } finally {
      await file.close();
    }
  }

  result(): RecoveredSegments {
    return {
      segments: this.#segments,
      entryIndex: this.#entryIndex,
      nextSequence: this.#nextSequence,
      tailOffset: this.#offset,
      truncatedTail: this.#tornTail,
    };
  }

  /**
   * Reads a segment's header, and checks that the segment is this node's and continues the log.
   * Damage is reported at offset 0, where the header is.
   */
  async #readHeader(file: DiskFile, path: string, name: string): Promise<LogSegment> {
    const decoded = decodeHeader(await file.read(0, SEGMENT_HEADER_BYTES));
    if (decoded.kind === 'bad') throw this.#corruptionError(path, decoded.reason, 0);
    if (decoded.kind === 'foreign') throw foreignLogError(path, decoded.reason);
    const { header, fingerprint } = decoded;
    const bytes = await file.size();
    if (header.label !== this.#label) {
      const owner = `the segment belongs to "${header.label}", this node to "${this.#label}"`;
      throw foreignLogError(path, owner);
    }
    if (header.segmentBytes !== bytes) {
      const what = `the file has ${bytes} bytes instead of ${header.segmentBytes}`;
      throw this.#corruptionError(path, what, 0);
    }
    if (header.firstSequence !== firstSequenceOf(name)) {
      throw this.#corruptionError(
        path,
        `the file holds the segment of record ${header.firstSequence}`,
        0,
      );
    }
    if (header.firstSequence !== this.#nextSequence) {
      throw this.#corruptionError(
        path,
        `record ${this.#nextSequence} should come first: a file is missing`,
        0,
      );
    }
    // Only an encrypted segment has an encryption header. The chain of `previous` is then stored in
    // the encryption header, not in the plain header.
    const cipher = header.encryption && LogCipher.open(this.#keys, header.encryption, path);
    const previous = { ...header.previous, chain: cipher?.startChain ?? header.previous.chain };
    if (!samePosition(previous, this.#entryIndex.last)) {
      throw this.#corruptionError(path, 'the segment does not continue the one before', 0);
    }
    const { firstSequence } = header;
    // `EntryIndex.add` lowers `lowestIndex` as the records are accepted.
    return { path, firstSequence, previous, fingerprint, cipher, bytes, lowestIndex: Infinity };
  }

  /**
   * Accepts records up to the sequence `endSequence` (exclusive), or up to the first one that
   * cannot be decoded. Returns what was found after the last accepted record. The kind 'unused'
   * stands for empty space, and also for reaching `endSequence` or the end of the file.
   */
  async #readRecords(
    segment: LogSegment,
    window: RecordWindow,
    endSequence: number,
  ): Promise<DecodedRecord> {
    while (this.#nextSequence < endSequence) {
      if (segment.bytes - this.#offset < RECORD_HEADER_BYTES) break;
      const decoded = window.peek(this.#offset) ?? (await window.load(this.#offset));
      if (decoded.kind !== 'record') return decoded;
      const entry = decryptedEntryOf(decoded.record, segment);
      // This must be damage: the key is right, because it has decrypted the segment's header, and a
      // torn record would have failed its checksum.
      if (entry === undefined)
        throw this.#corruptionError(segment.path, 'the record cannot be decrypted');
      // In an encrypted segment, `entry` is a decrypted copy, which replaces the stored entry.
      const record = entry === decoded.record.entry ? decoded.record : { ...decoded.record, entry };
      // A record may go back to an earlier index. When Raft overwrites the end of the log, the new
      // entries are simply appended to the file.
      const isNextIndex = entry.index === this.#entryIndex.last.index + 1;
      const previous = isNextIndex
        ? this.#entryIndex.last
        : await this.#positionBefore(segment, entry.index);
      this.#checkRecord(segment, record, previous);
      this.#acceptRecord(record, segment);
    }
    return { kind: 'unused' };
  }

  #acceptRecord(record: LogRecord, segment: LogSegment): void {
    // The records of a group all have the same `synced`, so a new value begins a new group.
    if (record.synced !== this.#lastSynced) {
      this.#lastSynced = record.synced;
      this.#lastGroupOffset = this.#offset;
    }
    this.#lastAcknowledged = record.acknowledged;
    this.#entryIndex.add(record.entry, segment, this.#offset, record.bytes);
    this.#nextSequence += 1;
    this.#offset += record.bytes;
  }

  #checkRecord(segment: LogSegment, record: LogRecord, previous: LogPosition | undefined): void {
    const { entry, sequence, synced } = record;
    const fail = (what: string): LogError => this.#corruptionError(segment.path, what);
    if (sequence !== this.#nextSequence) throw fail(`record ${sequence} is out of sequence here`);
    if (synced >= sequence)
      throw fail('the record claims to have been durable before it was written');
    if (previous === undefined) throw fail(`entry ${entry.index} does not continue the log`);
    if (entry.term < previous.term) throw fail(`the term goes back to ${entry.term}`);
    const { index, term, kind, body } = entry;
    if (nextChain(previous.chain, index, term, kind, body) !== entry.chain) {
      throw fail(`the chain breaks at entry ${index}`);
    }
  }

  /** The position before `index`, for an entry that replaces the end of the log from there on. */
  async #positionBefore(segment: LogSegment, index: LogIndex): Promise<LogPosition | undefined> {
    const { base, last } = this.#entryIndex;
    if (index === base.index + 1) return base;
    if (index <= base.index || index > last.index) return undefined;
    const previousIndex = (index - 1) as LogIndex;
    // A byte limit of 0 is enough, because the first entry is always returned.
    const { entries } = await readEntries(
      this.#disk,
      this.#entryIndex,
      previousIndex,
      previousIndex,
      0,
    );
    const entry = entries[0];
    if (entry === undefined)
      throw this.#corruptionError(segment.path, `entry ${previousIndex} cannot be found`);
    return { index: entry.index, term: entry.term, chain: entry.chain };
  }

  /**
   * Examines the bytes after the last good record of the last segment. Throws if anything proves
   * that a durable record is lost. Otherwise rewrites the last group, and zeroes those bytes as a
   * torn write.
   */
  async #finishTail(
    segment: LogSegment,
    file: DiskFile,
    window: RecordWindow,
    stoppedAt: DecodedRecord,
  ): Promise<void> {
    let proof: RecordHeader | undefined;
    let lastReadable = { index: this.#entryIndex.last.index, end: this.#offset };
    // Visit the intact headers in the rest of the file. Stop (by returning true) at one whose
    // `synced` proves that the rejected record (`#nextSequence`) was durable.
    const usedEnd = await window.scanHeaders(this.#offset, (header, at) => {
      lastReadable = { index: header.index, end: at + header.bytes };
      if (header.synced < this.#nextSequence) return false;
      proof = header;
      return true;
    });
    if (proof !== undefined) {
      const what = `${describe(stoppedAt)}, but record ${proof.sequence} after it says that it was durable`;
      throw this.#corruptionError(segment.path, what);
    }
    if (this.#nextSequence <= this.#durableSequence) {
      throw this.#corruptionError(
        segment.path,
        `${describe(stoppedAt)}; ${this.#endsTooEarlyMessage()}`,
      );
    }
    if (this.#lastAcknowledged > this.#entryIndex.last.index) {
      const what = `${describe(stoppedAt)}, but entry ${this.#lastAcknowledged} had been acknowledged`;
      throw this.#corruptionError(segment.path, what);
    }
    await this.#rewriteLastGroup(file);
    const bytes = usedEnd - this.#offset;
    if (bytes > 0) {
      // The bytes from the last readable record to the last non-zero byte (`usedEnd`) may have been
      // more records. Assume the worst case, in which each was only a header.
      const unreadableBytes = Math.max(0, usedEnd - lastReadable.end);
      const unreadableEntriesMax = Math.ceil(unreadableBytes / RECORD_HEADER_BYTES);
      await this.#damage.acceptTornTail(logIndex(lastReadable.index + unreadableEntriesMax));
      this.#tornTail = { file: segment.path, offset: this.#offset, bytes };
      await writeZeros(file, this.#offset, bytes);
    }
    await file.sync();
    await this.#disk.syncDirectory(this.#directory);
  }

  /**
   * Rewrites the last records, which may be only in the page cache, unless they are known to be
   * durable.
   */
  async #rewriteLastGroup(file: DiskFile): Promise<void> {
    if (this.#durableSequence >= this.#nextSequence - 1) return;
    for (let at = this.#lastGroupOffset; at < this.#offset; at += REWRITE_CHUNK_BYTES) {
      const length = Math.min(REWRITE_CHUNK_BYTES, this.#offset - at);
      await file.write(at, await file.read(at, length));
    }
  }

  #endsTooEarlyMessage(): string {
    return (
      `the log ends after record ${this.#nextSequence - 1}, ` +
      `but record ${this.#durableSequence} was durable`
    );
  }

  #corruptionError(path: string, what: string, offset = this.#offset): LogError {
    return new LogError(
      'LOG_CORRUPT',
      `the log is damaged in ${path} at byte ${offset}, record ${this.#nextSequence} ` +
        `(entry ${this.#entryIndex.last.index + 1}): ${what}. Entries that were acknowledged may be lost here`,
    );
  }
}

function foreignLogError(path: string, what: string): LogError {
  return new LogError('LOG_FOREIGN', `${path} cannot be used: ${what}`);
}

function describe(stoppedAt: DecodedRecord): string {
  switch (stoppedAt.kind) {
    case 'unused':
      return 'there is no record here';
    case 'bad':
      return stoppedAt.header === undefined
        ? stoppedAt.reason
        : `${stoppedAt.reason} (entry ${stoppedAt.header.index})`;
    case 'record':
    case 'incomplete':
      return 'a record begins here';
  }
}

async function writeZeros(file: DiskFile, offset: number, bytes: number): Promise<void> {
  const zeros = new Uint8Array(Math.min(bytes, REWRITE_CHUNK_BYTES));
  for (let at = 0; at < bytes; at += zeros.length) {
    await file.write(offset + at, zeros.subarray(0, Math.min(zeros.length, bytes - at)));
  }
}

function samePosition(a: LogPosition, b: LogPosition): boolean {
  return a.index === b.index && a.term === b.term && a.chain === b.chain;
}
