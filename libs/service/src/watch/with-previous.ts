/**
 * Reads the entry before each change, for watchers that want it. The changes are passed on in
 * order.
 */
import { setTimeout as passed } from 'node:timers/promises';
import { errorRow, type Failure } from '@kvstore/contract';
import {
  followUp,
  type KvClient,
  type KvEntry,
  type WatchedRevision,
} from '@kvstore/cluster-client';
import type { Change } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import type { Before } from './shown-revision.ts';
import type { WatchOutput } from './watch-output.ts';

/** Number of revisions that may wait for their reads. */
const WAITING_MAX = 16;
const TIMEOUT_MS = 5_000;
const PAUSE_MS = 200;

export class WithPrevious {
  readonly #client: KvClient;
  readonly #output: WatchOutput;
  readonly #resumeWatch: () => void;
  readonly #waiting: WatchedRevision[] = [];
  #given: Revision | undefined;
  #isReading = false;
  #isFull = false;
  #isClosed = false;

  constructor(client: KvClient, output: WatchOutput, resumeWatch: () => void) {
    this.#client = client;
    this.#output = output;
    this.#resumeWatch = resumeWatch;
  }

  /** Whether some changes were not passed on to the client yet. */
  get isBusy(): boolean {
    return this.#waiting.length > 0 || this.#isFull;
  }

  open(revision: Revision): void {
    this.#given = revision;
  }

  changes(revision: WatchedRevision): boolean {
    this.#waiting.push(revision);
    this.#readOn();
    return this.#waiting.length < WAITING_MAX;
  }

  resume(): void {
    this.#isFull = false;
    this.#readOn();
  }

  close(): void {
    this.#isClosed = true;
  }

  /**
   * Waiting changes are dropped. The end names the last revision before them, so the next watch
   * repeats them.
   */
  end(why: Failure, delivered: Revision | undefined): void {
    this.#isClosed = true;
    this.#output.end(why, this.#waiting.length > 0 ? this.#given : delivered);
  }

  #readOn(): void {
    const [next] = this.#waiting;
    if (next === undefined || this.#isReading || this.#isFull || this.#isClosed) return;
    this.#isReading = true;
    void this.#give(next);
  }

  async #give(revision: WatchedRevision): Promise<void> {
    const before = await this.#allBefore(revision);
    this.#isReading = false;
    if (this.#isClosed) return;
    const wasFull = this.#waiting.length >= WAITING_MAX;
    this.#waiting.shift();
    this.#given = revision.revision;
    this.#isFull = !this.#output.changes(revision, before);
    if (wasFull) this.#resumeWatch();
    this.#readOn();
  }

  /** The keys of a snapshot are not changes, and have no previous entry. */
  async #allBefore({ changes, snapshot }: WatchedRevision): Promise<Before | undefined> {
    if (snapshot !== undefined) return undefined;
    return Promise.all(changes.map((change) => this.#before(change)));
  }

  /** Also undefined if the history does not reach back so far. */
  async #before({ namespace, key, record }: Change): Promise<KvEntry | undefined> {
    const atRevision = (record.modRevision - 1) as Revision;
    if (atRevision < 1 || (record.kind === 'value' && record.version === 1)) return undefined;
    const request = { namespace, key, atRevision, ...followUp(record.modRevision) };
    while (!this.#isClosed) {
      const found = await this.#client.get(request, TIMEOUT_MS);
      if (found.kind === 'found') return found.entry;
      if (found.kind === 'not-found' || !errorRow(found.code).retryable) return undefined;
      await passed(PAUSE_MS);
    }
    return undefined;
  }
}
