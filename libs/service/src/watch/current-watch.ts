/**
 * A watch with `current`: a snapshot of the range in pages, then the changes after it. Whenever history
 * lacks what comes next, it sends a new snapshot instead of ending.
 *
 * Invariants
 *   1. All pages of a snapshot show one revision, and the changes that follow begin right after it.
 *   2. The position is 0 until the last page, and a watch from 0 begins with a snapshot. So a client that
 *      resumes from the last revision it received never takes a part of a snapshot for the whole.
 *   3. A page is read only when the sink has room, so at most one is held here.
 *   4. A watch of the store is open during a snapshot too. It counts for the limits on watches, and ends
 *      when the caller loses a permission.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type KvClient,
  STALLED_MS_MAX,
  stalledReader,
  type Watch,
  WatchedRevision,
  type WatchRequest,
  type WatchSink,
} from '@kvstore/cluster-client';
import { errorRow, type Failure, isFailure } from '@kvstore/contract';
import { crash, type Revision } from '@kvstore/std';
import { readSnapshotPage } from './snapshot-page.ts';

const INCOMPLETE = 0 as Revision;
const RETRY_MS = 500;

export class CurrentWatch implements Watch {
  readonly #client: KvClient;
  readonly #request: WatchRequest;
  readonly #sink: WatchSink;
  /** Undefined once it is closed. A snapshot is abandoned when this is replaced. */
  #watch: Watch | undefined;
  /** Changes after this revision come next. `INCOMPLETE` until the last page of a snapshot. */
  #after = INCOMPLETE;
  #isFollowing = false;
  #isOpen = false;
  /** Set while the sink is full. */
  #stallTimer: NodeJS.Timeout | undefined;
  #onRoom: (() => void) | undefined;

  constructor(client: KvClient, request: WatchRequest, sink: WatchSink) {
    this.#client = client;
    this.#request = request;
    this.#sink = sink;
    const { after = INCOMPLETE } = request;
    if (after === INCOMPLETE) this.#beginSnapshot();
    else this.#follow(after);
  }

  get delivered(): Revision | undefined {
    if (!this.#isOpen) return undefined;
    return this.#isFollowing ? (this.#watch?.delivered ?? this.#after) : this.#after;
  }

  resume(): void {
    clearTimeout(this.#stallTimer);
    this.#stallTimer = undefined;
    this.#onRoom?.();
    this.#watch?.resume();
  }

  close(): void {
    clearTimeout(this.#stallTimer);
    this.#watch?.close();
    this.#watch = undefined;
  }

  #beginSnapshot(): void {
    this.#after = INCOMPLETE;
    this.#replaceWatch(undefined, {
      open: (revision) => {
        this.#sendSnapshot(revision).catch(crash);
        this.#open();
      },
      // These changes are read from history after the last page.
      deliver: () => true,
      end: (why) => this.#failed(why),
    });
  }

  #follow(after: Revision): void {
    this.#after = after;
    this.#replaceWatch(after, {
      open: () => this.#open(),
      deliver: (revision) => this.#deliver(revision),
      end: (why, delivered) => this.#failed(why, delivered),
    });
  }

  #replaceWatch(after: Revision | undefined, sink: WatchSink): void {
    // The client sees a single watch, and a watch that is open waits through an outage.
    const waitsForStore = this.#isOpen || this.#request.waitsForStore === true;
    this.#isFollowing = after !== undefined;
    this.#watch?.close();
    this.#watch = this.#client.watch({ ...this.#request, after, waitsForStore }, sink);
  }

  #open(): void {
    if (this.#isOpen) return;
    this.#isOpen = true;
    this.#sink.open(this.#after);
  }

  async #sendSnapshot(revision: Revision): Promise<void> {
    const watch = this.#watch;
    let resumeAt: Uint8Array | undefined;
    await this.#waitForRoom();
    while (this.#watch === watch) {
      const page = await readSnapshotPage(this.#client, this.#request.range, revision, resumeAt);
      if (this.#watch !== watch) return;
      if (isFailure(page)) {
        if (!errorRow(page.code).retryable) return this.#failed(page);
        await sleep(RETRY_MS);
        continue;
      }
      const marks = { first: resumeAt === undefined, last: page.resumeAt === undefined };
      resumeAt = page.resumeAt;
      if (marks.last) this.#after = revision;
      this.#deliver(new WatchedRevision(this.#after, page.changes, marks));
      await this.#waitForRoom();
      if (marks.last && this.#watch === watch) return this.#follow(revision);
    }
  }

  #deliver(revision: WatchedRevision): boolean {
    if (this.#sink.deliver(revision)) return true;
    this.#stallTimer ??= setTimeout(() => this.#end(stalledReader()), STALLED_MS_MAX).unref();
    return false;
  }

  /** Never resolves for a snapshot that is abandoned while it waits. */
  async #waitForRoom(): Promise<void> {
    if (this.#stallTimer === undefined) return;
    await new Promise<void>((resolve) => (this.#onRoom = resolve));
  }

  #failed(why: Failure, delivered = this.delivered): void {
    // The range has been validated, so the invalid argument is a revision of another history.
    const isPositionLost = why.code === 'REVISION_COMPACTED' || why.code === 'INVALID_ARGUMENT';
    const hadPosition = this.#isFollowing || this.#watch?.delivered !== undefined;
    if (isPositionLost && hadPosition) this.#beginSnapshot();
    else this.#end(why, delivered);
  }

  #end(why: Failure, delivered = this.delivered): void {
    if (this.#watch === undefined) return;
    this.close();
    this.#sink.end(why, delivered);
  }
}
