/**
 * The rule `watch`: a snapshot or a view equals the store at its revision, and each change comes once and in order. A
 * watch with a limit delivers exactly what each revision does to the result of its query. A view that has grown shows
 * the first entries of that result, and none that it has shown is pushed out.
 */
import type { RecordedWatch, Violation, WatchedEvent, WatchQuery } from '../history.ts';
import { byColor, hasColorWithin, isWithin } from '../selections.ts';
import { byCreation, documentOf } from '../values.ts';
import type { ChangeLog } from './change-log.ts';
import type { Change, StoredEntry } from './change.ts';
import { difference } from './difference.ts';

type Selection = Pick<WatchQuery, 'prefix' | 'part' | 'color' | 'colors'>;

const NO_ENTRY = { modRevision: 0 };
const PAGED_ENTRIES_MAX = 5_000;

export function watchViolations(log: ChangeLog, watches: readonly RecordedWatch[]): Violation[] {
  return watches.flatMap((watch) => {
    const flaw = firstFlaw(log, watch);
    if (flaw === undefined) return [];
    const reason = `a watch differs from the store: ${watch.caller} ${JSON.stringify(watch.query)} ${flaw}`;
    return [{ rule: 'watch', reason, calls: [] }];
  });
}

function firstFlaw(
  log: ChangeLog,
  { query, messages, isListed }: RecordedWatch,
): string | undefined {
  let last = query.fromRevision ?? 0;
  let shown: readonly WatchedEvent[] = [];
  for (const { revision, isSnapshot, events, hasGrown } of messages) {
    if (revision < last) return `went back from revision ${last} to ${revision}`;
    const expected = isSnapshot
      ? snapshotOf(
          log,
          hasGrown ? grownQuery(log, query, revision, shown, events.length) : query,
          revision,
          isListed ? listingTimeOf(log, query, revision, events) : 0,
        )
      : log.revisionsOf(undefined, last, revision).flatMap((each) => dueEvents(log, query, each));
    const flaw = difference(events, expected, 'events');
    if (flaw !== undefined) return `from revision ${last} to ${revision}: ${flaw}`;
    last = revision;
    shown = events;
  }
  return undefined;
}

/** The query with the limit that a grown view of `count` entries must have, after it has `shown` others. */
function grownQuery(
  log: ChangeLog,
  query: WatchQuery,
  revision: number,
  shown: readonly WatchedEvent[],
  count: number,
): WatchQuery {
  const { limit, reverse } = query.window!;
  const withLimit = (other: number) => ({ ...query, window: { limit: other, reverse } });
  const shownAt = new Map(shown.map(({ key, entry }) => [key, entry.modRevision]));
  const lastUnchanged = resultOf(log, withLimit(PAGED_ENTRIES_MAX), revision).findLastIndex(
    ({ key, modRevision }) => shownAt.get(key) === modRevision,
  );
  return withLimit(Math.max(limit, count, lastUnchanged + 1));
}

function dueEvents(log: ChangeLog, query: WatchQuery, revision: number): WatchedEvent[] {
  const changes = log.byRevision.get(revision) ?? [];
  if (query.window === undefined)
    return changes.flatMap((change) => eventOf(log, query, change) ?? []);
  const isConcerned = changes.some(({ key }) => key.startsWith(query.prefix));
  return isConcerned ? windowEvents(log, query, revision) : [];
}

/** The difference between the query's results before and after a revision. */
function windowEvents(log: ChangeLog, query: WatchQuery, revision: number): WatchedEvent[] {
  const before = resultOf(log, query, revision - 1);
  const after = resultOf(log, query, revision);
  const changeOf = (key: string) => log.byRevision.get(revision)?.find((it) => it.key === key);
  const removals = before
    .filter(({ key }) => !after.some((entry) => entry.key === key))
    .map((previous) => ({
      type: changeOf(previous.key)?.type === 'expire' ? 'expire' : 'delete',
      key: previous.key,
      entry: { modRevision: revision },
      previous,
    }));
  const puts = after
    .filter((entry) => !before.includes(entry))
    .map((entry) => ({
      type: 'put',
      key: entry.key,
      entry,
      previous: (changeOf(entry.key) && log.at(revision - 1).get(entry.key)) ?? NO_ENTRY,
    }));
  return [...removals, ...puts];
}

function resultOf(log: ChangeLog, query: WatchQuery, revision: number, timeMs = 0): StoredEntry[] {
  const { limit = Infinity, reverse = false } = query.window ?? {};
  const entries = log
    .at(revision, timeMs)
    .list(query.prefix)
    .filter((entry) => matches(query, entry));
  if (query.isByCreation) entries.sort(byCreation);
  if (query.colors) entries.sort(byColor);
  return (reverse ? entries.toReversed() : entries).slice(0, limit);
}

/** The last expiry among the keys that a view lacks, as far as the store may have reached it. */
function listingTimeOf(
  log: ChangeLog,
  query: WatchQuery,
  revision: number,
  events: readonly WatchedEvent[],
): number {
  const shown = new Set(events.map(({ key }) => key));
  const expiries = resultOf(log, query, revision).flatMap(({ key, expiresAtMs }) =>
    shown.has(key) ? [] : (expiresAtMs ?? []),
  );
  return Math.min(Math.max(0, ...expiries), log.times.latestAt(revision));
}

function snapshotOf(
  log: ChangeLog,
  query: WatchQuery,
  revision: number,
  timeMs: number,
): WatchedEvent[] {
  const entries = resultOf(log, query, revision, timeMs);
  return entries.map((entry) => ({ type: 'put', key: entry.key, entry, previous: undefined }));
}

export function eventOf(
  log: ChangeLog,
  query: Selection,
  { revision, type, key, entry }: Change,
): WatchedEvent | undefined {
  if (!key.startsWith(query.prefix)) return undefined;
  const before = log.at(revision - 1).get(key);
  const previous = before ?? NO_ENTRY;
  if (entry !== undefined && matches(query, entry)) return { type, key, entry, previous };
  if (before === undefined || !matches(query, before)) return undefined;
  return {
    type: type === 'put' ? 'delete' : type,
    key,
    entry: { modRevision: revision },
    previous,
  };
}

function matches({ part, color, colors }: Selection, entry: StoredEntry): boolean {
  if (part) return 'key' in part ? entry.key === part.key : isWithin(entry.key, part);
  if (colors) return hasColorWithin(entry, colors);
  return color === undefined || documentOf(entry.value)?.color === color;
}
