/** The events that a watch has received, until its reader takes them. It keeps none that was taken. */
import type { WatchEvent } from './events.ts';

/** The events of one revision, or of one page of a snapshot. */
export interface Chunk {
  readonly events: WatchEvent[];
  /** The size of the keys and values. */
  readonly bytes: number;
  /** The reader's position until it has all of these events. */
  readonly revisionBefore: number;
  /** The reader's position afterwards. Undefined if the snapshot has more pages. */
  readonly revisionAfter: number | undefined;
  /** Set if all existing entries follow, and no deletes for the reader's other keys. */
  readonly isReset?: boolean;
  /** Set if the chunk makes a batch even without events. */
  readonly isAnnounced?: boolean;
}

interface Link {
  readonly chunk: Chunk;
  readonly count: number;
  next: Link | undefined;
}

const QUEUED_EVENTS_MAX = 10_000;
const QUEUED_BYTES_MAX = 16 * 1024 ** 2;

export class EventQueue {
  readonly #onEmptied: () => void;
  #first: Link | undefined;
  #last: Link | undefined;
  /** The number of events that were taken from the first chunk. */
  #taken = 0;
  #count = 0;
  #bytes = 0;
  #waiting: (() => void)[] = [];

  constructor(onEmptied: () => void) {
    this.#onEmptied = onEmptied;
  }

  get first(): Chunk | undefined {
    return this.#first?.chunk;
  }

  /** The reader's position. Undefined if the reader has nothing left to learn from the queue. */
  get revision(): number | undefined {
    let link = this.#first;
    while (link?.chunk.events.length === 0 && link.chunk.isReset !== true) link = link.next;
    return link?.chunk.revisionBefore;
  }

  /** The last chunk may exceed the limits, because a revision is never split. */
  get isFull(): boolean {
    return this.#count >= QUEUED_EVENTS_MAX || this.#bytes >= QUEUED_BYTES_MAX;
  }

  push(chunk: Chunk): void {
    const link = { chunk, count: Math.max(chunk.events.length, 1), next: undefined };
    if (this.#last === undefined) this.#first = link;
    else this.#last.next = link;
    this.#last = link;
    this.#count += link.count;
    this.#bytes += chunk.bytes;
    this.wake();
  }

  /** Takes the next event of `first`, and removes that chunk if it has no more. */
  takeEvent(): WatchEvent | undefined {
    const { events } = this.first as Chunk;
    const event = events[this.#taken++];
    if (this.#taken >= events.length) this.#removeFirst();
    return event;
  }

  /** Removes `first`, and returns those of its events that were not taken. */
  takeChunk(): WatchEvent[] {
    const events = (this.first as Chunk).events.slice(this.#taken);
    this.#removeFirst();
    return events;
  }

  clear(): void {
    this.#first = this.#last = undefined;
    this.#taken = this.#count = this.#bytes = 0;
    this.wake();
  }

  /** Resolves at the next `push` or `wake`, and when the queue becomes empty. */
  changed(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  wake(): void {
    if (this.#waiting.length > 0) for (const resolve of this.#waiting.splice(0)) resolve();
  }

  #removeFirst(): void {
    const { chunk, count, next } = this.#first as Link;
    this.#first = next;
    this.#taken = 0;
    this.#count -= count;
    this.#bytes -= chunk.bytes;
    if (next !== undefined) return;
    this.clear();
    this.#onEmptied();
  }
}
