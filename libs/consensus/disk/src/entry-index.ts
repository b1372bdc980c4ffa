/**
 * A sparse index of the log in memory: one seek point (a record's file location) per 64 KiB of
 * records, and one wherever the records are not contiguous. The index also holds the terms of the
 * entries, the configuration entries, and the log's last position.
 *
 * Invariants
 *   1. Seek points are sorted by strictly increasing log index. The records from one seek point up
 *      to the next are contiguous in one file, and have consecutive indexes.
 *   2. An entry added at or below the last index replaces the old entry there, and cuts off
 *      everything after it.
 *   3. Entries at or below the base are not found. No seek point is in a segment that was deleted.
 */
import { assert, LOG_START, logIndex } from '@kvstore/std';
import type { LogIndex, LogPosition } from '@kvstore/std';
import { EntryKind, TermSpans } from '@kvstore/raft';
import type { Entry, TermSpan } from '@kvstore/raft';
import type { LogSegment } from './log-segment.ts';

export interface SeekPoint {
  readonly index: LogIndex;
  readonly segment: LogSegment;
  readonly offset: number;
}

/** The records from one seek point up to the next. */
export interface Run {
  readonly start: SeekPoint;
  /** The index after the run's last entry. */
  readonly endIndex: number;
  /** Upper bound on the size of the run's records. Infinity at the end of a segment. */
  readonly bytesMax: number;
}

export class EntryIndex {
  readonly #spacingBytes: number;
  readonly #spans: TermSpans;
  #seekPoints: SeekPoint[] = [];
  /**
   * The configuration entries are kept in memory whole, because there are only one or two for each
   * change of members.
   */
  #configurations: Entry[] = [];
  #base: LogPosition;
  #last: LogPosition;
  /** The segment of the newest record, and the offset right after that record. */
  #endSegment: LogSegment | undefined;
  #endOffset = 0;
  #removalCount = 0;

  constructor(spacingBytes: number, base: LogPosition = LOG_START) {
    this.#spacingBytes = spacingBytes;
    this.#spans = new TermSpans(base, []);
    this.#base = base;
    this.#last = base;
  }

  /** The position before the first entry. */
  get base(): LogPosition {
    return this.#base;
  }

  get last(): LogPosition {
    return this.#last;
  }

  get spans(): readonly TermSpan[] {
    return this.#spans.list;
  }

  /** Configuration entries of the log, in order. */
  get configurations(): readonly Entry[] {
    return this.#configurations;
  }

  /**
   * Counts how often entries were removed, by compaction at the start of the log or by truncation
   * at its end. A read restarts if this count changes while the read runs.
   */
  get removalCount(): number {
    return this.#removalCount;
  }

  /**
   * Records the location at which an entry was written. The entry gets a seek point of its own,
   * unless it directly follows the previous entry in the file and lies within `#spacingBytes` of
   * the last seek point.
   */
  add(entry: Entry, segment: LogSegment, offset: number, bytes: number): void {
    assert(entry.index > this.#base.index, 'an added entry must be above the base');
    assert(entry.index <= this.#last.index + 1, 'an added entry must not leave a gap in the log');
    segment.lowestIndex = Math.min(segment.lowestIndex, entry.index);
    const replacesSuffix = entry.index <= this.#last.index;
    if (replacesSuffix) this.#truncateFrom(entry.index);
    this.#spans.extend(entry.index, entry.term);
    if (entry.kind === EntryKind.configuration) {
      this.#configurations.push({ ...entry, body: entry.body.slice() });
    }
    const seekPoint = this.#seekPoints[this.#seekPoints.length - 1];
    const adjacent = segment === this.#endSegment && offset === this.#endOffset && !replacesSuffix;
    const near = seekPoint !== undefined && offset - seekPoint.offset < this.#spacingBytes;
    if (!adjacent || !near) this.#seekPoints.push({ index: entry.index, segment, offset });
    this.#last = { index: entry.index, term: entry.term, chain: entry.chain };
    this.#endSegment = segment;
    this.#endOffset = offset + bytes;
  }

  /** The run that has the entry at `index`. */
  locate(index: LogIndex): Run {
    assert(
      index > this.#base.index && index <= this.#last.index,
      'the entry to locate must be in the log',
    );
    let low = 0;
    let high = this.#seekPoints.length;
    while (high - low > 1) {
      const middle = (low + high) >>> 1;
      if ((this.#seekPoints[middle] as SeekPoint).index <= index) low = middle;
      else high = middle;
    }
    const seekPoint = this.#seekPoints[low] as SeekPoint;
    const next = this.#seekPoints[low + 1];
    return {
      start: seekPoint,
      endIndex: next?.index ?? this.#last.index + 1,
      bytesMax: next?.segment === seekPoint.segment ? next.offset - seekPoint.offset : Infinity,
    };
  }

  /**
   * Drops the start of the log, for compaction. `base` becomes the new base, and `first` is the
   * segment that begins right after it.
   */
  cut(base: LogPosition, first: LogSegment): void {
    assert(
      base.index > this.#base.index && base.index <= this.#last.index,
      'the new base must be above the old base, and within the log',
    );
    this.#removalCount += 1;
    if (base.index < this.#last.index) this.#spans.compactTo(base);
    else this.#spans.reset(base);
    this.#base = base;
    const at = this.#seekPoints.findIndex(({ segment }) => segment === first);
    this.#seekPoints = at < 0 ? [] : this.#seekPoints.slice(at);
    this.#configurations = this.#configurations.filter(({ index }) => index > base.index);
  }

  /** Replaces the whole log by `base`. */
  reset(base: LogPosition): void {
    this.#removalCount += 1;
    this.#spans.reset(base);
    this.#base = base;
    this.#last = base;
    this.#seekPoints = [];
    this.#configurations = [];
    this.#endSegment = undefined;
  }

  #truncateFrom(index: LogIndex): void {
    this.#removalCount += 1;
    this.#spans.truncate(logIndex(index - 1));
    while ((this.#seekPoints.at(-1)?.index ?? 0) >= index) this.#seekPoints.pop();
    while ((this.#configurations.at(-1)?.index ?? 0) >= index) this.#configurations.pop();
  }
}
