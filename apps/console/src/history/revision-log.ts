/**
 * Reads the revisions of a folder from the newest back, in steps of bounded work.
 *
 * A page of the store may be empty although older revisions follow, so a step reads several.
 */
import type { KvClient, ReplyOf } from '@kvstore/client';

export type Revision = NonNullable<ReplyOf<'Revisions'>['revisions']>[number];

/** What has been read so far. */
export interface RevisionLog<Item> {
  readonly items: readonly Item[];
  /** Where the next step begins. Undefined at the end of history. */
  readonly cursor: string | undefined;
  /** At the end of history: the changes up to this revision are not known. */
  readonly oldest: number;
}

interface LogQuery<Item> {
  readonly kv: Pick<KvClient, 'call'>;
  readonly prefix: string;
  readonly pageSize: number;
  /** A step ends once it has found this many items. */
  readonly stepItems: number;
  /** Turns a page into items. It gets each page once, the newest first. */
  readonly itemsOf: (revisions: readonly Revision[]) => readonly Item[];
}

const STEP_PAGES_MAX = 10;

export class RevisionReader<Item> {
  readonly #query: LogQuery<Item>;
  #log: RevisionLog<Item> = { items: [], cursor: '', oldest: 0 };
  #running: Promise<RevisionLog<Item>> | undefined;

  constructor(query: LogQuery<Item>) {
    this.#query = query;
  }

  /** Joins a step that is running. After a failure, the next step continues where that one stopped. */
  step(): Promise<RevisionLog<Item>> {
    return (this.#running ??= this.#read().finally(() => (this.#running = undefined)));
  }

  async #read(): Promise<RevisionLog<Item>> {
    const { kv, prefix, pageSize: limit, stepItems, itemsOf } = this.#query;
    const wanted = this.#log.items.length + stepItems;
    for (let pages = 0; pages < STEP_PAGES_MAX; pages++) {
      const { items, cursor } = this.#log;
      if (cursor === undefined || items.length >= wanted) break;
      const page = await kv.call('Revisions', { prefix, limit, cursor }, { timeout: '60s' });
      this.#log = {
        items: [...items, ...itemsOf(page.revisions ?? [])],
        cursor: page.next_cursor,
        oldest: page.oldest ?? 0,
      };
    }
    return this.#log;
  }
}
