/**
 * Reads the keys of one side at one revision, in bounded memory. etcd limits a page by its number of
 * keys, not by its size. So keys are listed without values, and values are read for a few keys at a time.
 */
import type { Connection } from './connection.ts';
import { type Entry, entryOf, keyBytes, MARKER_KEY } from './keys.ts';

const KEYS_PER_PAGE = 500;
/** They take up to 24 MiB. */
const VALUES_PER_READ = 16;
const NO_END = keyBytes('\0');

export class Snapshot {
  readonly revision: number;
  readonly #connection: Connection;

  /** With revision 0, each read sees the present. */
  constructor(connection: Connection, revision: number) {
    this.#connection = connection;
    this.revision = revision;
  }

  /** Lists all entries but the marker, in key order and without values. */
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

  /** Reads the entries from the first of these neighbouring keys to the last, with their values. */
  async read(group: readonly { readonly key: string }[]): Promise<ReadonlyMap<string, Entry>> {
    const [first, last] = [group[0], group.at(-1)];
    if (first === undefined || last === undefined) return new Map();
    const { kvs = [] } = await this.#connection.call('Range', {
      key: keyBytes(first.key),
      range_end: keyBytes(`${last.key}\0`),
      revision: this.revision,
      // The marker may be among them.
      limit: VALUES_PER_READ + 1,
    });
    return new Map(kvs.map(entryOf).map((entry) => [entry.key, entry]));
  }
}

/** Divides a listing into groups for `Snapshot.read`. */
export async function* inGroups<Item>(items: AsyncIterable<Item>): AsyncGenerator<Item[]> {
  let group: Item[] = [];
  for await (const item of items) {
    if (group.push(item) < VALUES_PER_READ) continue;
    yield group;
    group = [];
  }
  if (group.length > 0) yield group;
}

export async function presentState(connection: Connection) {
  const { header, kvs } = await connection.call('Range', { key: keyBytes(MARKER_KEY) });
  return {
    revision: header?.revision ?? 0,
    cluster: (header?.cluster_id ?? 0).toString(16),
    marker: kvs?.[0],
  };
}

export async function presentSnapshot(connection: Connection): Promise<Snapshot> {
  return new Snapshot(connection, (await presentState(connection)).revision);
}
