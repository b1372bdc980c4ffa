/**
 * A page of an index query. Its public fields are the reply.
 *
 * A cursor is a position among the index rows. A row is a term (the encoded indexed fields of a
 * value) followed by the key. The storage returns only the position after the whole page, but
 * GraphQL needs a cursor for each entry. So `cursorAfter` rebuilds an entry's row from its value.
 */
import type { Draft, Entry, RequestOf } from '@kvstore/api';
import { ListPage } from '@kvstore/service';
import type { IndexQuery, IndexSpec, RangeResult, ReadPoint } from '@kvstore/state-machine';
import { firstTermWithin, TermReader } from '../apply/index.ts';
import { indexCursor, indexCursorPast } from './index-cursor.ts';

interface Source {
  readonly request: RequestOf<'IndexQuery'>;
  readonly query: IndexQuery;
  readonly spec: IndexSpec;
  /** The storage's responses. There is at least one. */
  readonly parts: readonly RangeResult[];
}

const MISMATCH = 'an entry of an index page does not match its query';

export class IndexPage {
  readonly entries: readonly Draft<Entry>[];
  readonly next_cursor: string | undefined;
  readonly revision: number;
  readonly #source: Source;
  /** The stored form of each of `entries`, at the same position. Built on first use. */
  #storedEntries: RangeResult['entries'] | undefined;
  #termReader: TermReader | undefined;

  constructor(source: Source) {
    const { request, query, parts } = source;
    const { at, resumeAt } = parts.at(-1) as RangeResult;
    this.#source = source;
    this.entries =
      new ListPage(query.namespace, parts, { revision: at.revision }).message().entries ?? [];
    this.next_cursor = resumeAt && indexCursor(request, at, resumeAt);
    this.revision = at.revision;
  }

  get readPoint(): ReadPoint {
    return (this.#source.parts.at(-1) as RangeResult).at;
  }

  /**
   * The cursor of a page that begins after `entries[entryIndex]`. The page must have been read with
   * its values, because the key's index row is recomputed from its value.
   */
  cursorAfter(entryIndex: number): string {
    const { request, query, spec, parts } = this.#source;
    this.#storedEntries ??= parts.flatMap(({ entries }) => entries);
    this.#termReader ??= new TermReader(spec.fields);
    const stored = this.#storedEntries[entryIndex];
    const terms = stored?.record && this.#termReader.termsOfRecord(stored.record);
    const range = this.#termReader.rangeOf(query);
    // On failure, `rangeOf` returns a message instead.
    if (!stored || !terms || typeof range === 'string') throw new Error(MISMATCH);
    // A key can have several terms, as in an index on array elements. Take the first term that the
    // query reaches.
    const term = firstTermWithin(terms, { ...range, reverse: query.reverse });
    if (!term) throw new Error(MISMATCH);
    const row = Buffer.concat([term, stored.key]);
    return indexCursorPast(request, (parts[0] as RangeResult).at, row);
  }
}
