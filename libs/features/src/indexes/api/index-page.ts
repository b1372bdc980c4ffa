/** A page of an index query. Its public fields are the reply, and it can make a cursor for each of its entries. */
import type { Draft, Entry, RequestOf } from '@kvstore/api';
import { ListPage } from '@kvstore/service';
import type { IndexQuery, IndexSpec, RangeResult } from '@kvstore/state-machine';
import { firstTermWithin, TermReader } from '../apply/index.ts';
import { indexCursor } from './index-cursor.ts';

interface Source {
  readonly request: RequestOf<'IndexQuery'>;
  readonly query: IndexQuery;
  readonly spec: IndexSpec;
  /** The storage's responses. There is at least one. */
  readonly parts: readonly RangeResult[];
}

export class IndexPage {
  readonly entries: readonly Draft<Entry>[];
  readonly next_cursor: string | undefined;
  readonly revision: number;
  readonly #source: Source;
  /** The entries of all `parts`, in order, before they are filtered by the request's prefix. */
  readonly #unfiltered: readonly Draft<Entry>[];
  /** The stored form of each entry of `#unfiltered`, at the same position. Built on first use. */
  #storedEntries: RangeResult['entries'] | undefined;
  #termReader: TermReader | undefined;

  constructor(source: Source) {
    const { request, query, parts } = source;
    const { at, resumeAt } = parts.at(-1) as RangeResult;
    this.#source = source;
    this.#unfiltered =
      new ListPage(query.namespace, parts, { revision: at.revision }).message().entries ?? [];
    // Filter here too, because older storages cannot filter by prefix.
    this.entries = this.#unfiltered.filter(({ key }) => key?.startsWith(request.prefix));
    this.next_cursor = resumeAt && indexCursor(request, at, resumeAt);
    this.revision = at.revision;
  }

  /**
   * The cursor of a page that begins after this key. The page must have been read with its values,
   * because the key's index row is recomputed from its value.
   */
  cursorAfter(key: string): string {
    const { request, query, spec, parts } = this.#source;
    this.#storedEntries ??= parts.flatMap(({ entries }) => entries);
    this.#termReader ??= new TermReader(spec.fields);
    const stored = this.#storedEntries[this.#unfiltered.findIndex((entry) => entry.key === key)];
    const terms = stored?.record && this.#termReader.termsOf(stored.record);
    const range = this.#termReader.rangeOf(query);
    // A key can have several terms, as in an index on array elements. Take the first term that the
    // query reaches. If `terms` or `range` is a string, it is an error message.
    const term =
      Array.isArray(terms) && typeof range !== 'string'
        ? firstTermWithin(terms, { ...range, reverse: query.reverse })
        : undefined;
    if (!stored || !term) throw new Error('an entry of an index page does not match its query');
    // An index row is the term followed by the key. An ascending cursor is inclusive, so append a
    // zero byte to start just after this row.
    const position = Buffer.concat([term, stored.key, Buffer.alloc(query.reverse ? 0 : 1)]);
    return indexCursor(request, (parts[0] as RangeResult).at, position);
  }
}
