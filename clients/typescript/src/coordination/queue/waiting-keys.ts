/** The reads of `waiting/` that a worker makes. */
import type { Watch } from '../../live/watch/watch.ts';
import { Entry, type JsonEntry } from '../../model/entry.ts';
import type { HostClient } from '../host.ts';
import type { Layout, WaitingJob } from './layout.ts';

interface PageRequest {
  /** The page begins after this key. Default: with the first job. */
  readonly after?: string | undefined;
  readonly limit: number;
  readonly withRecords: boolean;
}

interface WaitingPage {
  readonly jobs: WaitingJob[];
  readonly hasMore: boolean;
  readonly revision: number;
}

export class WaitingKeys {
  readonly layout: Layout;
  readonly #kv: HostClient;
  readonly #options: { readonly signal: AbortSignal };

  constructor(kv: HostClient, layout: Layout, signal: AbortSignal) {
    this.layout = layout;
    this.#kv = kv;
    this.#options = { signal };
  }

  async page({ after, limit, withRecords }: PageRequest): Promise<WaitingPage> {
    const { layout } = this;
    const range = { prefix: layout.waiting, ...(after !== undefined && { start: after }) };
    const request = { ...range, limit, keys_only: !withRecords };
    let page = await this.#kv.call('List', request, this.#options);
    while (!page.entries?.length && page.next_cursor !== undefined)
      page = await this.#kv.call('List', { ...request, cursor: page.next_cursor }, this.#options);
    const jobs = ((page.entries ?? []) as readonly JsonEntry[])
      .filter(({ key }) => key !== after)
      .map((json) =>
        withRecords && json.omitted_bytes === undefined
          ? layout.waitingJobOf(new Entry(json))
          : layout.listedJobOf(json.key, json.mod_revision ?? 0),
      );
    return { jobs, hasMore: page.next_cursor !== undefined, revision: page.revision ?? 0 };
  }

  /** Sets `stored` of the jobs that lack it. Returns those that are gone. */
  async load(jobs: readonly WaitingJob[]): Promise<WaitingJob[]> {
    const unread = jobs.filter(({ stored }) => stored === undefined);
    const gone: WaitingJob[] = [];
    if (unread.length === 0) return gone;
    const keys = unread.map(({ key }) => key);
    const entries = await this.#kv.getMany(keys, this.#options);
    for (const [i, job] of unread.entries()) {
      const entry = entries[i];
      if (entry === undefined) gone.push(job);
      else job.stored = this.layout.jobOf(entry, this.layout.waiting);
    }
    return gone;
  }

  watch(fromRevision: number): Watch {
    return this.#kv.watch(this.layout.waiting, { fromRevision, ...this.#options });
  }
}
