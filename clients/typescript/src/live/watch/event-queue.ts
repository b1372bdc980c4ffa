/** The events that a watch has received, until its reader takes them. */

const QUEUED_EVENTS_MAX = 10_000;

export class EventQueue<Event extends { readonly revision: number }> {
  readonly #onEmptied: () => void;
  #events: Event[] = [];
  /** Events before this index have been read. They stay in `#events` until all are read. */
  #nextIndex = 0;
  /** The index after the last event of a snapshot. 0 if the queue holds no snapshot events. */
  #snapshotEndIndex = 0;
  #revisionBeforeSnapshot = 0;
  #waitingReaders: (() => void)[] = [];
  /** Set while a listing waits for room. */
  #onRoom: (() => void) | undefined;

  constructor(onEmptied: () => void) {
    this.#onEmptied = onEmptied;
  }

  /** All changes up to this revision have been read. Undefined if the queue is empty. */
  get revision(): number | undefined {
    // The entries of a snapshot do not come in revision order. After an entry of revision 9, one of
    // revision 3 may still follow. So the reported revision does not advance within a snapshot.
    if (this.#nextIndex < this.#snapshotEndIndex) return this.#revisionBeforeSnapshot;
    const next = this.#events[this.#nextIndex];
    return next && next.revision - 1;
  }

  get isFull(): boolean {
    return this.#events.length - this.#nextIndex >= QUEUED_EVENTS_MAX;
  }

  push(events: readonly Event[]): void {
    for (const event of events) this.#events.push(event);
    this.wakeReaders();
  }

  /** `revision` stays at `revisionBefore` until these events have been read. */
  pushSnapshot(events: readonly Event[], revisionBefore: number): void {
    this.#revisionBeforeSnapshot = revisionBefore;
    this.push(events);
    this.#snapshotEndIndex = this.#events.length;
  }

  take(): Event | undefined {
    const event = this.#events[this.#nextIndex];
    if (event !== undefined && ++this.#nextIndex === this.#events.length) this.clear();
    return event;
  }

  takeAll(): Event[] {
    const unread = this.#events.slice(this.#nextIndex);
    this.clear();
    return unread;
  }

  clear(): void {
    this.#events = [];
    this.#nextIndex = 0;
    this.#snapshotEndIndex = 0;
    this.#onRoom?.();
    this.#onEmptied();
  }

  /** Resolves at the next `push`, `wakeReaders` or `wakeAll`. */
  waitForEvents(): Promise<void> {
    return new Promise((resolve) => this.#waitingReaders.push(resolve));
  }

  /** Returns undefined if there is room. Events that were read take room until all are read. */
  waitForRoom(): Promise<void> | undefined {
    if (this.#events.length < QUEUED_EVENTS_MAX) return undefined;
    return new Promise((resolve) => (this.#onRoom = resolve));
  }

  wakeReaders(): void {
    const waiting = this.#waitingReaders;
    this.#waitingReaders = [];
    for (const wake of waiting) wake();
  }

  wakeAll(): void {
    this.#onRoom?.();
    this.wakeReaders();
  }
}
