/**
 * Reads the keys of etcd or of the store at one revision, in bounded memory. etcd limits a page by
 * its number of keys, not by its size. So keys are listed without values, and values are read in
 * pages whose key count adapts to the size of the values.
 *
 * The steps are: `list` yields the keys, `inGroups` divides them into groups, and `read` fetches
 * the values of one group, in as many pages as needed.
 */
import { type Connection, PageTooLargeError } from './connection.ts';
import { type Entry, entryOf, keyBytes, MARKER_KEY } from './keys.ts';

const KEYS_PER_PAGE = 5_000;
const KEYS_PER_GROUP = 1_024;
/**
 * Pages start small, because etcd builds a whole page in memory even if this client then rejects it
 * as too large.
 */
const VALUES_PER_PAGE = { first: 16, max: 256 } as const;
/** After a full page smaller than this, the next page requests twice as many values. */
const SMALL_PAGE_BYTES = 2 * 1024 * 1024;
/** In etcd's API, this range end means "up to the last key". */
const NO_END = keyBytes('\0');

export class Snapshot {
  readonly revision: number;
  readonly #connection: Connection;
  #valuesPerPage: number = VALUES_PER_PAGE.first;

  /** With revision 0, each read sees the latest revision. */
  constructor(connection: Connection, revision: number) {
    this.#connection = connection;
    this.revision = revision;
  }

  /**
   * Lists all entries in key order, without values. Skips `MARKER_KEY`, which the import writes for
   * its own bookkeeping.
   *
   * A NUL byte alone is the lowest possible key, and appending one to a key gives the next possible
   * key.
   */
  async *list(): AsyncGenerator<Entry, undefined> {
    let from = '\0';
    for (;;) {
      const { kvs = [], more } = await this.#connection.call('Range', {
        key: keyBytes(from),
        range_end: NO_END,
        revision: this.revision,
        limit: KEYS_PER_PAGE,
        keys_only: true,
      });
      for (const entry of kvs.map(entryOf)) {
        if (entry.key !== MARKER_KEY) yield entry;
        from = `${entry.key}\0`;
      }
      if (!more) return undefined;
    }
  }

  /**
   * Reads all entries from the first key of `group` to its last, with their values. `group` holds
   * consecutive keys of a listing.
   */
  async *read(group: readonly { readonly key: string }[]): AsyncGenerator<Entry, undefined> {
    const [first, last] = [group[0], group.at(-1)];
    if (first === undefined || last === undefined) return undefined;
    let from = first.key;
    for (;;) {
      const { kvs = [], more } = await this.#readPage(from, `${last.key}\0`);
      const bytes = kvs.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
      if (more && bytes < SMALL_PAGE_BYTES) {
        this.#valuesPerPage = Math.min(2 * this.#valuesPerPage, VALUES_PER_PAGE.max);
      }
      for (const entry of kvs.map(entryOf)) {
        yield entry;
        from = `${entry.key}\0`;
      }
      if (!more) return undefined;
    }
  }

  /** Reads one page of values. While the page is too large, retries with fewer values. */
  async #readPage(from: string, end: string) {
    const range = { key: keyBytes(from), range_end: keyBytes(end), revision: this.revision };
    for (;;) {
      const limit = this.#valuesPerPage;
      try {
        return await this.#connection.readPage({ ...range, limit });
      } catch (error) {
        if (!(error instanceof PageTooLargeError) || limit === 1) throw error;
        this.#valuesPerPage = Math.min(limit / 2, VALUES_PER_PAGE.first);
      }
    }
  }
}

/** Divides a listing into groups for `Snapshot.read`. */
export async function* inGroups<Item>(items: AsyncIterable<Item>): AsyncGenerator<Item[]> {
  let group: Item[] = [];
  for await (const item of items) {
    group.push(item);
    if (group.length < KEYS_PER_GROUP) continue;
    yield group;
    group = [];
  }
  if (group.length > 0) yield group;
}

/** Returns the current revision, the cluster's id, and the entry at `MARKER_KEY` if there is one. */
export async function currentState(connection: Connection) {
  const { header, kvs } = await connection.call('Range', { key: keyBytes(MARKER_KEY) });
  return {
    revision: header?.revision ?? 0,
    cluster: (header?.cluster_id ?? 0).toString(16),
    marker: kvs?.[0],
  };
}

export async function currentSnapshot(connection: Connection): Promise<Snapshot> {
  return new Snapshot(connection, (await currentState(connection)).revision);
}
