/**
 * A local copy of the watched keys, built from the results of a `watch(current: true)`
 * subscription.
 *
 * Invariant: `entries` shows one revision of the store. A snapshot replaces `entries` only once all
 * its pages have arrived.
 */
import { KvError } from '../../model/errors.ts';
import { canonicalText } from '../view/canonical-text.ts';
import { sortEntries } from '../view/entry-order.ts';

export interface KeyEvent {
  readonly type: string;
  readonly key: string;
}

/** The field `watch` of a result. */
export interface WatchChange<Event extends KeyEvent = KeyEvent> {
  /** Set on the pages of a snapshot, which lists the existing keys. Null on later changes. */
  readonly snapshot?: { readonly first: boolean; readonly last: boolean } | null | undefined;
  readonly events: readonly Event[];
}

const MISSING_FIELDS =
  'a LiveView needs the fields snapshot { first last } and events { type key }';
const MISSING_SNAPSHOT =
  'a LiveView has missed the beginning of its snapshot: subscribe with current: true and no revision, ' +
  'and do not join a subscription that is already running; components share one with sharedView';

export class LiveView<Event extends KeyEvent = KeyEvent> {
  #entries = new Map<string, Event>();
  /** The entries received so far of an incomplete snapshot. */
  #pendingSnapshot: Map<string, Event> | undefined;
  #hasCompleteSnapshot = false;
  #sorted: readonly Event[] = [];
  #isSorted = false;

  /** The last PUT of each key. Later changes modify this map, so render `sorted` instead. */
  get entries(): ReadonlyMap<string, Event> {
    return this.#entries;
  }

  /** The entries in key order, or in index order if the events have `order`. Each change makes a new, frozen array. */
  get sorted(): readonly Event[] {
    if (!this.#isSorted) this.#sorted = sortEntries(this.#entries, this.#sorted);
    this.#isSorted = true;
    return this.#sorted;
  }

  /** Takes every result, in order. Returns whether there is a new state to show. */
  apply(change: WatchChange<Event>): boolean {
    if (!hasRequiredFields(change)) throw new KvError('INVALID_ARGUMENT', MISSING_FIELDS);
    const { snapshot, events } = change;
    if (!snapshot && events.length === 0) return false;
    if (snapshot?.first === true) this.#pendingSnapshot = new Map();
    const target = this.#mapToUpdate(change);
    for (const event of events) {
      if (event.type === 'PUT') target.set(event.key, snapshot ? this.#knownOrNew(event) : event);
      else target.delete(event.key);
    }
    const hasMorePages = snapshot?.last === false;
    if (hasMorePages) return false;
    // `target` is either the snapshot that is now complete, or `#entries` itself.
    this.#entries = target;
    this.#pendingSnapshot = undefined;
    this.#hasCompleteSnapshot = true;
    this.#isSorted = false;
    return true;
  }

  /** An entry that a new snapshot repeats stays the same object. */
  #knownOrNew(event: Event): Event {
    const known = this.#entries.get(event.key);
    return known && canonicalText(known) === canonicalText(event) ? known : event;
  }

  /** A snapshot page goes into the pending snapshot, and a later change into the entries. */
  #mapToUpdate({ snapshot }: WatchChange<Event>): Map<string, Event> {
    if (snapshot && this.#pendingSnapshot !== undefined) return this.#pendingSnapshot;
    if (!snapshot && this.#hasCompleteSnapshot) return this.#entries;
    throw new KvError('INVALID_ARGUMENT', MISSING_SNAPSHOT);
  }
}

function hasRequiredFields({ snapshot, events }: Partial<WatchChange>): boolean {
  if (snapshot === undefined || events === undefined) return false;
  const hasPageFlags = snapshot === null || ('first' in snapshot && 'last' in snapshot);
  return hasPageFlags && events.every((event) => 'type' in event && 'key' in event);
}
