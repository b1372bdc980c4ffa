/**
 * A sparse index of the log in memory: one "place" (a record's file location) per 64 KiB of
 * records. The index also holds the terms of the entries, and the log's last position.
 *
 * Invariants
 *   1. Places are sorted by strictly increasing log index. The records from one place up to the
 *      next are contiguous in one file, and have consecutive indexes.
 *   2. An entry at or below the last index replaces the old entry there, and cuts off everything
 *      after it.
 *   3. Entries at or below the base are not found. No place is in a segment that was deleted.
 */
import { assert, LOG_START, logIndex } from '@kvstore/std';
import type { LogIndex, LogPosition } from '@kvstore/std';
import { EntryKind, TermSpans } from '@kvstore/raft';
import type { Entry, TermSpan } from '@kvstore/raft';
import type { LogSegment } from './log-segment.ts';

export interface Place {
  readonly index: LogIndex;
  readonly segment: LogSegment;
  readonly offset: number;
}

/** The records from one place up to the next. */
export interface Run {
  readonly place: Place;
  /** The index at which the next place begins. */
  readonly until: number;
  /** Upper bound on the size of the run's records. Infinity at the end of a segment. */
  readonly bytesMax: number;
}

export class EntryIndex {
  readonly #spacingBytes: number;
  readonly #spans: TermSpans;
  #places: Place[] = [];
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
  #cuts = 0;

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
  get cutCount(): number {
    return this.#cuts;
  }

  /**
   * Records the location at which an entry was written. The entry gets a place of its own, unless
   * it directly follows the previous entry in the file and lies within `#spacingBytes` of the last
   * place.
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
    const place = this.#places[this.#places.length - 1];
    const adjacent = segment === this.#endSegment && offset === this.#endOffset && !replacesSuffix;
    const near = place !== undefined && offset - place.offset < this.#spacingBytes;
    if (!adjacent || !near) this.#places.push({ index: entry.index, segment, offset });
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
    let high = this.#places.length;
    while (high - low > 1) {
      const middle = (low + high) >>> 1;
      if ((this.#places[middle] as Place).index <= index) low = middle;
      else high = middle;
    }
    const place = this.#places[low] as Place;
    const next = this.#places[low + 1];
    return {
      place,
      until: next?.index ?? this.#last.index + 1,
      bytesMax: next?.segment === place.segment ? next.offset - place.offset : Infinity,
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
    this.#cuts += 1;
    if (base.index < this.#last.index) this.#spans.cut(base);
    else this.#spans.reset(base);
    this.#base = base;
    const at = this.#places.findIndex(({ segment }) => segment === first);
    this.#places = at < 0 ? [] : this.#places.slice(at);
    this.#configurations = this.#configurations.filter(({ index }) => index > base.index);
  }

  /** Replaces the whole log by `base`. */
  reset(base: LogPosition): void {
    this.#cuts += 1;
    this.#spans.reset(base);
    this.#base = base;
    this.#last = base;
    this.#places = [];
    this.#configurations = [];
    this.#endSegment = undefined;
  }

  #truncateFrom(index: LogIndex): void {
    this.#cuts += 1;
    this.#spans.truncate(logIndex(index - 1));
    while ((this.#places.at(-1)?.index ?? 0) >= index) this.#places.pop();
    while ((this.#configurations.at(-1)?.index ?? 0) >= index) this.#configurations.pop();
  }
}
