/**
 * Finds the live queries of one index that a change affects. A live query watches the keys that
 * have a given prefix, and a term (an indexed value) in a given range. If a key's indexed status
 * changes from "open" to "paid", a query for "paid" gets a put, and a query for "open" a removal.
 * So matching needs the key's terms both before and after the change. The previous terms come from
 * a cache (`RecentTerms`), or else from a storage (`previousTerms`).
 *
 * Queries are looked up by prefix and then by term, so those that a change does not match are never
 * visited. Listeners with the same query form a group, and share their events.
 */
import type { Change, TermRange } from '@kvstore/state-machine';
import { type Random, type Revision, sharesPrefix } from '@kvstore/std';
import type { Listener } from '../audience.ts';
import { mapKeyOf } from '../watch-range.ts';
import type { WatchedChange } from '../watched-revision.ts';
import { putInResult, removalFromResult, type WatchedIndex } from './index-match.ts';
import { type Interval, IntervalTree } from './interval-tree.ts';
import type { RecentTerms } from './recent-terms.ts';

type Group = Set<Listener>;

/** The estimated memory of an event object, and of an array element that refers to it. */
const EVENT_BYTES = 64;
const ELEMENT_BYTES = 8;

/** The events of one revision for each group, and their cost. */
export class Matches {
  readonly events = new Map<Group, WatchedChange[]>();
  /** The estimated memory of the events, in units of `ELEMENT_BYTES`. */
  memoryUnits = 0;
  /** An estimate of the CPU work of matching. The caller limits this and `memoryUnits`. */
  comparisons = 0;

  /**
   * Adds the event to each group. A group gets at most one event for a change: the event is skipped
   * if the group's last event is for the same key.
   */
  add(groups: readonly Group[], event: WatchedChange): void {
    let isAdded = false;
    for (const group of groups) {
      const events = this.events.get(group);
      if (events?.at(-1)?.key === event.key) continue;
      if (events === undefined) this.events.set(group, [event]);
      else events.push(event);
      this.memoryUnits += 1;
      isAdded = true;
    }
    // The groups share the event object, so its memory is counted once.
    if (isAdded) this.memoryUnits += (EVENT_BYTES + (event.order?.length ?? 0)) / ELEMENT_BYTES;
  }
}

export class IndexAudience {
  readonly index: WatchedIndex;
  readonly listeners = new Set<Listener>();
  /**
   * Each key's terms before its change, for the revisions being delivered. `LiveQueries` reads them
   * from a storage, and fills this map.
   */
  readonly previousTerms = new Map<Change, readonly string[]>();
  readonly #random: Random;
  /** The groups by the length of their prefix, then by the prefix, then by their term range. */
  readonly #trees = new Map<number, Map<string, IntervalTree<Group>>>();
  /** The lowest revision at which a listener has joined. No listener needs the changes up to it. */
  #earliestJoinRevision = Infinity;

  constructor(index: WatchedIndex, random: Random) {
    this.index = index;
    this.#random = random;
  }

  add(prefix: Uint8Array, terms: TermRange, listener: Listener, deliveredRevision: Revision): void {
    const byPrefix = this.#trees.get(prefix.length) ?? new Map<string, IntervalTree<Group>>();
    const tree = byPrefix.get(mapKeyOf(prefix)) ?? new IntervalTree(this.#random);
    byPrefix.set(mapKeyOf(prefix), tree);
    this.#trees.set(prefix.length, byPrefix);
    const interval = intervalOf(terms);
    const group = tree.get(interval);
    if (group === undefined) tree.add(interval, new Set([listener]));
    else group.add(listener);
    this.listeners.add(listener);
    this.#earliestJoinRevision = Math.min(this.#earliestJoinRevision, deliveredRevision);
  }

  remove(prefix: Uint8Array, terms: TermRange, listener: Listener): void {
    const byPrefix = this.#trees.get(prefix.length);
    const tree = byPrefix?.get(mapKeyOf(prefix));
    const interval = intervalOf(terms);
    const group = tree?.get(interval);
    this.listeners.delete(listener);
    group?.delete(listener);
    if (group?.size === 0) tree?.delete(interval);
    if (tree?.isEmpty) byPrefix?.delete(mapKeyOf(prefix));
    if (byPrefix?.size === 0) this.#trees.delete(prefix.length);
  }

  /** Whether a change in the index's namespace must be passed to `tryAddEvents`. */
  covers({ key, record }: Change): boolean {
    const { prefix } = this.index;
    return (
      record.modRevision > this.#earliestJoinRevision && sharesPrefix(key, prefix, prefix.length)
    );
  }

  /**
   * Adds the events for a change that `covers` has accepted. Queries that match one of the key's
   * new terms get a put. Queries that match only a previous term get a removal. Returns false if
   * the previous terms are unknown.
   */
  tryAddEvents(change: Change, recentTerms: RecentTerms, matches: Matches): boolean {
    const key = mapKeyOf(change.key);
    const terms = this.index.termsOf(change.record);
    const termKeys = terms.map(mapKeyOf);
    // `recentTerms` caches the terms of recently changed keys. `replace` stores the new terms, and
    // returns the former ones if they were cached.
    const previous = recentTerms.replace(this, key, termKeys) ?? this.previousTerms.get(change);
    if (previous === undefined) return false;
    const trees = this.#treesCovering(key);
    matches.comparisons += this.#trees.size + terms.length;
    if (trees.length === 0) return true;
    for (const [position, term] of terms.entries()) {
      const groups = groupsMatchingTerm(trees, termKeys[position] as string, matches);
      if (groups.length > 0) matches.add(groups, putInResult(change, term));
    }
    // Removals must come after the puts. A group that matches both a previous and a new term
    // already has its put, so `matches.add` skips the removal.
    for (const [position, term] of previous.entries()) {
      // Shortcut: the key still has this term, so all groups that match it already have their put.
      if (term === termKeys[position]) continue;
      const groups = groupsMatchingTerm(trees, term, matches);
      if (groups.length > 0) matches.add(groups, removalFromResult(change));
    }
    return true;
  }

  #treesCovering(key: string): IntervalTree<Group>[] {
    const trees: IntervalTree<Group>[] = [];
    for (const [length, byPrefix] of this.#trees) {
      const tree = byPrefix.get(key.slice(0, length));
      if (tree !== undefined) trees.push(tree);
    }
    return trees;
  }
}

function groupsMatchingTerm(
  trees: readonly IntervalTree<Group>[],
  term: string,
  matches: Matches,
): Group[] {
  const groups: Group[] = [];
  for (const tree of trees) tree.collect(term, groups);
  matches.comparisons += trees.length + groups.length;
  return groups;
}

function intervalOf({ from, to }: TermRange): Interval {
  return { from: mapKeyOf(from), to: mapKeyOf(to) };
}
