/**
 * A watch as an iterator for GraphQL, which asks for the next change when the last one was sent.
 *
 * Invariants
 *   1. The waiting changes are limited. Above `WAITING_BYTES_MAX` the watch pauses until all of
 *      them were taken.
 *   2. From the delivery of a change until the next one is requested, the watch holds one of the
 *      slots that its socket shares.
 */
import type { Change, Draft } from '@kvstore/api';
import type { SnapshotMarks, WatchedRevision } from '@kvstore/cluster-client';
import { type Failure, FailureException } from '@kvstore/contract';
import { type Before, entryOf, eventsOf, type Watching, type WatchOutput } from '@kvstore/service';
import type { Revision } from '@kvstore/std';
import type { Slots } from './slots.ts';

export interface ToldChange {
  readonly revision: Revision;
  readonly events: readonly Draft<Change>[];
  readonly snapshot?: SnapshotMarks | undefined;
}

const WAITING_BYTES_MAX = 64 * 1024;
/** Estimated size of a change without its value. */
const CHANGE_BYTES = 256;

export class WatchChanges implements AsyncIterableIterator<ToldChange>, WatchOutput {
  readonly #slots: Slots;
  #watching: Watching | undefined;
  readonly #waiting: ToldChange[] = [];
  #waitingBytes = 0;
  /** Whether GraphQL waits for the next change, so that it need not be queued. */
  #isAsked = false;
  #hasSlot = false;
  #why: Failure | undefined;
  #isOver = false;
  #wake = (): void => undefined;

  constructor(slots: Slots) {
    this.#slots = slots;
  }

  /** `watching` must use this object as its output. */
  begin(watching: Watching): this {
    this.#watching = watching;
    return this;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async next(): Promise<IteratorResult<ToldChange>> {
    this.#leaveSlot();
    while (this.#waiting.length === 0 && !this.#isOver) {
      if (this.#why !== undefined) throw new FailureException(this.#why);
      this.#isAsked = true;
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
    if (this.#isOver) return this.return();
    await this.#slots.take();
    this.#hasSlot = true;
    const value = this.#waiting.shift();
    if (this.#isOver || value === undefined) return this.return();
    if (this.#waiting.length === 0) {
      const hasRested = this.#waitingBytes > WAITING_BYTES_MAX;
      this.#waitingBytes = 0;
      if (hasRested) this.#watching?.resume();
    }
    return { done: false, value };
  }

  async return(): Promise<IteratorResult<ToldChange>> {
    this.#isOver = true;
    this.#waiting.length = 0;
    this.#watching?.close();
    this.#leaveSlot();
    this.#wake();
    return { done: true, value: undefined };
  }

  open(revision: Revision): void {
    this.#add({ revision, events: [] });
  }

  changes(watched: WatchedRevision, before?: Before): boolean {
    const { revision, changes, snapshot } = watched;
    for (const { record } of this.#isAsked ? [] : changes) {
      this.#waitingBytes += CHANGE_BYTES + (record.kind === 'value' ? record.value.length : 0);
    }
    const events = before ? asEvents(watched, before) : watched.as(asEvents);
    this.#add({ revision, events, snapshot });
    return this.#waitingBytes <= WAITING_BYTES_MAX;
  }

  progress(revision: Revision): void {
    if (this.#waiting.length === 0) this.#add({ revision, events: [] });
  }

  /** Changes that came before the end are delivered first. */
  end(why: Failure): void {
    this.#why = why;
    this.#wake();
  }

  #add(change: ToldChange): void {
    this.#waiting.push(change);
    this.#isAsked = false;
    this.#wake();
  }

  #leaveSlot(): void {
    if (this.#hasSlot) this.#slots.giveBack();
    this.#hasSlot = false;
  }
}

/** The entry of an event is made when its field is requested. */
function asEvents(watched: WatchedRevision, before?: Before): readonly Draft<Change>[] {
  const events = eventsOf(watched, before);
  return watched.changes.map(({ namespace, record }, at) => {
    const event = events[at] ?? {};
    if (record.kind !== 'value') return event;
    return Object.assign(event, { entry: () => entryOf(namespace, String(event.key), record) });
  });
}
