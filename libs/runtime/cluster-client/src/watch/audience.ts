/**
 * Finds the watchers of a key among thousands. Each watcher is registered as a `Listener`. Watchers
 * of the same range form a group, so that a revision's changes to the range are collected and
 * rendered once for all of them. Keys are compared as Latin-1 strings, which make fast `Map` keys.
 *
 * If a revision is too costly to match, the watchers of prefixes and ranges are "dismissed": they
 * leave the audience, and read that revision by themselves.
 */
import type { Change } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import { boundsOf, mapKeyOf, rangeName, type WatchRange } from './watch-range.ts';
import { WatchedRevision } from './watched-revision.ts';

export interface Listener {
  onLiveRevision(revision: WatchedRevision): void;
  /**
   * Called when the listener is dismissed from the audience. The listener gets no more
   * notifications, and must read further changes by itself.
   */
  returnToCatchUp(): void;
}

interface Group {
  readonly listeners: Set<Listener>;
}

interface RangeGroup {
  readonly from: string;
  readonly to: string | undefined;
  readonly group: Group;
}

/** The watcher groups of one namespace. */
interface NamespaceGroups {
  readonly byKey: Map<string, Group>;
  /** Keyed by the length of the prefix, then the prefix. */
  readonly byPrefixLength: Map<number, Map<string, Group>>;
  readonly byRange: Map<string, RangeGroup>;
}

/**
 * Limits for finding the watchers of one revision. `MATCHES_MAX` bounds the memory: a match is a
 * pair of a change and a group that watches it. `COMPARISONS_MAX` bounds the time spent comparing
 * keys with prefixes and ranges.
 */
export const MATCHES_MAX = 500_000;
export const COMPARISONS_MAX = 10_000_000;

export class Audience {
  readonly #namespaces = new Map<string, NamespaceGroups>();
  #listenerCount = 0;

  get size(): number {
    return this.#listenerCount;
  }

  add(range: WatchRange, listener: Listener): void {
    this.#findOrAddGroup(range).listeners.add(listener);
    this.#listenerCount += 1;
  }

  remove(range: WatchRange, listener: Listener): void {
    const groups = this.#namespaces.get(range.namespace);
    if (groups === undefined) return;
    const group = findGroup(groups, range);
    if (group === undefined) return;
    const wasListening = group.listeners.delete(listener);
    if (!wasListening) return;
    this.#listenerCount -= 1;
    if (group.listeners.size > 0) return;
    removeGroup(groups, range);
    const { byKey, byPrefixLength, byRange } = groups;
    if (byKey.size + byPrefixLength.size + byRange.size === 0)
      this.#namespaces.delete(range.namespace);
  }

  /**
   * Sends each watcher of a changed key all of the revision's changes in its range. Returns how
   * many were notified.
   */
  deliver(revision: Revision, changes: readonly Change[]): number {
    let notifiedCount = 0;
    for (const [group, groupChanges] of this.#match(changes)) {
      const watched = new WatchedRevision(revision, groupChanges);
      notifiedCount += group.listeners.size;
      // Iterate over a copy, because a listener may leave when it is notified.
      for (const listener of Array.from(group.listeners)) listener.onLiveRevision(watched);
    }
    return notifiedCount;
  }

  /** Removes all listeners, and makes each read further changes by itself. */
  dismissAll(): void {
    this.#dismissPrefixesAndRanges();
    const keyGroups = [...this.#namespaces.values()].flatMap(({ byKey }) => [...byKey.values()]);
    this.#namespaces.clear();
    this.#dismissGroups(keyGroups);
  }

  /**
   * Returns the changes that each group watches. If matching exceeds its limits, all watchers of
   * prefixes and ranges are dismissed, and read the revision by themselves. Matching then starts
   * over for the watchers of single keys.
   */
  #match(changes: readonly Change[]): Map<Group, Change[]> {
    const changesByGroup = new Map<Group, Change[]>();
    let matchCount = 0;
    let comparisons = 0;
    for (const change of changes) {
      const groups = this.#namespaces.get(change.namespace);
      if (groups === undefined) continue;
      comparisons += groups.byPrefixLength.size + groups.byRange.size;
      // One match per change is always allowed. Groups of single keys never need more, so the
      // second pass cannot exceed the limits.
      if (comparisons > COMPARISONS_MAX || matchCount > Math.max(MATCHES_MAX, changes.length)) {
        this.#dismissPrefixesAndRanges();
        return this.#match(changes);
      }
      for (const group of groupsWatching(groups, mapKeyOf(change.key))) {
        const groupChanges = changesByGroup.get(group);
        if (groupChanges === undefined) changesByGroup.set(group, [change]);
        else groupChanges.push(change);
        matchCount += 1;
      }
    }
    return changesByGroup;
  }

  #dismissPrefixesAndRanges(): void {
    for (const [namespace, { byKey, byPrefixLength, byRange }] of this.#namespaces) {
      for (const sameLength of byPrefixLength.values()) this.#dismissGroups(sameLength.values());
      this.#dismissGroups([...byRange.values()].map(({ group }) => group));
      byPrefixLength.clear();
      byRange.clear();
      if (byKey.size === 0) this.#namespaces.delete(namespace);
    }
  }

  #dismissGroups(groups: Iterable<Group>): void {
    for (const { listeners } of groups) {
      this.#listenerCount -= listeners.size;
      for (const listener of listeners) listener.returnToCatchUp();
    }
  }

  #findOrAddGroup(range: WatchRange): Group {
    let groups = this.#namespaces.get(range.namespace);
    if (groups === undefined) {
      groups = { byKey: new Map(), byPrefixLength: new Map(), byRange: new Map() };
      this.#namespaces.set(range.namespace, groups);
    }
    const found = findGroup(groups, range);
    if (found !== undefined) return found;
    const group: Group = { listeners: new Set() };
    if (range.kind === 'key') groups.byKey.set(mapKeyOf(range.key), group);
    else if (range.kind === 'prefix') {
      const { length } = range.prefix;
      const sameLength = groups.byPrefixLength.get(length) ?? new Map<string, Group>();
      groups.byPrefixLength.set(length, sameLength.set(mapKeyOf(range.prefix), group));
    } else {
      const { from, to } = boundsOf(range);
      const rangeGroup = { from: mapKeyOf(from), to: to && mapKeyOf(to), group };
      groups.byRange.set(rangeName(range), rangeGroup);
    }
    return group;
  }
}

function* groupsWatching(
  { byKey, byPrefixLength, byRange }: NamespaceGroups,
  key: string,
): Generator<Group> {
  const exact = byKey.get(key);
  if (exact !== undefined) yield exact;
  for (const [length, sameLength] of byPrefixLength) {
    const group = length <= key.length ? sameLength.get(key.slice(0, length)) : undefined;
    if (group !== undefined) yield group;
  }
  for (const { from, to, group } of byRange.values()) {
    if (key >= from && (to === undefined || key < to)) yield group;
  }
}

function findGroup(
  { byKey, byPrefixLength, byRange }: NamespaceGroups,
  range: WatchRange,
): Group | undefined {
  if (range.kind === 'key') return byKey.get(mapKeyOf(range.key));
  if (range.kind === 'range') return byRange.get(rangeName(range))?.group;
  return byPrefixLength.get(range.prefix.length)?.get(mapKeyOf(range.prefix));
}

function removeGroup({ byKey, byPrefixLength, byRange }: NamespaceGroups, range: WatchRange): void {
  if (range.kind === 'key') byKey.delete(mapKeyOf(range.key));
  else if (range.kind === 'range') byRange.delete(rangeName(range));
  else {
    const sameLength = byPrefixLength.get(range.prefix.length);
    sameLength?.delete(mapKeyOf(range.prefix));
    if (sameLength?.size === 0) byPrefixLength.delete(range.prefix.length);
  }
}
