/**
 * Resolves a live query (a watch on the keys that match an index query) to a watch range. The index
 * is looked up by running an index query with limit 0, so a live query needs the same permissions
 * and fails with the same errors as an index query.
 */
import { LINEARIZABLE, type WatchedIndex } from '@kvstore/cluster-client';
import { type LiveQueryResolver, QueryRun } from '@kvstore/service';
import {
  decodeIndexSpec,
  encodeIndexSpec,
  type IndexBuild,
  type IndexQuery,
  type StoredRecord,
} from '@kvstore/state-machine';
import { assert, sharesPrefix } from '@kvstore/std';
import { LRUCache } from 'lru-cache';
import { TermReader } from '../apply/terms.ts';
import { readIndexPage, checkValues, validatedIndexName } from './index-lookup.ts';

const CACHED_INDEXES_MAX = 64;

export function liveQueryResolver(): LiveQueryResolver {
  /** Lets all watches of an index share one decoded definition and one `TermReader`. */
  const cache = new LRUCache<string, ReadyIndex>({ max: CACHED_INDEXES_MAX });
  const indexOf = (build: IndexBuild, isDescending: boolean): ReadyIndex => {
    const id = `${build.namespace} ${build.name} ${build.readyAt} ${isDescending} ${Buffer.from(build.body).toString('base64')}`;
    const index = cache.get(id) ?? new ReadyIndex(id, build, isDescending);
    cache.set(id, index);
    return index;
  };
  return async (live, client, timeoutMs) => {
    checkValues(live);
    const { namespace, prefix } = live;
    const name = validatedIndexName(live.index, 'index');
    const query: IndexQuery = {
      kind: 'index',
      namespace,
      name,
      equal: live.eq,
      from: live.from || undefined,
      to: live.to || undefined,
      prefix: prefix.length === 0 ? undefined : prefix,
      reverse: false,
      keysOnly: false,
      limit: 0,
      bytesMax: 0,
      at: undefined,
      resumeAt: undefined,
    };
    const { spec, readyAt } = await readIndexPage(
      new QueryRun(client, { ...LINEARIZABLE, isFollowUp: true, isWithinWatch: true }, timeoutMs),
      query,
    );
    // Without an array a key has one term, so both directions can share their index.
    const isDescending = live.reverse && spec.fields.some(({ isArray }) => isArray);
    const index = indexOf({ namespace, name, body: encodeIndexSpec(spec), readyAt }, isDescending);
    // The range of terms (encoded field values) that the query matches. A string would be the
    // reason why the query does not fit the index.
    const termRange = index.reader.rangeOf(query);
    assert(
      typeof termRange !== 'string',
      'a storage has accepted a query that does not fit its index',
    );
    // If the index's prefix starts with the requested prefix, it is enough to watch the index's
    // narrower prefix. For example, a request for `app/` on an index of `app/users/` watches
    // `app/users/`.
    const coversIndex = sharesPrefix(index.prefix, prefix, prefix.length);
    return {
      kind: 'prefix',
      namespace,
      prefix: coversIndex ? index.prefix : prefix,
      match: { index, terms: termRange, query },
    };
  };
}

class ReadyIndex implements WatchedIndex {
  readonly id: string;
  readonly build: IndexBuild;
  readonly prefix: Uint8Array;
  readonly reader: TermReader;
  readonly #isDescending: boolean;

  constructor(id: string, build: IndexBuild, isDescending: boolean) {
    const { prefix, fields } = decodeIndexSpec(build.body);
    this.id = id;
    this.build = build;
    this.prefix = prefix;
    this.reader = new TermReader(fields);
    this.#isDescending = isDescending;
  }

  termsOf(record: StoredRecord): readonly Uint8Array[] {
    const terms = this.reader.termsOfRecord(record);
    return this.#isDescending ? terms.toReversed() : terms;
  }
}
