/**
 * Reads the entry before each change, for watchers that want it. The changes are passed on in
 * order.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { errorRow, type Failure } from '@kvstore/contract';
import {
  followUp,
  type KvClient,
  type KvEntry,
  type WatchedRevision,
} from '@kvstore/cluster-client';
import type { Change } from '@kvstore/state-machine';
import { crash, type Revision } from '@kvstore/std';
import type { Before } from './shown-revision.ts';
import type { WatchOutput } from './watch-output.ts';

/** Number of revisions that may wait for their reads. */
const WAITING_MAX = 16;
const TIMEOUT_MS = 5_000;
const RETRY_MS = 200;

export class WithPrevious {
  readonly #client: KvClient;
  readonly #output: WatchOutput;
  readonly #resumeWatch: () => void;
  readonly #waiting: WatchedRevision[] = [];
  #lastSent: Revision | undefined;
  #isReading = false;
  #isOutputFull = false;
  #isClosed = false;

  constructor(client: KvClient, output: WatchOutput, resumeWatch: () => void) {
    this.#client = client;
    this.#output = output;
    this.#resumeWatch = resumeWatch;
  }

  /** Whether some changes were not passed on to the client yet. */
  get isBusy(): boolean {
    return this.#waiting.length > 0 || this.#isOutputFull;
  }

  open(revision: Revision): void {
    this.#lastSent = revision;
  }

  changes(revision: WatchedRevision): boolean {
    this.#waiting.push(revision);
    this.#sendNext();
    return this.#waiting.length < WAITING_MAX;
  }

  resume(): void {
    this.#isOutputFull = false;
    this.#sendNext();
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
    this.#output.end(why, this.#waiting.length > 0 ? this.#lastSent : delivered);
  }

  #sendNext(): void {
    const [next] = this.#waiting;
    const isBlocked = this.#isReading || this.#isOutputFull || this.#isClosed;
    if (next === undefined || isBlocked) return;
    this.#isReading = true;
    this.#send(next).catch(crash);
  }

  async #send(revision: WatchedRevision): Promise<void> {
    const before = await this.#readAllPrevious(revision);
    this.#isReading = false;
    if (this.#isClosed) return;
    const wasFull = this.#waiting.length >= WAITING_MAX;
    this.#waiting.shift();
    this.#lastSent = revision.revision;
    this.#isOutputFull = !this.#output.changes(revision, before);
    if (wasFull) this.#resumeWatch();
    this.#sendNext();
  }

  /** The keys of a snapshot are not changes, and have no previous entry. */
  async #readAllPrevious({ changes, snapshot }: WatchedRevision): Promise<Before | undefined> {
    if (snapshot !== undefined) return undefined;
    return Promise.all(changes.map((change) => this.#readPrevious(change)));
  }

  /** Undefined if the key did not exist before, or if that revision has been compacted. */
  async #readPrevious({ namespace, key, record }: Change): Promise<KvEntry | undefined> {
    const atRevision = (record.modRevision - 1) as Revision;
    const isNewKey = record.kind === 'value' && record.version === 1;
    if (atRevision < 1 || isNewKey) return undefined;
    const request = { namespace, key, atRevision, ...followUp(record.modRevision) };
    while (!this.#isClosed) {
      const found = await this.#client.get(request, TIMEOUT_MS);
      if (found.kind === 'found') return found.entry;
      if (found.kind === 'not-found' || !errorRow(found.code).retryable) return undefined;
      await sleep(RETRY_MS);
    }
    return undefined;
  }
}
