/**
 * The term of every entry of the log, stored as runs of equal term (spans). That takes a few
 * numbers per leader instead of one per entry. If entries 1 to 5 have the terms 1, 1, 4, 4, 4, the
 * spans are (term 1, from index 1) and (term 4, from index 3).
 *
 * Invariants: first indexes and terms both strictly ascend, and the first span begins right above
 * the base. Only the log knows where the newest span ends.
 */
import { assert, logIndex, type LogIndex, type LogPosition, type Term } from '@kvstore/std';

/** Entries from `firstIndex` to the one before the next span have this term. */
export interface TermSpan {
  readonly term: Term;
  readonly firstIndex: LogIndex;
}

/** The position before the first entry. */
type TermBase = Pick<LogPosition, 'index' | 'term'>;

export class TermSpans {
  #base: TermBase;
  #spans: TermSpan[] = [];

  constructor(base: TermBase, spans: readonly TermSpan[]) {
    this.#base = base;
    for (const span of spans) this.#push(span);
  }

  get list(): readonly TermSpan[] {
    return this.#spans;
  }

  /** Term at `index`, which is the base or an entry of the log. */
  termAt(index: LogIndex): Term {
    const spanPosition = this.#findSpanPosition(index);
    return spanPosition < 0 ? this.#base.term : this.#spanAt(spanPosition).term;
  }

  /** Records that an entry was appended at `index`. */
  extend(index: LogIndex, entryTerm: Term): void {
    const newest = this.#spans[this.#spans.length - 1];
    if (newest === undefined || newest.term !== entryTerm) {
      this.#push({ term: entryTerm, firstIndex: index });
    }
  }

  /** Forgets every entry above `last`. */
  truncate(last: LogIndex): void {
    while (this.#spans.length > 0 && this.#spanAt(this.#spans.length - 1).firstIndex > last) {
      this.#spans.pop();
    }
  }

  /**
   * Forgets every entry at or below `base`, after the log was compacted up to it. `base` must be an
   * entry of the log.
   */
  compactTo(base: TermBase): void {
    const spanPosition = this.#findSpanPosition(base.index);
    const keptSpans = this.#spans.slice(Math.max(spanPosition, 0));
    const first = keptSpans[0];
    // The span that holds the new base must now begin right above the base. If the next span
    // already begins there, the base's span has no entries left and is dropped.
    if (first !== undefined && first.firstIndex <= base.index) {
      const firstIndex = logIndex(base.index + 1);
      if (keptSpans[1]?.firstIndex === firstIndex) keptSpans.shift();
      else keptSpans[0] = { term: first.term, firstIndex };
    }
    this.#base = base;
    this.#spans = keptSpans;
  }

  /** Forgets all spans, when the log has no entry above `base`. */
  reset(base: TermBase): void {
    this.#base = base;
    this.#spans = [];
  }

  /**
   * The highest index at or below `index` whose term is at most `termMax`. If only entries below the base qualify, the
   * index right below the base.
   */
  lastIndexWithTermAtMost(index: LogIndex, termMax: Term): LogIndex {
    let spanPosition = this.#findSpanPosition(index);
    let end = index;
    while (spanPosition >= 0 && this.#spanAt(spanPosition).term > termMax) {
      end = logIndex(this.#spanAt(spanPosition).firstIndex - 1);
      spanPosition--;
    }
    if (spanPosition < 0 && this.#base.term > termMax)
      return logIndex(Math.max(0, this.#base.index - 1));
    return end;
  }

  /**
   * Returns the position in `#spans` of the span that holds log index `index`, or -1 if `index` is
   * before the first span.
   */
  #findSpanPosition(index: LogIndex): number {
    let low = 0;
    let high = this.#spans.length - 1;
    // Try the newest span before the binary search.
    if (high >= 0 && this.#spanAt(high).firstIndex <= index) return high;
    while (low <= high) {
      const middle = (low + high) >>> 1;
      if (this.#spanAt(middle).firstIndex <= index) low = middle + 1;
      else high = middle - 1;
    }
    return high;
  }

  #push(span: TermSpan): void {
    const newest = this.#spans[this.#spans.length - 1];
    if (newest === undefined) {
      assert(span.firstIndex === this.#base.index + 1, 'the first span does not follow the base');
      assert(span.term >= this.#base.term, 'terms in the log go down');
    } else {
      assert(span.firstIndex > newest.firstIndex, 'term spans must be in ascending order of index');
      assert(span.term > newest.term, 'terms in the log go down');
    }
    this.#spans.push(span);
  }

  #spanAt(position: number): TermSpan {
    return this.#spans[position] as TermSpan;
  }
}
